#!/bin/sh
# check_words.sh - no file tells where on somebody's machine it was written, and the pages for operators need few terms.
#
# Looks for absolute paths into a home or a workspace in everything that is or would be committed.
# Looks for terms of docs/internals/terms.md in the prose of the README, the tutorial, the tasks and the runbook.
set -eu
cd "$(dirname "$0")/.."

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
if [ -e .git ] && command -v git >/dev/null 2>&1; then
    git -c safe.directory='*' ls-files -co --exclude-standard
else
    find . -type f -not -path './.git/*' -not -path './build/*' -not -path './build-*' | sed 's,^\./,,'
fi >"$scratch/files"

# The bracket keeps these patterns from finding themselves.
pattern='(^|[^[:alnum:]_./{}-])/(wor[k]|hom[e]|roo[t]|User[s]|tmp/brie[f])/[[:alnum:]_.-]'
tr '\n' '\0' <"$scratch/files" | xargs -0 -r grep -HnIE -e "$pattern" -- >"$scratch/faults" 2>/dev/null || true
sed -i 's/$/   (a path of one machine)/' "$scratch/faults"

# Code and the targets of links may have these terms, since released names do. Terms that are everyday words too, such as "way", are not listed.
terms='sessions?|carriers?|streams?|checkpoints?|books|ledgers?|handovers?|lanes?|flows|inquir(y|ies)|obstacles?'
terms="$terms|doubted|defer(s|red|ring)?|yielding|pinned|standby|spokes?|(far|near) (side|end)"
grep -E '^(README|docs/tutorial|docs/(tasks|runbook)/.*)\.md$' "$scratch/files" | while read -r page; do
    [ -e "$page" ] || continue
    # shellcheck disable=SC2016 # The backticks are Markdown.
    sed -e '/^ *```/,/^ *```/s/.*//' -e 's/`[^`]*`//g' -e 's/]([^)]*)//g' "$page" | grep -Hnoiw --label="$page" -E "$terms" |
        sed 's/$/   (a term of the mechanism; say what the operator sees)/'
done >>"$scratch/faults"

if [ -s "$scratch/faults" ]; then
    cat "$scratch/faults"
    exit 1
fi
echo "words: ok ($(wc -l <"$scratch/files") files)"
