/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_service.h - a daemon as a systemd service: the journal, and reloads that report their outcome.
 *
 * A signal has no answer, and the admin interface may be off or need a token. So the daemon writes the outcome of each reload
 * to $RUNTIME_DIRECTORY/reload, where `--reload PID` waits for it.
 */
#ifndef APP_DAEMON_SERVICE_H
#define APP_DAEMON_SERVICE_H

#include "config/reloader.h"

/* Whether standard error leads to the journal. */
bool daemon_service_has_journal(void);

/* The folder for the outcome of a reload. Empty: the service manager has given none. */
struct reason daemon_service_runtime_folder(void);

/* An observer of the reloader, which is also its owner. */
void daemon_service_note_reload(void *reloader);

/* --reload PID: send HUP and wait for the outcome. Returns the exit code. */
int daemon_service_reload(const char *program, const char *pid_text);

#endif
