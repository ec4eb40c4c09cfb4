/* SPDX-License-Identifier: Apache-2.0 */
/* program.c - see program.h. */
#include "host/loop/program.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/shell_quote.h"

/* Of a script; the system reads as much of its first line. */
#define LINE_SIZE_MAX 256

/* What execvp() takes without one in the environment. */
#define PATH_DEFAULT "/bin:/usr/bin"

/* false: too long. */
static bool
join(const char *directory, const char *name, struct program_path *path)
{
    bool alone = name[0] == '/' || directory == NULL;
    int size = alone ? snprintf(path->text, sizeof(path->text), "%s", name)
                     : snprintf(path->text, sizeof(path->text), "%s/%s", directory, name);
    return size >= 0 && (size_t)size < sizeof(path->text);
}

static bool
may_run(const struct program_path *path)
{
    struct stat status;
    return stat(path->text, &status) == 0 && S_ISREG(status.st_mode) &&
           access(path->text, X_OK) == 0;
}

bool
program_find(const char *name, const char *directory, struct program_path *path)
{
    if (strchr(name, '/') != NULL) {
        return join(directory, name, path) && may_run(path);
    }
    const char *folders = getenv("PATH");
    folders = folders == NULL ? PATH_DEFAULT : folders;
    for (;;) {
        struct program_path folder;
        size_t size = strcspn(folders, ":");
        const char *empty = size == 0 ? "." : ""; /* as the shell has it */
        int written = snprintf(
            folder.text, sizeof(folder.text), "%.*s%s/%s", (int)size, folders, empty, name);
        if (written > 0 && (size_t)written < sizeof(folder.text) &&
            join(directory, folder.text, path) && may_run(path)) {
            return true;
        }
        if (folders[size] == '\0') {
            return false;
        }
        folders += size + 1;
    }
}

/* ---- What is wrong ---- */

/* false: it is no file that can be read. A pipe, for one, would keep us waiting. */
static bool
read_first_line(const struct program_path *path, char line[LINE_SIZE_MAX])
{
    struct stat status;
    bool is_file = stat(path->text, &status) == 0 && S_ISREG(status.st_mode);
    FILE *file = is_file ? fopen(path->text, "re") : NULL;
    if (file == NULL) {
        return false;
    }
    size_t size = fread(line, 1, LINE_SIZE_MAX - 1, file);
    (void)fclose(file);
    line[size] = '\0';
    line[strcspn(line, "\n")] = '\0';
    return true;
}

static bool
ends_in_return(const char *line)
{
    size_t size = strlen(line);
    return size > 0 && line[size - 1] == '\r';
}

static void
blame_line_ends(const struct program_path *path, struct program_fault *fault)
{
    reason_set(&fault->what, "'%s' has the line ends of Windows (CRLF)", path->text);
    reason_set(
        &fault->advice, "save it with line ends of Unix (LF): sed -i 's/\\r$//' %s", path->text);
}

/* The program itself may be a script. */
static bool
check_script(const struct program_path *path, struct program_fault *fault)
{
    char line[LINE_SIZE_MAX];
    if (!read_first_line(path, line) || strncmp(line, "#!", 2) != 0) {
        return true;
    }
    if (ends_in_return(line)) {
        blame_line_ends(path, fault);
        return false;
    }
    char *interpreter = &line[2 + strspn(&line[2], " \t")];
    interpreter[strcspn(interpreter, " \t")] = '\0';
    if (access(interpreter, X_OK) != 0) {
        reason_set(&fault->what, "'%s' needs the program '%s': %s", path->text, interpreter,
            strerror(errno));
        reason_set(&fault->advice, "install it, or correct the first line of the script");
        return false;
    }
    return true;
}

