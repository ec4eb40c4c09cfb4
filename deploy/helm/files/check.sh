#!/bin/sh
# Check the new configuration and its policies as a bridge would, with throwaway certificates and tokens.
# The arguments are the folder of the files, an empty folder for their copy, and one for scratch files.
set -eu
[ $# -gt 0 ] || set -- /candidate /etc/mpreg /var/tmp
scratch=$3
cd "$2"
cp -RL "$1"/* .
mpregctl cert ca --out "$scratch/authority" >/dev/null
mpregctl cert issue --ca "$scratch/authority" --name check --dns check --out admin >/dev/null
cp admin.pem tls.crt
cp admin.key tls.key
umask 077
echo token-for-this-check >token
echo read-token-for-this-check >read-token

status=0
mpreg-bridge --config bridge.yaml --check >"$scratch/effective" 2>"$scratch/messages" || status=$?
cat "$scratch/messages"
# A link's own certificate concerns only that link, and must not block a change for other partners.
if [ $status -eq 2 ] && [ -s "$scratch/effective" ] &&
    ! grep '^mpreg-bridge: ' "$scratch/messages" | grep -qv "^mpreg-bridge: link '[^']*' cannot use its certificate"; then
    status=0
fi
[ $status -eq 0 ] || exit $status
# A volume of extraVolumeMounts that is empty here, as a claim is, may have the file in the bridges' pods.
for mount in ${CHECK_MOUNTS:-}; do
    if [ -z "$(ls "$mount" 2>/dev/null)" ]; then
        grep -vF " $mount/" "$scratch/messages" >"$scratch/others" || true
        mv "$scratch/others" "$scratch/messages"
    fi
done
# A bridge only warns of a link without a usable authority, but that link would go down in all pods at once.
if grep -qE "warning: link '[^']*': (authority|revocation)" "$scratch/messages"; then
    exit 1
fi

# A bridge that starts runs neither tests nor proofs.
policies=$(sed -n '/^policies:/,/^watch_policies:/p' "$scratch/effective" | grep -o '/[^], "]*') || exit 0
# shellcheck disable=SC2086 # a list of files
mpregctl policy test $policies && mpregctl policy prove $policies
