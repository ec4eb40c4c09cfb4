# install.cmake - what an installation has besides programs: configurations to begin with, units for systemd, policies.
#
# Each program is a component with its files, and can be installed alone: cmake --install build --component mpregctl

foreach(daemon IN ITEMS bridge node)
    install(CODE "
        set(PROGRAM mpreg-${daemon})
        set(CONFIG_NAME ${daemon}.yaml)
        set(SOURCE \"${PROJECT_SOURCE_DIR}/deploy\")
        set(BIN_FOLDER ${CMAKE_INSTALL_BINDIR})
        set(ETC_FOLDER ${CMAKE_INSTALL_SYSCONFDIR})
        include(\"${PROJECT_SOURCE_DIR}/cmake/install_daemon.cmake\")"
        COMPONENT mpreg-${daemon})
endforeach()
install(FILES deploy/systemd/mpreg.conf DESTINATION lib/sysusers.d COMPONENT mpreg-bridge)
install(FILES deploy/systemd/modules-load.conf DESTINATION lib/modules-load.d RENAME mpreg-bridge.conf COMPONENT mpreg-bridge)
install(PROGRAMS deploy/systemd/separate-users deploy/logrotate/upgrade-logrotate
    DESTINATION ${CMAKE_INSTALL_DATADIR}/${PROJECT_NAME} COMPONENT mpreg-bridge)
install(FILES deploy/prometheus/alerts.yaml deploy/prometheus/dashboard.json
    DESTINATION ${CMAKE_INSTALL_DATADIR}/${PROJECT_NAME}/prometheus COMPONENT mpreg-bridge)
install(DIRECTORY policies/ DESTINATION ${CMAKE_INSTALL_DATADIR}/${PROJECT_NAME}/policies COMPONENT mpreg-bridge)
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT mpreg-bridge)
install(FILES deploy/logrotate/mpreg-bridge RENAME logrotate.conf
    DESTINATION ${CMAKE_INSTALL_DATADIR}/${PROJECT_NAME} COMPONENT mpreg-bridge)
