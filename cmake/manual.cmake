# manual.cmake - manual pages and completion for shells, written by a program of the build from the tables of commands.
house_add_room(manual app ctl)
add_executable(mpreg-manual src/manual/mpreg_manual.c)
target_link_libraries(mpreg-manual PRIVATE manual)
target_link_options(mpreg-manual PRIVATE -Wl,--undefined=check_failed)
flags_system_code(mpreg-manual)
flags_ipo_quick_link(mpreg-manual) # it runs once

set(manual_folder "${PROJECT_BINARY_DIR}/manual")
set(manual_files)
foreach(page IN ITEMS mpregctl.1 mpreg-bridge.8 mpreg-node.8)
    string(REGEX REPLACE "\\..*" "" program ${page})
    string(REGEX REPLACE ".*\\." "" section ${page})
    list(APPEND manual_files ${manual_folder}/${page} ${manual_folder}/${program}.bash ${manual_folder}/_${program}
        ${manual_folder}/${program}.fish)
    install(FILES ${manual_folder}/${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section} COMPONENT ${program})
    install(FILES ${manual_folder}/${program}.bash RENAME ${program}
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT ${program})
    install(FILES ${manual_folder}/_${program} DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions
        COMPONENT ${program})
    install(FILES ${manual_folder}/${program}.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d
        COMPONENT ${program})
endforeach()
# The JSON Schemas of the configurations come from the tables of keys.
foreach(daemon IN ITEMS bridge node)
    list(APPEND manual_files ${manual_folder}/${daemon}.schema.json)
    install(FILES ${manual_folder}/${daemon}.schema.json DESTINATION ${CMAKE_INSTALL_DATADIR}/mpreg-${daemon}
        COMPONENT mpreg-${daemon})
endforeach()
add_custom_command(OUTPUT ${manual_files}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${manual_folder}
    COMMAND mpreg-manual ${manual_folder} ${CMAKE_INSTALL_FULL_DOCDIR}
    DEPENDS mpreg-manual
    VERBATIM)
# The page of admin routes comes from the OpenAPI description.
set(routes_page ${manual_folder}/admin-routes.md)
add_custom_command(OUTPUT ${routes_page}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${manual_folder}
    COMMAND python3 tools/render_api.py docs/reference/openapi.yaml ${routes_page}
    DEPENDS tools/render_api.py docs/reference/openapi.yaml
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    VERBATIM)
install(FILES ${routes_page} DESTINATION ${CMAKE_INSTALL_DOCDIR}/reference COMPONENT mpreg-bridge)
add_custom_target(manual-pages ALL DEPENDS ${manual_files} ${routes_page})

# What the pages refer to.
install(DIRECTORY docs/ DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT mpreg-bridge)
