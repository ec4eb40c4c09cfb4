# flags.cmake - language, warnings, optimisation, hardening and sanitizers; the same for every target.
option(MPREG_HARDEN "Release builds: _FORTIFY_SOURCE, and protection of the stack and the control flow" ON)
option(MPREG_DEBUG_INFO "Release builds: debug information" ON)
option(MPREG_FAT_OBJECTS "With MPREG_IPO: also write machine code, so that tools and tests link quickly" ON)

# The major versions that CI uses, which are also the oldest that may build.
set(tested_GNU 16)
set(tested_Clang 22)
set(tested_version "${tested_${CMAKE_C_COMPILER_ID}}")
if(CMAKE_C_COMPILER_VERSION VERSION_LESS tested_version)
    message(FATAL_ERROR "${CMAKE_C_COMPILER} has version ${CMAKE_C_COMPILER_VERSION}, and the build needs GCC ${tested_GNU} or Clang ${tested_Clang}: "
        "name one in CC, or install one with script/toolchain. Then delete ${CMAKE_BINARY_DIR}/CMakeCache.txt")
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)

if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Quick, Debug or Sanitize" FORCE)
endif()
# assert() stays on everywhere: what is shipped is what was tested.
set(CMAKE_C_FLAGS_RELEASE "-O2")
# The profile-guided build is for packages, which are stripped. The debug information of fat objects would name the build folder.
if(MPREG_DEBUG_INFO AND NOT MPREG_PROFILE)
    string(APPEND CMAKE_C_FLAGS_RELEASE " -g")
endif()
set(CMAKE_C_FLAGS_QUICK "-O1")
set(CMAKE_C_FLAGS_DEBUG "-O0 -g3")
set(CMAKE_C_FLAGS_SANITIZE "-O1 -g1 -fno-omit-frame-pointer")

add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wstrict-prototypes
    -Wmissing-prototypes -Wswitch-enum -Wcast-qual -Wvla)

# Warnings are errors with the compilers of CI. Another compiler may have new warnings, and must not stop a user's build.
if(NOT DEFINED CMAKE_COMPILE_WARNING_AS_ERROR AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64"
        AND CMAKE_C_COMPILER_VERSION MATCHES "^${tested_version}\\.")
    set(CMAKE_COMPILE_WARNING_AS_ERROR ON)
endif()

# Links live inside their items (base/list.h), and gcc 12 has been seen to keep a list's head in a register over
# list_remove(): a loop that empties a list never ended (docs/internals/runtime.md#no-strict-aliasing).
add_compile_options(-fno-strict-aliasing)

# An initialiser clears a whole union and all padding. The code reads other members of unions and compares structs by memcmp(), and
# gcc would leave old bytes there. clang always clears them.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
    add_compile_options(-fzero-init-padding-bits=all)
endif()

# gcc clears and copies structs with `rep stos` and `rep movs`, whose start costs more than memset() of so few bytes.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    add_compile_options(-mstringop-strategy=libcall)
endif()

# What __FILE__ says starts at the root, so that a failed CHECK reads alike wherever it was built.
add_compile_options("-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=")

# Symbols are bound at the start anyway (-z now), so a call into a library need not pass a stub.
add_compile_options(-fno-plt)

if(MPREG_SANITIZE MATCHES "address" AND NOT MPREG_FUZZ_COMPARISONS)
    # The tests start thousands of programs, and each would relocate 100,000 pointers in the tables of the sanitizers.
    add_compile_options(-fno-pie)
    add_link_options(-no-pie)
else()
    # By hand, since CMake would give the layers' archives -fPIC, which keeps gcc from inlining across functions.
    add_compile_options(-fPIE)
    add_link_options(-pie)
endif()
add_link_options(-Wl,--as-needed -Wl,-z,relro -Wl,-z,now -Wl,-z,noexecstack)
if(NOT MPREG_SANITIZE)
    add_compile_options(-fstack-protector-strong)
endif()

if(MPREG_HARDEN AND CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT MPREG_SANITIZE)
    add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
    include(CheckCCompilerFlag)
    foreach(flag IN ITEMS -fstack-clash-protection -fcf-protection=full -mbranch-protection=standard)
        string(MAKE_C_IDENTIFIER "HAS${flag}" has_flag)
        check_c_compiler_flag("-Werror ${flag}" ${has_flag})
        if(${has_flag})
            add_compile_options(${flag})
            add_link_options(${flag})
        endif()
    endforeach()
