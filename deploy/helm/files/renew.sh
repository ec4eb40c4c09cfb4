#!/bin/sh
# Keep a valid certificate for IDENTITY in the Secret SECRET: issue it for DAYS, and renew it when it is due. Needs secret.sh.
# The key issued-for gets CERTIFICATE, the checksum of the values that it was issued for. A new pod waits for it (sync.sh).
# AUTHORITY is the value authority.cert, which the partners trust. It may be empty.
set -eu
# A container that restarts finds its earlier files.
rm -rf /tmp/job
mkdir /tmp/job /tmp/job/authority
cd /tmp/job
cp /authority/tls.crt authority/ca.pem
(umask 077 && cp /authority/tls.key authority/ca.key)
settings="$IDENTITY $DAYS $(sha256sum <authority/ca.pem | cut -c 1-64)"

# Fails if the Secret is empty or damaged, or has other settings.
renew() {
    [ "$(cat /current/settings 2>/dev/null)" = "$settings" ] &&
        install -m 600 /current/tls.crt tls.pem && install -m 600 /current/tls.key tls.key &&
        [ "$(openssl x509 -in tls.pem -noout -pubkey)" = "$(openssl pkey -in tls.key -pubout)" ] &&
        echo 'tls: {cert_file: tls.pem, key_file: tls.key}' >bridge.yaml &&
        mpregctl --config bridge.yaml cert renew
}

describe() { # describe FILE
    openssl x509 -in "$1" -noout -subject -fingerprint -sha256 | paste -s -d ' '
}

renew || mpregctl cert issue --ca authority --name bridge --dns "$IDENTITY" --days "$DAYS" --out tls --force >/dev/null

# The chain is verified, since the Secret may hold an intermediate authority, or the same one in another form.
printf '%s\n' "${AUTHORITY:-}" >trusted.pem
if [ -n "${AUTHORITY:-}" ] &&
    ! openssl verify -no-CApath -no-CAstore -no_check_time -partial_chain -CAfile trusted.pem -untrusted tls.pem tls.pem >/dev/null; then
    cat >&2 <<END
the Secret $SECRET keeps its certificate: the authority's Secret does not fit the value authority.cert, which the partners trust.
  the authority's Secret: $(describe authority/ca.pem)
  authority.cert: $(describe trusted.pem)
Replace that Secret, or deploy the folder that has its authority. The next attempt then succeeds.
END
    exit 1
fi

if cmp -s tls.pem /current/tls.crt && [ "$(cat /current/issued-for 2>/dev/null)" = "$CERTIFICATE" ]; then
    exit 0
fi

printf '{"data": {"tls.crt": "%s", "tls.key": "%s", "ca.crt": "%s", "settings": "%s", "issued-for": "%s"}}' \
    "$(base64 -w 0 tls.pem)" "$(base64 -w 0 tls.key)" "$(base64 -w 0 authority/ca.pem)" \
    "$(echo "$settings" | base64 -w 0)" "$(echo "$CERTIFICATE" | base64 -w 0)" >patch.json
patch_secret patch.json
echo "the Secret $SECRET has the new certificate"
