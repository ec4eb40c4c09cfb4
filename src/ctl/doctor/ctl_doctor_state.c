/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_state.c - state_dir of a stopped bridge. A running one has findings for it. */
#include "ctl/doctor/ctl_doctor.h"

#include "host/system/file_system.h"
#include "state/state_db.h"

/* A bridge does not start with a database that it cannot read. */
static void
look_at_database(struct doctor *doctor)
{
    struct state_db db = { .directory = doctor->config->state_dir };
    if (db.directory != NULL && state_db_exists(&db) && !state_db_open_snapshot(&db)) {
        bool is_unusable = strstr(db.fault.text, " is damaged") != NULL ||
                           strstr(db.fault.text, "needs a newer") != NULL;
        doctor_find(doctor, is_unusable ? DOCTOR_FAULT : DOCTOR_SKIPPED,
            "see docs/runbook/symptoms.md#a-bridge-is-down-or-not-ready", "%s", db.fault.text);
    }
    state_db_close(&db);
}

void
doctor_look_at_state(struct doctor *doctor)
{
    const json_t *state = ctl_at(doctor->status, "state");
    const char *directory = ctl_text(state, "directory");
    doctor_begin(doctor, "state");
    if (doctor->status == NULL && !doctor->is_blocked) {
        look_at_database(doctor);
    }
    if (doctor->status == NULL && doctor->config->state_dir != NULL &&
        file_system_is_remote(doctor->config->state_dir)) {
        doctor_find(doctor, DOCTOR_WARNING, "move it to a local disk or a block volume",
            "state_dir is on a network file system, which can damage its database");
    }
    if (directory[0] != '\0' && ctl_text(state, "fault")[0] == '\0') {
        doctor_find(doctor, DOCTOR_OK, NULL, "changes are stored in %s", directory);
    }
}
