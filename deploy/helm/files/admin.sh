#!/bin/sh
# Add the tokens and the certificate of the admin interface, for the name NAME, to the Secret SECRET. Those that it has stay. Needs secret.sh.
set -eu
umask 077
# A container that restarts finds its earlier files.
rm -rf /tmp/job
mkdir /tmp/job /tmp/job/new
cd /tmp/job
request_secret --output current.json

has() { grep -q "\"$1\": *\"[^\"]" current.json; }

for key in token read-token; do
    has $key || printf %s "$(openssl rand -hex 24)" >new/$key
done
if ! { has admin.pem && has admin.key && has admin-ca.pem; }; then
    mpregctl cert ca --out authority --name "$NAME-admin" --days 3651
    mpregctl cert issue --ca authority --name "$NAME" --dns "$NAME" --ip 127.0.0.1 --ip ::1 --days 3650 --out new/admin
    cp authority/ca.pem new/admin-ca.pem
fi

data=
for file in new/*; do
    [ -e "$file" ] || exit 0
    data="${data:+$data, }\"${file#new/}\": \"$(base64 -w 0 "$file")\""
done
printf '{"metadata": {"annotations": {"mpreg-bridge/filled-by": "job"}}, "data": {%s}}' "$data" >patch.json
patch_secret patch.json
echo "the Secret $SECRET is complete"
