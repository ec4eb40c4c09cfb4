# The RPMs of script/package --portable. They wrap the finished files in mpreg_root, and compile nothing.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w3.gzdio
%global _binary_filedigest_algorithm 8

Name: mpreg-bridge
Version: %{mpreg_version}
Release: 1
Summary: Gateway between federations of MPREG clusters
License: Apache-2.0
AutoReqProv: no
Requires: mpreg-libs = %{version}-%{release}
Requires(pre): /usr/sbin/useradd
Recommends: logrotate mpregctl
Provides: user(mpreg-bridge) group(mpreg-bridge)

%description
mpreg-bridge joins MPREG clusters of different owners or regions over links
with mutual TLS, and passes on only what policy allows.

%package -n mpreg-node
Summary: Node of an MPREG cluster
AutoReqProv: no
Requires: mpreg-libs = %{version}-%{release}
Requires(pre): /usr/sbin/useradd

%description -n mpreg-node
A node offers functions to its cluster, and calls those of others for its clients.

%package -n mpregctl
Summary: Operator's tool for MPREG nodes and bridges
AutoReqProv: no
Requires: mpreg-libs = %{version}-%{release}

%description -n mpregctl
Shows and changes the state of a node or bridge, calls functions, checks
policies, and makes certificates.

%package -n mpreg-libs
Summary: Private libraries of the MPREG programs
License: %(tail -n +2 '%{mpreg_root}/usr/share/licenses/mpreg/libraries.tsv' | cut -f 5 | sort -u | paste -sd , | sed 's/,/ AND /g')
# Other packages must not take these libraries for those of the system.
AutoReqProv: no
Requires: glibc >= 2.28
Recommends: ca-certificates
Provides: %(awk -F '\t' 'NR > 1 { sub(/^libcurl/, "curl", $2); sub(/^libsqlite/, "sqlite", $2); sub(/^libzlib/, "zlib", $2); print "bundled(" $2 ") = " $3 }' '%{mpreg_root}/usr/share/licenses/mpreg/libraries.tsv' | sort -u | paste -sd ,)

%description -n mpreg-libs
OpenSSL, curl, SQLite and the other libraries that
/usr/share/licenses/mpreg/libraries.tsv lists.

%install
mkdir -p '%{buildroot}/var/lib/mpreg-bridge'
cp -a '%{mpreg_root}/.' '%{buildroot}'

%pre -n mpreg-libs
[ ! -e /usr/local/lib/systemd/system/mpreg-bridge.service ] ||
    echo "warning: the MPREG services in /usr/local hide those of these packages; run the tarball's 'install --uninstall', and enable them again" >&2

%pre
getent group mpreg-bridge >/dev/null || groupadd --system mpreg-bridge || exit
getent passwd mpreg-bridge >/dev/null || useradd --system --gid mpreg-bridge --home-dir /var/lib/mpreg-bridge --shell /sbin/nologin mpreg-bridge || exit
# Version 0.7.0 owns this rule, so its removal would take the rule along. logrotate ignores the copy's name.
rule=/etc/logrotate.d/mpreg-bridge
[ "$1" -eq 1 ] || [ ! -f $rule ] || cp -p $rule $rule.upgrade~

%pre -n mpreg-node
getent group mpreg >/dev/null || groupadd --system mpreg || exit
getent passwd mpreg >/dev/null || useradd --system --gid mpreg --home-dir /var/lib/mpreg --shell /sbin/nologin mpreg

# At the end of the transaction, the libraries and the programs are of one version.
%posttrans
rule=/etc/logrotate.d/mpreg-bridge
[ ! -f $rule.upgrade~ ] || mv -f $rule.upgrade~ $rule
/usr/share/mpreg-bridge/upgrade-logrotate /usr/share/mpreg-bridge/logrotate.conf
[ -d /run/systemd/system ] || exit 0
modprobe --quiet tcp_bbr 2>/dev/null
systemctl daemon-reload
systemctl try-restart mpreg-bridge 'mpreg-bridge@*' || true

%posttrans -n mpreg-node
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
systemctl try-restart mpreg-node 'mpreg-node@*' || true

%preun
[ "$1" -eq 0 ] && command -v systemctl >/dev/null || exit 0
[ ! -d /run/systemd/system ] || systemctl stop 'mpreg-bridge*'
systemctl disable --quiet mpreg-bridge mpreg-bridge@.service mpreg-bridge-renew.timer || true

%preun -n mpreg-node
[ "$1" -eq 0 ] && command -v systemctl >/dev/null || exit 0
[ ! -d /run/systemd/system ] || systemctl stop 'mpreg-node*'
systemctl disable --quiet mpreg-node mpreg-node@.service || true

%files
%dir /etc/mpreg
%config(noreplace) /etc/mpreg/bridge.yaml
%dir %attr(700, mpreg-bridge, mpreg-bridge) /var/lib/mpreg-bridge
/usr/bin/mpreg-bridge
/usr/lib/modules-load.d/*
/usr/lib/systemd/system/mpreg-bridge*
/usr/lib/sysusers.d/*
/usr/share/{bash-completion,fish,man,zsh}/*/*mpreg-bridge*
/usr/share/doc/mpreg-bridge
/usr/share/mpreg-bridge

%files -n mpreg-node
%dir /etc/mpreg
%config(noreplace) /etc/mpreg/node.yaml
/usr/bin/mpreg-node
/usr/lib/systemd/system/mpreg-node*
/usr/share/{bash-completion,fish,man,zsh}/*/*mpreg-node*
/usr/share/mpreg-node

%files -n mpregctl
/usr/bin/mpregctl
/usr/share/{bash-completion,fish,man,zsh}/*/*mpregctl*

%files -n mpreg-libs
/usr/lib/mpreg
%license /usr/share/licenses/mpreg
