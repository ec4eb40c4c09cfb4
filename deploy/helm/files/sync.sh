#!/bin/sh
# Copy the volume /source to /etc/mpreg, with folders, whenever the kubelet has changed it. With the argument `once`, only once.
#
# A ConfigMap cannot hold folders, and naming each file in the pod would make a new partner a rollout. So the key .paths lists the path
# of each file with its key. As in the kubelet's volumes, all files change at once, with the link ..data.
set -eu
umask 027
trap 'exit 0' INT TERM
cd /etc/mpreg

unflatten() { # unflatten FOLDER
    while read -r path key; do
        case $path in
        */) mkdir -p "$1/$path" ;;
        */*) mkdir -p "$1/${path%/*}" && mv "$1/$key" "$1/$path" ;;
        esac
    done <"$1/.paths"
}

# A certificate of another authority or identity comes with the rollout, which stops at the first pod if a partner refuses it.
keep_certificate() { # keep_certificate FOLDER
    grep -qsvxF "$CERTIFICATE" "$1/.certificate" "$1/.issued-for" || return 0
    for name in tls.crt tls.key own-authority.pem; do
        [ ! -e "..data/$name" ] || cp -f "..data/$name" "$1"
    done
}

publish() { # publish VERSION
    # The version in use stays until the next change, since the bridge may be reading it.
    find . -mindepth 1 -maxdepth 1 -name '..*' ! -name ..data ! -name "$(readlink ..data || true)" -exec rm -rf {} +
    copied=true
    cp -R "/source/$1" "$1" || copied=false
    # The kubelet deletes a version after it has switched to the next.
    [ "$(readlink /source/..data)" = "$1" ] || return 0
    $copied
    unflatten "$1"
    keep_certificate "$1"
    find "$1" -mindepth 1 -maxdepth 1 -printf '%f\n' | while read -r name; do
        [ -L "$name" ] || ln -s "..data/$name" "$name"
    done
    ln -s "$1" ..next
    mv -T ..next ..data
    find . -maxdepth 1 -xtype l -delete
    echo "the files of ${1#..} are in /etc/mpreg"
}

# A new pod that started with the previous certificate would let the rollout go on before any partner has seen the new one.
# A pod that the rollout has not reached does not wait.
awaits_certificate() {
    grep -qsvxF -e "$CERTIFICATE" -e "$(cat /source/..data/.certificate)" /source/..data/.issued-for
}

while [ "${1:-}" = once ] && awaits_certificate; do
    echo "waiting for the job that issues the new certificate; see kubectl logs --selector app.kubernetes.io/name=mpreg-renew"
    sleep 2
done

while true; do
    version=$(readlink /source/..data)
    if [ "$version" != "$(readlink ..data || true)" ]; then
        publish "$version"
    elif [ "${1:-}" = once ]; then
        exit 0
    else
        sleep 1
    fi
done
