#!/bin/bash
# check_tidy.sh [FILE…] - clang-tidy over the C files given, or over all that were added or changed since $since.
# CHANGED_SINCE=COMMIT replaces that commit. A file is skipped if only its path, its includes or its include guard have changed.
# TIDY_CHECKS is appended to the checks of .clang-tidy.
#
# A clean verdict is cached in the user's cache folder, for any clone, by the preprocessed source, the flags, the
# configuration and the version of clang-tidy. Exit 77: no files are given and the history is missing.
set -u -o pipefail
cd "$(dirname "$0")/.." || exit 1
since=b31f77a5 # the last release
since=${CHANGED_SINCE:-$since}
# The analyzer's default of 225,000 steps for each function takes six times as long.
flags=(-xc -std=c23 -D_GNU_SOURCE -Isrc -I. -Ibuild/tidy -Xclang -analyzer-config -Xclang max-nodes=30000)
cache=${XDG_CACHE_HOME:-${HOME:-$PWD/build}/.cache}/mpreg-bridge/tidy

check_file() {
    local key output
    # Comments and macro definitions stay in: checks read both.
    key=$({ echo "$TIDY_SETTINGS"; clang-22 -E -C -dD "${flags[@]}" "$1" 2>/dev/null; } | sha256sum | cut -d' ' -f1) || key=
    if [ -z "$key" ] || [ ! -e "$cache/$key" ]; then
        if ! output=$(clang-tidy-22 --quiet --checks="${TIDY_CHECKS:-}" "$1" -- "${flags[@]}" 2>/dev/null); then
            grep ': error: ' <<<"$output" || echo "$1: clang-tidy failed"
            return 1
        fi
    fi
    [ -z "$key" ] || touch "$cache/$key"
}

list_unchecked() {
    "${git[@]}" ls-files --others --exclude-standard -- '*.[ch]' || return
    "${git[@]}" diff --find-renames -l0 --no-ext-diff --no-color --no-prefix -U0 \
        -I '^#include ' -I '^#(ifndef|define) [A-Z_]+_H$' "$since" -- '*.[ch]' | sed -n 's/^+++ //p'
}

# xargs calls this script again for each file.
if [ -n "${TIDY_SETTINGS:-}" ]; then
    check_file "$1"
    exit
fi

files=("$@")
if [ $# -eq 0 ]; then
    git=(git -c safe.directory='*')
    if ! "${git[@]}" cat-file -e "$since^{commit}" 2>/dev/null; then
        echo "commit $since is missing (a tarball or shallow clone): name the files for tools/check_tidy.sh"
        exit 77
    fi
    changed=$(list_unchecked | sort -u) || exit 1
    while read -r file; do
        [ ! -f "$file" ] || files+=("$file")
    done <<<"$changed"
fi

mkdir -p "$cache" build/tidy/base
sed 's/@[A-Za-z_]*@//g' cmake/build_info.h.in >build/tidy/base/build_info.h
find "$cache" -type f -mtime +30 -delete
TIDY_SETTINGS=$(clang-tidy-22 --version | grep version && echo "${flags[*]} ${TIDY_CHECKS:-}" &&
    find .clang-tidy tests -maxdepth 1 -name .clang-tidy -exec grep -hv '^#' {} +) || exit 1
export TIDY_SETTINGS

# A finding in a header is reported once for each file that includes it.
if ! printf '%s\n' "${files[@]}" | xargs -r -P "$(nproc)" -n 1 tools/check_tidy.sh | sed "s,^$PWD/,," | sort -u; then
    echo "for details: clang-tidy-22 FILE -- ${flags[*]}"
    exit 1
fi
echo "tidy: ok (${#files[@]} files)"