static void
blame_program(const char *name, const char *directory, struct program_fault *fault)
{
    struct program_path path;
    size_t first = strcspn(name, " ");
    if (name[first] == ' ' && first > 0) {
        reason_set(&fault->what, "there is no program '%s'", name);
        reason_set(&fault->advice,
            "write the program and its arguments as a list, such as [%.*s, …], or [sh, -c, '%s']",
            (int)first, name, name);
    } else if (strchr(name, '/') != NULL && join(directory, name, &path) &&
               access(path.text, F_OK) == 0) {
        reason_set(&fault->what, "'%s' is not executable", path.text);
        reason_set(&fault->advice, "run chmod +x %s", shell_quote_path(path.text).text);
    } else if (strchr(name, '/') != NULL) {
        reason_set(&fault->what, "there is no program '%s'", path.text);
        reason_set(&fault->advice, "correct the name, or install the program");
    } else if (join(directory, name, &path) && access(path.text, F_OK) == 0) {
        reason_set(&fault->what, "there is no program '%s' in PATH", name);
        reason_set(&fault->advice, "write ./%s for the file in %s", name,
            directory == NULL ? "the current folder" : directory);
    } else {
        reason_set(&fault->what, "there is no program '%s' in PATH", name);
        reason_set(&fault->advice, "install it, or write its file name");
    }
}

static bool
is_shell(const char *name)
{
    static const char *const shells[] = { "sh", "bash", "dash", "ash", "ksh", "zsh" };
    return span_is_one_of(span_from_text(name), shells, COUNT_OF(shells));
}

/* `sh run.sh`, `python3 functions.py`: the argument is a file, and must be there. */
static bool
check_argument(const char *const *arguments, const char *directory, struct program_fault *fault)
{
    const char *slash = strrchr(arguments[0], '/');
    const char *name = slash == NULL ? arguments[0] : slash + 1;
    bool runs_files = is_shell(name) || strncmp(name, "python", 6) == 0 ||
                      strcmp(name, "perl") == 0 || strcmp(name, "ruby") == 0;
    struct program_path path;
    char line[LINE_SIZE_MAX];
    if (!runs_files || arguments[1] == NULL || arguments[1][0] == '-' ||
        !join(directory, arguments[1], &path)) {
        return true;
    }
    if (access(path.text, R_OK) != 0) {
        reason_set(&fault->what, "%s cannot read '%s': %s", name, path.text, strerror(errno));
        reason_set(&fault->advice, "correct the name; it is relative to the worker's directory");
        return false;
    }
    if (is_shell(name) && read_first_line(&path, line) && ends_in_return(line)) {
        blame_line_ends(&path, fault);
        return false;
    }
    return true;
}

bool
program_check(const char *const *arguments, const char *directory, struct program_fault *fault)
{
    struct program_path path;
    if (directory != NULL && access(directory, X_OK) != 0) {
        reason_set(&fault->what, "cannot run in '%s': %s", directory, strerror(errno));
        reason_set(&fault->advice, "make the folder, or correct directory");
        return false;
    }
    if (!program_find(arguments[0], directory, &path)) {
        blame_program(arguments[0], directory, fault);
        return false;
    }
    return check_script(&path, fault) && check_argument(arguments, directory, fault);
}

/* ---- Its code ---- */

static const char *
file_name_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? path : slash + 1;
}

/* python, python3 or python3.11, but not a program such as python-worker. */
static bool
is_python(const char *name)
{
    return strncmp(name, "python", 6) == 0 && name[6 + strspn(&name[6], "0123456789.")] == '\0';
}

static bool
is_interpreter(const char *path)
{
    static const char *const others[] = { "perl", "ruby", "node", "php", "java" };
    const char *name = file_name_of(path);
    return is_shell(name) || is_python(name) ||
           span_is_one_of(span_from_text(name), others, COUNT_OF(others));
}

static bool
has_script_suffix(const char *word)
{
    static const char *const suffixes[] = { ".py", ".pyz", ".js", ".mjs", ".cjs", ".ts", ".rb",
        ".pl", ".php", ".lua", ".sh", ".jar" };
    const char *dot = strrchr(word, '.');
    return dot != NULL && span_is_one_of(span_from_text(dot), suffixes, COUNT_OF(suffixes));
}

