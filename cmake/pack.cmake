# pack.cmake - cpack: all that `cmake --install` installs, as an archive for the root folder and as one package for Debian.
#
# Distributions get packages for each program, from debian/ by script/package.
set(CPACK_GENERATOR TGZ DEB)
set(CPACK_PACKAGE_VENDOR ${PROJECT_NAME})
set(CPACK_PACKAGE_CONTACT "mpreg-bridge <mpreg-bridge@mpreg.example>")
set(CPACK_RESOURCE_FILE_LICENSE "${PROJECT_SOURCE_DIR}/LICENSE")
set(CPACK_STRIP_FILES ON)
# Units name the folder of the programs: it has to be the real one while the package is made.
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_INCLUDE_TOPLEVEL_DIRECTORY OFF)

set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "systemd | systemd-standalone-sysusers")
set(CPACK_DEBIAN_PACKAGE_CONFLICTS "mpreg-node, mpregctl")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(control "${PROJECT_BINARY_DIR}/cpack")
# Upgrades keep edited files.
file(WRITE "${control}/conffiles" "/etc/mpreg/bridge.yaml\n/etc/mpreg/node.yaml\n")
file(WRITE "${control}/postinst" "#!/bin/sh
set -e
systemd-sysusers mpreg.conf
# This fails if the operator has masked the timer.
[ ! -d /run/systemd/system ] || systemctl enable --now mpreg-bridge-renew.timer || true
")
file(WRITE "${control}/prerm" "#!/bin/sh
set -e
[ \"$1\" != remove ] || [ ! -d /run/systemd/system ] || systemctl stop 'mpreg-bridge*.service' 'mpreg-node*.service'
[ \"$1\" != remove ] || [ ! -d /run/systemd/system ] || systemctl disable --now mpreg-bridge-renew.timer || true
")
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA "${control}/conffiles" "${control}/postinst" "${control}/prerm")
include(CPack)
