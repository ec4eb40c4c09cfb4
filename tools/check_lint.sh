#!/bin/bash
# check_lint.sh - the usual linters over shell (shellcheck), Python (ruff, mypy) and JavaScript (tsc).
#
# Type checkers read source, not tests. tools/lint/exempt.txt names files that are older than this check and would fail;
# it only gets shorter: no file may be on it that the released commit does not have, or that passes.
# CHANGED_SINCE=COMMIT limits it to the files that differ from that commit, and to typed files that import them.
set -u
cd "$(dirname "$0")/.." || exit 2
root=$PWD
released=1f12183
exempt=tools/lint/exempt.txt
scratch=$(mktemp -d) || exit 2
trap 'rm -rf "$scratch"' EXIT
: >"$scratch/faults"

list_files() {
    if [ -e .git ]; then
        git -c safe.directory='*' ls-files -co --exclude-standard
    else
        find . -type f -not -path './build*' -not -path '*/node_modules/*' | sed 's,^\./,,'
    fi
}

# Files by what they are, also those without an ending.
sort_files() {
    local file first
    while read -r file; do
        [ -f "$file" ] || continue
        IFS= read -r first <"$file" 2>/dev/null || true
        case $file:$first in
        *.py:* | *:'#!'*python3*) echo "$file" >>"$scratch/python" ;;
        *.sh:* | *:'#!'*/sh* | *:'#!'*/bash* | *:'#!'*'env bash'*) echo "$file" >>"$scratch/shell" ;;
        *.js:* | *.mjs:*) echo "$file" >>"$scratch/javascript" ;;
        esac
    done
}

# Keep the changed files. A change can break the types of other files, so keep Python that imports a changed module, and all JavaScript or none.
keep_changed() {
    local modules list
    tools/changed_files.sh "$CHANGED_SINCE" >"$scratch/changed" || exit 2
    ! grep -q '^tools/lint/' "$scratch/changed" || return 0
    modules=$(sed -n 's,.*/\(.*\)\.py$,\1,p' "$scratch/changed" | paste -sd '|')
    [ -z "$modules" ] || grep -v '^tests/' "$scratch/python" | xargs -r grep -lE "^ *(from|import) ($modules)\b" >>"$scratch/changed"
    ! grep -qE '\.m?js$' "$scratch/changed" || cat "$scratch/javascript" >>"$scratch/changed"
    for list in "$scratch"/{python,shell,javascript,exempt}; do
        grep -xFf "$scratch/changed" "$list" >"$scratch/kept"
        mv "$scratch/kept" "$list"
    done
}

install_packages() {
    mkdir -p build/lint && cp tools/lint/package.json tools/lint/package-lock.json build/lint/ || return 1
    if ! cmp -s tools/lint/package-lock.json build/lint/installed; then
        (cd build/lint && npm ci --silent --no-audit --no-fund) && cp tools/lint/package-lock.json build/lint/installed
    fi
}

# Faults as FILE:LINE…, those of exempt files apart.
note() {
    sed "s,^$root/,," >>"$scratch/faults"
}

: >"$scratch/python"
: >"$scratch/shell"
: >"$scratch/javascript"
list_files 2>/dev/null | tr -d '\r' >"$scratch/files"
sort_files <"$scratch/files" 2>/dev/null
grep -v '^#' "$exempt" | sort >"$scratch/exempt"
[ -z "${CHANGED_SINCE:-}" ] || keep_changed
install_packages >"$scratch/npm" 2>&1 || { cat "$scratch/npm"; echo "lint: npm cannot install tools/lint"; exit 1; }

xargs -r shellcheck -f gcc <"$scratch/shell" | note
(cd build/lint && sed "s,^,$root/," "$scratch/python" | xargs -r node "$root/tools/lint/ruff.js") | note

# Each source by itself: programs without an ending have no module name. Tests need no types.
grep -v '^tests/' "$scratch/python" | while read -r file; do
    mypy --config-file tools/lint/mypy.ini --strict --no-warn-unused-configs --no-error-summary --cache-dir build/lint/mypy "$file"
done | grep ': error:' | note

grep -v '^tests/' "$scratch/javascript" | sed "s,^,$root/," >"$scratch/typed"
if [ -s "$scratch/typed" ]; then
    sed 's/^{$/{ "files": [/; q' tools/lint/tsconfig.json | tr -d '\n' >build/lint/tsconfig.json
    sed 's/.*/"&"/' "$scratch/typed" | paste -sd, >>build/lint/tsconfig.json
    { echo '],'; sed 1d tools/lint/tsconfig.json; } >>build/lint/tsconfig.json
    (cd build/lint && node_modules/.bin/tsc --pretty false --typeRoots node_modules/@types -p .) | note
fi

cut -d: -f1 "$scratch/faults" | sed 's/(.*//' | sort -u >"$scratch/failing"
bad=0
while read -r file; do
    grep "^${file}[:(]" "$scratch/faults"
    bad=1
done < <(comm -23 "$scratch/failing" "$scratch/exempt")
while read -r file; do
    echo "$exempt: $file passes, or is gone: take it off the list"
    bad=1
done < <(comm -13 "$scratch/failing" "$scratch/exempt")
if git -c safe.directory='*' cat-file -e "$released" 2>/dev/null; then
    while read -r file; do
        git -c safe.directory='*' cat-file -e "$released:$file" 2>/dev/null && continue
        echo "$exempt: $file is newer than $released: mend it instead"
        bad=1
    done <"$scratch/exempt"
fi
[ $bad -eq 0 ] && echo "lint: ok ($(cat "$scratch/shell" "$scratch/python" "$scratch/javascript" | wc -l) files," \
    "$(wc -l <"$scratch/exempt") exempt)"
exit $bad
