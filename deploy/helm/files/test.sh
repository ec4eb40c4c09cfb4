#!/bin/sh
# Each bridge in PODS uses the configuration DIGEST, has refused no reload, and is ready. NAME is their Service.
set -eu
# The kubelet takes up to 90 s to bring changed files.
deadline=$(($(date +%s) + ${PATIENCE:-120}))

get() { # get POD PATH
    curl --silent --show-error --fail-with-body --max-time 3 --cacert /admin/admin-ca.pem --header "Authorization: Bearer $(cat /admin/read-token)" \
        --connect-to "::$1.$NAME:" "https://$NAME:9180$2" 2>&1
}

# Prints what is wrong, if anything is.
check() { # check POD
    if ! status=$(get "$1" /v1/status); then
        echo "$status"
    elif refusal=$(echo "$status" | grep -oE '"reload_refused":"([^"\\]|\\.)*"'); then
        what="a reload"
        ! echo "$status" | grep -q "\"refused_digest\":\"$DIGEST\"" || what="a reload of the release's files"
        echo "it has refused $what: ${refusal#*:}"
    elif echo "$status" | grep -o '"config_digest":[^,]*' | grep -qv "$DIGEST"; then
        echo "it does not use the files of this release yet"
    elif ! ready=$(get "$1" /readyz); then
        echo "$ready"
    fi
}

code=0
for pod in $PODS; do
    refusals=0
    while problem=$(check "$pod") && [ -n "$problem" ] && [ "$(date +%s)" -lt $deadline ]; do
        # A refusal of earlier files ends when the new ones arrive. One of these files is final, unless a reload follows at once.
        case $problem in
        *"of the release's files"*) refusals=$((refusals + 1)) ;;
        *) refusals=0 ;;
        esac
        [ $refusals -lt 3 ] || deadline=0
        sleep 1
    done
    echo "$pod: ${problem:-ok}"
    [ -z "$problem" ] || code=1
done
exit $code