endif()

if(MPREG_SANITIZE)
    add_compile_options(-fsanitize=${MPREG_SANITIZE} -fno-sanitize-recover=all)
    add_compile_definitions(MPREG_SANITIZED)
    add_link_options(-fsanitize=${MPREG_SANITIZE})
endif()

# A program for each test file: lld and gold link them in half the time.
if((MPREG_SANITIZE AND CMAKE_C_COMPILER_ID STREQUAL "Clang") OR (CMAKE_BUILD_TYPE STREQUAL "Quick" AND NOT MPREG_IPO))
    include(CheckLinkerFlag)
    check_linker_flag(C -fuse-ld=lld HAS_LLD)
    check_linker_flag(C -fuse-ld=gold HAS_GOLD)
    if(HAS_LLD)
        add_link_options(-fuse-ld=lld -Wl,-O0,--threads=1)
    elseif(HAS_GOLD AND NOT MPREG_SANITIZE)
        add_link_options(-fuse-ld=gold)
    endif()
endif()
if(MPREG_FUZZ)
    # The measured stack depth varies with the stack's address, and `script/fuzz --same` must repeat itself.
    add_compile_options(-fsanitize=fuzzer-no-link -fno-sanitize-coverage=stack-depth)
    if(NOT MPREG_FUZZ_COMPARISONS)
        add_compile_options(-fno-sanitize-coverage=trace-cmp)
    endif()
endif()

# The quick build does not use ccache. script/test may install it after the demo has built, and the new command lines would compile
# everything again.
if(NOT DEFINED CMAKE_C_COMPILER_LAUNCHER AND NOT CMAKE_BUILD_TYPE STREQUAL "Quick")
    find_program(CCACHE_PROGRAM ccache)
    mark_as_advanced(CCACHE_PROGRAM)
    if(CCACHE_PROGRAM)
        set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE_PROGRAM})
    endif()
endif()

set(ipo_works FALSE)
if(MPREG_IPO)
    include(CheckIPOSupported)
    check_ipo_supported(RESULT ipo_works OUTPUT ipo_reason LANGUAGES C)
    if(NOT ipo_works)
        message(STATUS "no whole-program optimisation with this compiler: ${ipo_reason}")
    endif()
endif()

set(has_fat_objects FALSE)
if(ipo_works AND MPREG_FAT_OBJECTS)
    set(has_fat_objects TRUE)
endif()

# Code that a program is made of. gcc and clang write machine code beside their intermediate code ("fat" objects):
# the purity and globals checks read it, and the tests link it without paying for the optimiser again.
# While it writes both, gcc judges "maybe uninitialized" before it has inlined anything: heard, not obeyed.
function(flags_ipo_code target)
    if(NOT ipo_works)
        return()
    endif()
    if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
        target_compile_options(${target} PRIVATE -flto=auto $<$<BOOL:${MPREG_FAT_OBJECTS}>:-ffat-lto-objects> -Wno-error=maybe-uninitialized)
    else()
        set_property(TARGET ${target} PROPERTY INTERPROCEDURAL_OPTIMIZATION ON)
        if(has_fat_objects)
            target_compile_options(${target} PRIVATE -ffat-lto-objects)
            target_link_options(${target} PRIVATE -ffat-lto-objects)
        endif()
    endif()
endfunction()

function(flags_ipo_program target)
    flags_ipo_code(${target})
    if(ipo_works AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
        target_link_options(${target} PRIVATE -flto=auto -O2)
    endif()
endfunction()

# For programs that nobody waits for. Without fat objects, they must be linked by the optimiser too.
function(flags_ipo_quick_link target)
    if(has_fat_objects)
        target_link_options(${target} PRIVATE -fno-lto)
    else()
        flags_ipo_code(${target})
    endif()
endfunction()

# Code in which the sanitized tests spend little time. With sanitizers, -O1 compiles three times as long as -O0.
function(flags_cold_code target)
    if(MPREG_SANITIZE AND NOT MPREG_FUZZ_COMPARISONS)
        target_compile_options(${target} PRIVATE -O0)
    endif()
endfunction()

# The layers that touch the system, and the programs.
function(flags_system_code target)
    target_compile_definitions(${target} PRIVATE _GNU_SOURCE)
endfunction()
