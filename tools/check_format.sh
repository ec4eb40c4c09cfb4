#!/bin/sh
# check_format.sh [--fix] - src/ and tests/ look as .clang-format says. The yardstick of the benchmarks was
# brought in as it was measured, and stays so. CHANGED_SINCE=COMMIT limits it to the files that differ from that commit.
set -eu
cd "$(dirname "$0")/.."
mode='--dry-run --Werror'
[ "${1:-}" != --fix ] || mode=-i

list=$(mktemp)
trap 'rm -f "$list"' EXIT
find src tests -name '*.[ch]' ! -path 'tests/bench/yardstick/*' | sort >"$list"
if [ -n "${CHANGED_SINCE:-}" ]; then
    changed=$(tools/changed_files.sh "$CHANGED_SINCE")
    echo "$changed" | grep -qxF .clang-format || echo "$changed" | comm -12 - "$list" | sort -o "$list"
fi
# shellcheck disable=SC2086 # two words
xargs -r -P "$(nproc)" -n 16 clang-format $mode <"$list" || exit 1
echo "format: ok ($(wc -l <"$list") files)"
