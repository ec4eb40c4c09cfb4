# precompile.cmake - precompiled headers, for builds from scratch. Parsing headers takes about half of their time.
#
# Each target gets a header that most of its sources include anyway. A missing #include can then go unnoticed, so the release build
# has none. ccache does not store such objects, and the profile-guided build gives single files their own flags.
option(MPREG_PRECOMPILE "Precompile the common headers; no effect with a compiler launcher or MPREG_IPO" OFF)

# precompile(HEADER TARGET…): the targets must have the same flags, since they share the result.
function(precompile header first)
    target_precompile_headers(${first} PRIVATE "${PROJECT_SOURCE_DIR}/${header}")
    foreach(target IN LISTS ARGN)
        target_precompile_headers(${target} REUSE_FROM ${first})
    endforeach()
endfunction()

# precompile_unit_tests(HEADER FOLDER…): the programs of these folders of tests/unit.
function(precompile_unit_tests header)
    foreach(folder IN LISTS ARGN)
        house_glob(sources "tests/unit/${folder}/test_*.c" "tests/unit/${folder}/*/test_*.c")
        list(TRANSFORM sources REPLACE ".*/(.*)\\.c" "unit_\\1")
        list(APPEND targets ${sources})
    endforeach()
    precompile(${header} ${targets})
endfunction()

if(NOT MPREG_PRECOMPILE OR CMAKE_C_COMPILER_LAUNCHER OR MPREG_IPO OR MPREG_PROFILE)
    return()
endif()

precompile(src/core/wire/message_fields.h core_wire)
precompile(src/node/node_state.h node)
precompile(src/bridge/rib/rib_state.h bridge_rib)
precompile(src/bridge/state/bridge_state.h bridge_state bridge_cache bridge_siblings bridge_calls bridge_topics bridge_services bridge_control)
precompile(src/host/tls/tls_state.h host_tls)
precompile(src/host/link/link_conn.h host_link)
precompile(src/host/loop/runtime.h host_loop)
precompile(src/config/policy/policy_yaml_parts.h config_policy)
precompile(src/admin/admin.h admin)
precompile(src/admin/views/admin_bridge.h admin_views admin_federation admin_usage admin_health admin_store admin_routes)
precompile(src/ctl/common/ctl.h ctl)
target_precompile_headers(ctl PRIVATE "${PROJECT_SOURCE_DIR}/src/config/config_bridge.h")
if(BUILD_TESTING)
    precompile(tests/sim/sim_world.h mpreg-sim)
    precompile_unit_tests(src/bridge/state/bridge_state.h bridge)
    precompile_unit_tests(src/admin/views/admin_bridge.h admin)
endif()
# These define a name that their target's header has too.
set_source_files_properties(src/host/link/link_tcp_info.c src/ctl/policy/ctl_policy_differences.c tests/sim/sim_workload.c
    PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
