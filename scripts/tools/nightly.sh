# shellcheck shell=bash
# Reads the table of the checks that .ci/run leaves out.

nightly_table=scripts/tools/nightly-checks.txt

nightly_rows() { sed '/^#/d; /^$/d' "$nightly_table"; }

# Whether a check or a test binary is left out as a whole.
is_nightly() { grep -q "^$1 *|" "$nightly_table"; } # NAME

# The filters of a binary's tests that are left out, one on each line.
nightly_filters() { # NAME
    nightly_rows | cut -d'|' -f1 | awk -v name="$1" '$1 == name { for (at = 2; at <= NF; at++) print $at }'
}
