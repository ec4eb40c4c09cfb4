#!/bin/sh
# check_findings.sh [FOLDER] - no check of health decides by searching a message, and the manual has the present table of findings.
#
# A message is for people, so rewording it must not change who is blamed. Give the finding or its source a code instead.
set -eu
tools=$(cd "$(dirname "$0")" && pwd)
cd "${1:-$tools/..}"

# findings_json.c reads the texts of 0.8.0's siblings. The other line only changes what is shown.
if grep -nE '\b(strstr|strcasestr|memmem|admin_contains|conn_cause_of_text)\(' src/admin/health/*.c src/admin/alerts/*.c |
    grep -vE '^src/admin/health/findings_json\.c:|strstr\(finding->cause, words\)' |
    sed 's/$/   (searches a text; decide by a code)/' | grep .; then
    exit 1
fi
"$tools/render_findings.py" --check
