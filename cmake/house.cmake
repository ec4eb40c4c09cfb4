# house.cmake - targets made from folders. A folder without a .c file gives an empty target, no error.

function(house_glob result)
    set(patterns ${ARGN})
    list(TRANSFORM patterns PREPEND "${PROJECT_SOURCE_DIR}/")
    file(GLOB found CONFIGURE_DEPENDS ${patterns})
    set(${result} ${found} PARENT_SCOPE)
endfunction()

# Rooms are named by their folder; so are their targets, but with `_` for `/`: src/core/wire -> core_wire.
function(house_list_targets result)
    set(targets ${ARGN})
    list(TRANSFORM targets REPLACE "/" "_")
    set(${result} ${targets} PARENT_SCOPE)
endfunction()

# The sources of a room: its folder, and the subfolders that its `folders` line in tools/layers.txt names.
function(house_room_sources result room)
    set(layers "${PROJECT_SOURCE_DIR}/tools/layers.txt")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${layers}")
    file(STRINGS "${layers}" line REGEX "^folders ${room}:")
    string(REGEX REPLACE ".*:" "" line "${line}")
    separate_arguments(patterns UNIX_COMMAND "${line}")
    list(TRANSFORM patterns REPLACE ".+" "src/${room}/\\0/*.c")
    house_glob(found "src/${room}/*.c" ${patterns})
    set(${result} ${found} PARENT_SCOPE)
endfunction()

