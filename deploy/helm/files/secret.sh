#!/bin/sh
# For the jobs: requests to the Secret SECRET of their namespace.
account=/var/run/secrets/kubernetes.io/serviceaccount

request_secret() { # request_secret CURL-OPTION…
    curl --silent --show-error --fail --max-time 20 --retry 3 --cacert $account/ca.crt --header "Authorization: Bearer $(cat $account/token)" \
        "$@" "https://kubernetes.default.svc/api/v1/namespaces/$(cat $account/namespace)/secrets/$SECRET"
}

patch_secret() { # patch_secret FILE
    request_secret --output /dev/null --header 'Content-Type: application/merge-patch+json' --request PATCH --data "@$1"
}
