#!/bin/bash
# changed_files.sh COMMIT - list the files that differ from COMMIT: committed, uncommitted, untracked or deleted.
set -eu -o pipefail
cd "$(dirname "$0")/.."
git=(git -c safe.directory='*' -c core.quotePath=false)
{ "${git[@]}" diff --name-only --no-renames "$1" -- && "${git[@]}" ls-files --others --exclude-standard; } | sort -u
