#!/bin/sh
# check_purity.sh [ARCHIVE…] - the pure rooms call nothing of the system but what stands here.
#
# Reads the archives of build/lib/pure (gcc, release) unless others are named. A symbol that one of them defines
# is not foreign, so give all of them at once. The allocator's door is base/mem.c alone, and texts for
# humans are formatted in base/reason.c. base/sha256.c calls OpenSSL's digest, which does no I/O.
# core/json/json_number.c lets the C library convert doubles, and base/decode.c UTF-16.
set -eu
cd "$(dirname "$0")/.."
anyone='memcpy memmove memset memcmp memchr strlen check_failed __stack_chk_fail __cpu_model _GLOBAL_OFFSET_TABLE_'
mem='malloc calloc realloc free'

if [ $# -eq 0 ]; then
    for archive in build/lib/pure/lib*.a; do
        [ ! -e "$archive" ] || set -- "$@" "$archive"
    done
fi
[ $# -gt 0 ] || { echo "purity: no archive in build/lib/pure: build the release preset first" >&2; exit 1; }

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
# readelf and not nm: nm would read the compiler's intermediate code where there is some.
readelf -sW "$@" >"$scratch/symbols" 2>"$scratch/errors" || true
awk -v anyone="$anyone" -v mem="$mem" '
    BEGIN {
        count = split(anyone, names); for (i = 1; i <= count; i++) allowed[names[i]] = 1
        count = split(mem, names); for (i = 1; i <= count; i++) allocator[names[i]] = 1
    }
    /^File: / { member = $2 }
    $1 ~ /^[0-9]+:$/ && NF == 8 {
        if ($7 == "UND") wanted[member " " $8] = 1
        else if ($5 != "LOCAL") defined[$8] = 1
        symbols++
    }
    END {
        for (pair in wanted) {
            split(pair, part, " ")
            # _FORTIFY_SOURCE turns memcpy into __memcpy_chk, which is as pure.
            if (part[2] ~ /^__.*_chk$/) part[2] = substr(part[2], 3, length(part[2]) - 6)
            if (part[2] in defined || part[2] in allowed) continue
            if (part[2] in allocator && part[1] ~ /libbase\.a\(mem\.c\.o\)$/) continue
            if (part[2] == "vsnprintf" && part[1] ~ /libbase\.a\(reason\.c\.o\)$/) continue
            if (part[2] ~ /^SHA256_(Init|Update|Final)$/ && part[1] ~ /libbase\.a\(sha256\.c\.o\)$/) continue
            if (part[2] ~ /^(snprintf|strtod|(__isoc23_)?strtol)$/ && part[1] ~ /\(json_number\.c\.o\)$/) continue
            if (part[2] ~ /^iconv(_open|_close)?$/ && part[1] ~ /libbase\.a\(decode\.c\.o\)$/) continue
            print part[1] ": may not call " part[2]
        }
        if (symbols == 0) print "purity: no symbol found: is this a build by gcc?"
    }' "$scratch/symbols" | sort >"$scratch/faults"
cat "$scratch/errors" >>"$scratch/faults"
[ ! -s "$scratch/faults" ] || { cat "$scratch/faults"; exit 1; }
echo "purity: ok ($# archives)"
