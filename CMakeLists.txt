# The build of the house. Rooms, programs and tests are found by their folders (cmake/house.cmake),
# so that a new file needs no line here.
#
#   cmake --preset release && cmake --build --preset release
#
# The presets take Ninja, which script/bootstrap installs; without it add -G "Unix Makefiles" to the first.
# If this system's CMake or compiler is too old, script/toolchain installs newer ones.
cmake_minimum_required(VERSION 4.4)
project(mpreg-bridge VERSION 0.9.0 LANGUAGES C
    DESCRIPTION "Gateway between federations of MPREG clusters")

option(MPREG_IPO "Optimise the programs as a whole (LTO)" OFF)
option(MPREG_PROFILE "Optimise by the profile of a training run (gcc; cmake/profile.cmake)" OFF)
option(MPREG_FUZZ "Build the fuzz targets too (clang)" OFF)
option(MPREG_FUZZ_COMPARISONS "Show the fuzzer the operands of comparisons, which slows all programs of the build" OFF)
set(MPREG_SANITIZE "" CACHE STRING "Sanitizers, as in -fsanitize=: address,undefined or thread")

include(GNUInstallDirs)
include(cmake/flags.cmake)
include(cmake/libraries.cmake)
include(cmake/house.cmake)
include(cmake/profile.cmake)

configure_file(cmake/build_info.h.in generated/base/build_info.h @ONLY)

# ---- rooms, from the ground up: a room links only what it may include (tools/layers.txt)
house_add_pure_room(base PkgConfig::openssl)
house_add_pure_room(core base)
house_add_pure_room(core/json core)
house_add_pure_room(core/wire core/json)
house_add_pure_room(core/member core/wire)
house_add_pure_room(policy core/wire)
house_add_pure_room(node core/member)
house_add_pure_room(bridge/protocol policy)
house_add_pure_room(bridge/rib bridge/protocol core/member)
house_add_pure_room(bridge/state bridge/rib)
house_add_pure_room(bridge/cache bridge/state)
house_add_pure_room(bridge/siblings bridge/state)
house_add_pure_room(bridge/calls bridge/cache bridge/siblings)
house_add_pure_room(bridge/topics bridge/cache bridge/siblings)
house_add_pure_room(bridge/services bridge/siblings)
house_add_pure_room(bridge/control bridge/calls bridge/topics bridge/services)

house_add_room(host/system base PkgConfig::libuv pthread rt ${CMAKE_DL_LIBS})
house_add_room(host/tls host/system base PkgConfig::openssl)
house_add_room(host/ws host/tls host/system)
house_add_room(host/http host/ws PkgConfig::libcurl)
house_add_room(host/link host/ws host/tls host/system PkgConfig::zstd)
house_add_room(host/loop host/http host/link core/json PkgConfig::libuv m)
house_add_room(config/value base)
house_add_room(config/yaml host/system config/value PkgConfig::yaml)
house_add_room(config/policy config/yaml policy)
house_add_room(config config/policy host/loop node bridge/control)
house_add_room(state host/system core/json PkgConfig::sqlite)
house_add_room(admin/alerts config)
house_add_room(admin/history base)
house_add_room(admin/monitor admin/history core/wire core/json host/http)
house_add_room(admin config state admin/alerts admin/monitor PkgConfig::jansson)
house_embed(admin page docs/runbook/*.md docs/tasks/*.md docs/concepts/*.md docs/reference/*.md docs/reference/openapi.yaml)
house_add_room(admin/ledger admin)
house_add_room(admin/stability admin)
house_add_room(admin/views admin/stability)
house_add_room(admin/federation admin/views)
house_add_room(admin/usage admin/views admin/ledger)
house_add_room(admin/health admin/federation admin/usage)
house_add_room(admin/store admin/health)
house_add_room(admin/routes admin/store)
house_add_room(ctl admin PkgConfig::libcurl PkgConfig::libwebsockets)
house_add_room(app admin/routes)

# ---- the profile: the engine of a bridge, and the code of the host that needs no socket
set(training tests/bench/training/training.c)
if(profile_works)
    profile_add_training(${training})
    foreach(room IN ITEMS base core core_json core_wire core_member policy bridge_protocol bridge_rib
            bridge_state bridge_cache bridge_siblings bridge_calls bridge_topics bridge_services bridge_control)
        profile_train(${room} ".")
    endforeach()
    profile_train(host_ws "/ws_(frame|reader)\\.c$")
endif()

# ---- programs
house_add_program(app/mpreg_node)
house_add_program(app/mpreg_bridge)
house_add_program(ctl/mpregctl)
include(cmake/manual.cmake)

# ---- tests
include(CTest)
if(BUILD_TESTING)
    house_add_test_support(support)
    house_add_tests(unit "tests/unit/*/test_*.c" "tests/unit/*/*/test_*.c")
    house_add_tests(property "tests/property/prop_*.c")
    house_add_tests(golden "tests/golden/*.c")
    house_add_simulator(mpreg-sim)
    house_add_benchmarks()
    house_add_training_test(${training})
    if(MPREG_FUZZ)
        house_add_fuzz_targets()
    endif()
    house_add_preload(tests/integration/ordinary_events.c)
    house_add_preload(tests/integration/faulty_disk.c)
    house_add_preload(tests/integration/curl_recorder.c)
    target_link_libraries(curl_recorder PRIVATE PkgConfig::libcurl ${CMAKE_DL_LIBS})
    house_add_preload(tests/bench/preload/loop_turns.c)
    add_dependencies(benchmarks loop_turns)
    # All that the integration tests need.
    add_custom_target(programs)
    add_dependencies(programs mpreg-node mpreg-bridge mpregctl manual-pages ordinary_events faulty_disk curl_recorder)
endif()

include(cmake/precompile.cmake)
include(cmake/install.cmake)
include(cmake/pack.cmake)