# A static library of `sources`, or an interface library when there are none, so that linking works alike.
function(house_add_library name sources)
    if(sources)
        add_library(${name} STATIC ${sources})
        set(scope PUBLIC)
    else()
        add_library(${name} INTERFACE)
        set(scope INTERFACE)
    endif()
    target_include_directories(${name} ${scope} "${PROJECT_SOURCE_DIR}/src" "${PROJECT_BINARY_DIR}/generated")
    target_link_libraries(${name} ${scope} ${ARGN})
    set_target_properties(${name} PROPERTIES ARCHIVE_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/lib")
endfunction()

# house_add_pure_room(ROOM [ROOM…]): no clock, socket, file or mutable global; the checks read build/lib/pure.
function(house_add_pure_room room)
    house_list_targets(names ${room} ${ARGN})
    list(POP_FRONT names name)
    house_room_sources(sources ${room})
    house_add_library(${name} "${sources}" ${names})
    set_target_properties(${name} PROPERTIES ARCHIVE_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/lib/pure")
    flags_ipo_code(${name})
endfunction()

# house_add_room(ROOM [ROOM or library…]). The programs' main files are no part of it.
function(house_add_room room)
    house_list_targets(names ${room} ${ARGN})
    list(POP_FRONT names name)
    house_room_sources(sources ${room})
    list(FILTER sources EXCLUDE REGEX "/mpreg[a-z_]*\\.c$")
    house_add_library(${name} "${sources}" ${names})
    if(sources)
        flags_system_code(${name})
        # No traffic passes these rooms, so they are compiled once, and not again for each program.
        if(NOT room MATCHES "^(admin|config|ctl|manual)")
            flags_ipo_code(${name})
        endif()
        # The property tests need config's speed.
        if(NOT room MATCHES "^config")
            flags_cold_code(${name})
        endif()
    endif()
endfunction()

# The files of src/ROOM/FOLDER, and those of the project that match the further patterns, become arrays in the room's library.
function(house_embed room folder)
    house_list_targets(target ${room})
    set(output "${PROJECT_BINARY_DIR}/generated/${room}/${folder}_files.c")
    set(script "${PROJECT_SOURCE_DIR}/cmake/embed.cmake")
    house_glob(files "src/${room}/${folder}/*")
    house_glob(others ${ARGN})
    add_custom_command(OUTPUT "${output}" VERBATIM DEPENDS ${files} ${others} "${script}"
        COMMAND ${CMAKE_COMMAND} -D "FOLDER=${PROJECT_SOURCE_DIR}/src/${room}/${folder}" -D "OUTPUT=${output}"
            -D "ROOT=${PROJECT_SOURCE_DIR}" -D "OTHERS=${others}" -P "${script}")
    target_sources(${target} PRIVATE "${output}")
endfunction()

# src/app/mpreg_node.c -> mpreg-node, at the top of the build folder.
function(house_add_program main)
    get_filename_component(room ${main} DIRECTORY)
    get_filename_component(name ${main} NAME)
    string(REPLACE "_" "-" name ${name})
    house_list_targets(library ${room})
    add_executable(${name} "src/${main}.c")
    target_link_libraries(${name} PRIVATE ${library})
    # The one symbol that lower rooms want from a higher one. It must be in a host file of its own: test
    # programs bring theirs (tests/support/check_failed.h).
    target_link_options(${name} PRIVATE -Wl,--undefined=check_failed)
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
    flags_system_code(${name})
    # Only the daemons are worth the time that it takes to optimise them as a whole.
    if(room STREQUAL "app")
        flags_ipo_program(${name})
    else()
        flags_ipo_quick_link(${name})
    endif()
    install(TARGETS ${name} RUNTIME COMPONENT ${name})
endfunction()

# What everything below tests/ shares: tests/support/*.c, libcheck and all rooms.
function(house_add_test_support name)
    require_library(check check>=0.15)
    house_glob(sources "tests/support/*.c")
    house_add_library(${name} "${sources}" manual PkgConfig::check)
    target_link_options(${name} INTERFACE -Wl,--wrap=_mark_point) # tests/support/mark_point.c
    if(sources)
        target_compile_definitions(${name} PRIVATE _GNU_SOURCE)
        target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}")
    endif()
endfunction()

# A program of tests/: sees the root (tests/support/…) and links all that `support` does.
function(house_add_test_program target sources output_name output_folder)
    add_executable(${target} ${sources})
    target_compile_definitions(${target} PRIVATE _GNU_SOURCE)
    target_include_directories(${target} PRIVATE "${PROJECT_SOURCE_DIR}")
    target_link_libraries(${target} PRIVATE support)
    set_target_properties(${target} PROPERTIES OUTPUT_NAME ${output_name}
        RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}${output_folder}")
endfunction()

function(house_add_simulator name)
    house_glob(sources "tests/sim/*.c")
    if(sources)
        house_add_test_program(${name} "${sources}" ${name} "")
        flags_cold_code(${name})
        flags_ipo_quick_link(${name})
    endif()
endfunction()

# A library for LD_PRELOAD: tests/integration/x.c -> tests/x.so
function(house_add_preload source)
    get_filename_component(name ${source} NAME_WE)
    add_library(${name} MODULE ${source})
    target_compile_definitions(${name} PRIVATE _GNU_SOURCE)
    # Workers inherit it, and have no sanitizer.
    target_compile_options(${name} PRIVATE -fPIC -fno-sanitize=all)
    target_link_options(${name} PRIVATE -fno-sanitize=all)
    # All but those of the linker, which are for programs.
    set_target_properties(${name} PROPERTIES LINK_OPTIONS "" PREFIX ""
        LIBRARY_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests")
endfunction()

# tests/bench/x.c -> bench/x. Only `script/bench` needs the programs, whose optimisation takes long.
# The default target compiles their code, except in the quick build.
function(house_add_benchmarks)
    add_custom_target(benchmarks)
    house_glob(sources "tests/bench/*.c")
    foreach(source IN LISTS sources)
        get_filename_component(name ${source} NAME_WE)
        add_library(bench_${name}_code OBJECT ${source})
        target_compile_definitions(bench_${name}_code PRIVATE _GNU_SOURCE)
        target_include_directories(bench_${name}_code PRIVATE "${PROJECT_SOURCE_DIR}")
        target_link_libraries(bench_${name}_code PRIVATE support)
        flags_ipo_code(bench_${name}_code)
        flags_cold_code(bench_${name}_code)
        house_add_test_program(bench_${name} "$<TARGET_OBJECTS:bench_${name}_code>" ${name} "/bench")
        set_target_properties(bench_${name} PROPERTIES EXCLUDE_FROM_ALL TRUE)
        if(CMAKE_BUILD_TYPE STREQUAL "Quick")
            set_target_properties(bench_${name}_code PROPERTIES EXCLUDE_FROM_ALL TRUE)
        endif()
        # CI counts the instructions of this one, and need not compile the other rooms for it.
        if(name STREQUAL "bench_call")
            set_target_properties(bench_${name} bench_${name}_code PROPERTIES LINK_LIBRARIES bridge_control)
        endif()
        add_dependencies(benchmarks bench_${name})
        flags_ipo_program(bench_${name})
    endforeach()
endfunction()

# The training of the profile-guided build, without counters, as a unit test.
function(house_add_training_test source)
    house_add_test_program(training ${source} training "/bench")
    flags_ipo_quick_link(training)
    add_test(NAME unit/training COMMAND training)
    set_tests_properties(unit/training PROPERTIES LABELS unit TIMEOUT 300)
endfunction()

# With sanitizers these take 40 % of the time of all unit tests. So they and the property tests are left to the target `long-tests` there.
set(long_unit_tests test_admin_quiet_topics test_after_changes test_bridge_flood test_flow_breaks test_flows test_link_refusal
    test_link_scheduler test_lost_functions test_policy_files test_yaml)
if(MPREG_SANITIZE)
    add_custom_target(long-tests)
endif()

# One program a file, run from the root. Sanitizers want the tests in one process.
function(house_add_tests kind)
    house_glob(sources ${ARGN})
    foreach(source IN LISTS sources)
        get_filename_component(name ${source} NAME_WE)
        house_add_test_program(${kind}_${name} ${source} ${name} "/tests/${kind}")
        flags_ipo_quick_link(${kind}_${name})
        if(kind STREQUAL "unit")
            target_compile_options(${kind}_${name} PRIVATE -O0) # nobody waits for them, but for their compiler
            # Outside Debian, glibc warns of _FORTIFY_SOURCE without optimisation.
            target_compile_options(${kind}_${name} PRIVATE "$<$<CONFIG:Release>:-Wp,-U_FORTIFY_SOURCE>")
        endif()

        # Sessions of the reference implementation, which are no part of the project: a step of their own.
        set(label ${kind})
        if(name MATCHES "conformance|transcripts")
            set(label conformance)
        endif()
        add_test(NAME ${kind}/${name} COMMAND ${kind}_${name} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
        set_tests_properties(${kind}/${name} PROPERTIES LABELS ${label} TIMEOUT 300)
        # This one takes longer than all other property tests together, so it belongs to `script/test --all`, and starts first.
        if(name STREQUAL "prop_rib_loops")
            set_tests_properties(${kind}/${name} PROPERTIES LABELS property-slow COST 100 TIMEOUT 600)
        endif()
        if(MPREG_SANITIZE)
            set_tests_properties(${kind}/${name} PROPERTIES ENVIRONMENT
                "CK_FORK=no;UBSAN_OPTIONS=print_stacktrace=1")
            if(name IN_LIST long_unit_tests)
                set_tests_properties(${kind}/${name} PROPERTIES LABELS unit-long)
            endif()
            if(name IN_LIST long_unit_tests OR kind STREQUAL "property")
                set_target_properties(${kind}_${name} PROPERTIES EXCLUDE_FROM_ALL ON)
                add_dependencies(long-tests ${kind}_${name})
            endif()
        endif()
    endforeach()
endfunction()

# tests/fuzz/fuzz_x.c -> fuzz/fuzz_x. The target `fuzz` is all of them.
function(house_add_fuzz_targets)
    if(NOT CMAKE_C_COMPILER_ID STREQUAL "Clang")
        message(FATAL_ERROR "libFuzzer needs clang: cmake --preset asan")
    endif()
    add_custom_target(fuzz)
    house_glob(sources "tests/fuzz/fuzz_*.c")
    foreach(source IN LISTS sources)
        get_filename_component(name ${source} NAME_WE)
        house_add_test_program(${name} ${source} ${name} "/fuzz")
        target_link_options(${name} PRIVATE -fsanitize=fuzzer)
        flags_cold_code(${name})
        add_dependencies(fuzz ${name})
    endforeach()
endfunction()
