#!/bin/sh
# Check the new configuration and its policies as a bridge would, with throwaway certificates and tokens.
set -eu
cd /etc/mpreg
cp -RL /candidate/* .
mpregctl cert ca --out /var/tmp/authority >/dev/null
mpregctl cert issue --ca /var/tmp/authority --name check --dns check --out admin >/dev/null
cp admin.pem tls.crt
cp admin.key tls.key
umask 077
echo token-for-this-check >token
echo read-token-for-this-check >read-token

status=0
mpreg-bridge --config bridge.yaml --check >/var/tmp/effective 2>/var/tmp/messages || status=$?
cat /var/tmp/messages
# A link's own certificate concerns only that link, and must not block a change for other partners.
if [ $status -eq 2 ] && [ -s /var/tmp/effective ] &&
    ! grep '^mpreg-bridge: ' /var/tmp/messages | grep -qv "^mpreg-bridge: link '[^']*' cannot use its certificate"; then
    status=0
fi
[ $status -eq 0 ] || exit $status
# A bridge only warns of a link without a usable authority, but that link would go down in all pods at once.
if grep -qE "warning: link '[^']*': (authority|revocation)" /var/tmp/messages; then
    exit 1
fi

# A bridge that starts runs neither tests nor proofs.
policies=$(sed -n '/^policies:/,/^watch_policies:/p' /var/tmp/effective | grep -o '/[^], "]*') || exit 0
# shellcheck disable=SC2086 # a list of files
mpregctl policy test $policies && mpregctl policy prove $policies