const char *
program_script(const char *const *arguments)
{
    /* After any other option, the next argument may be its value, or code. */
    static const char *const options[] = { "-u", "-B", "-O", "-jar" };
    size_t at = 1;
    if (!is_interpreter(arguments[0])) {
        return NULL;
    }
    while (arguments[at] != NULL &&
           span_is_one_of(span_from_text(arguments[at]), options, COUNT_OF(options))) {
        at++;
    }
    return arguments[at] == NULL || arguments[at][0] == '-' ? NULL : arguments[at];
}

static uint64_t
stamp_file(const struct program_path *path)
{
    struct stat status;
    if (stat(path->text, &status) != 0) {
        return 0;
    }
    const uint64_t parts[] = { status.st_ino, (uint64_t)status.st_size,
        (uint64_t)status.st_mtim.tv_sec, (uint64_t)status.st_mtim.tv_nsec };
    return hash_bytes(&(struct hash_key){ 0 }, span_from(parts, sizeof(parts)));
}

static uint64_t
stamp_name(const char *name, const char *directory)
{
    struct program_path path;
    return join(directory, name, &path) ? stamp_file(&path) : 0;
}

/* Stamp the scripts that an argument names. It is split into words, as it may follow `sh -c`. */
static uint64_t
stamp_scripts(const char *argument, const char *directory)
{
    struct program_path words;
    char *rest = words.text;
    uint64_t stamp = has_script_suffix(argument) ? stamp_name(argument, directory) : 0;
    (void)snprintf(words.text, sizeof(words.text), "%s", argument);
    for (const char *word; (word = strsep(&rest, " \t\n;&|='\"")) != NULL;) {
        stamp += has_script_suffix(word) ? stamp_name(word, directory) : 0;
    }
    return stamp;
}

/* Whether the argument is Python's -m, also behind other short options, as in -um. */
static bool
is_module_option(const char *argument)
{
    return argument[0] == '-' && strcmp(argument + 1 + strspn(argument + 1, "bBEIOqsSu"), "m") == 0;
}

/* Stamp the file that `python -m a.b` runs: a/b.py or a/b/__main__.py. */
static uint64_t
stamp_module(const char *module, const char *directory)
{
    char stem[NAME_MAX];
    struct program_path file;
    struct program_path package;
    (void)snprintf(stem, sizeof(stem), "%s", module);
    for (char *dot = stem; (dot = strchr(dot, '.')) != NULL;) {
        *dot = '/';
    }
    (void)snprintf(file.text, sizeof(file.text), "%s.py", stem);
    (void)snprintf(package.text, sizeof(package.text), "%s/__main__.py", stem);
    return stamp_name(file.text, directory) + stamp_name(package.text, directory);
}

/* The inode shows that a symbolic link leads to another release. */
static uint64_t
stamp_folder(const char *path)
{
    struct stat folder;
    return stat(path, &folder) == 0 ? folder.st_ino : 0;
}

uint64_t
program_stamp(const char *const *arguments, const char *directory)
{
    struct program_path path;
    const char *script = program_script(arguments);
    uint64_t stamp = stamp_folder(directory);
    if (program_find(arguments[0], directory, &path)) {
        /* An update of an interpreter's package is no deployment, but another environment is. */
        stamp += is_interpreter(arguments[0]) ? 0 : stamp_file(&path);
        stamp += stamp_folder(dirname(path.text));
    }
    for (size_t i = 1; arguments[i] != NULL; i++) {
        if (arguments[i] == script) {
            stamp += stamp_name(script, directory);
        } else if (is_module_option(arguments[i - 1])) {
            stamp += stamp_module(arguments[i], directory);
        } else {
            stamp += stamp_scripts(arguments[i], directory);
        }
    }
    return stamp;
}
