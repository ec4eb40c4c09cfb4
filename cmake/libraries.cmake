# libraries.cmake - the system's libraries, by pkg-config. Which file may use which of them is law of
# tools/layers.txt.
find_package(PkgConfig REQUIRED)

# A library outside the system's folders must still be found after `cmake --install`.
set(CMAKE_INSTALL_RPATH_USE_LINK_PATH ON)

function(require_library target module)
    pkg_check_modules(${target} IMPORTED_TARGET GLOBAL ${module})
    if(NOT ${target}_FOUND)
        message(FATAL_ERROR "${module} is missing or too old: run script/bootstrap, which installs what the build needs; the tests need --with-tests. "
            "It does not replace an old library: name a newer one in PKG_CONFIG_PATH, or use the tarball")
    endif()
endfunction()

# The versions of Debian 12.
require_library(libuv libuv>=1.44)
require_library(libwebsockets libwebsockets>=4.1)
require_library(openssl openssl>=3.0)
require_library(jansson jansson>=2.14)
require_library(yaml yaml-0.1>=0.2.5)
require_library(libcurl libcurl>=7.88)
require_library(zstd libzstd>=1.5)
require_library(sqlite sqlite3>=3.40)
