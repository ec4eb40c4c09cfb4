# embed.cmake - files of a folder as C: cmake -D FOLDER=… -D OUTPUT=… -P embed.cmake
# The result defines `page_files` and `page_file_count` of src/admin/common/page_files.h.
file(GLOB files LIST_DIRECTORIES false RELATIVE "${FOLDER}" "${FOLDER}/*")
set(arrays "")
set(table "")
set(count 0)
foreach(file IN LISTS files)
    if(file STREQUAL "README.md")
        continue()
    endif()
    file(READ "${FOLDER}/${file}" bytes HEX)
    string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${bytes}")
    string(APPEND arrays "static const unsigned char file_${count}[] = { ${bytes} };\n")
    string(APPEND table "    { \"${file}\", file_${count}, sizeof(file_${count}) },\n")
    math(EXPR count "${count} + 1")
endforeach()
file(WRITE "${OUTPUT}" "/* Made from ${count} files by cmake/embed.cmake. */
#include \"admin/common/page_files.h\"

${arrays}
const struct page_file page_files[] = {
${table}};
const size_t page_file_count = ${count};
")
