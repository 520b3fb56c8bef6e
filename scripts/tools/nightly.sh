# shellcheck shell=bash
# Reads the table of the checks that .ci/run leaves out, and the record of their last passes.

nightly_table=scripts/tools/nightly-checks.txt
passes_file=scripts/tools/last-passed.txt

nightly_rows() { sed '/^#/d; /^$/d' "$nightly_table"; }

# Whether a check or a test binary is left out as a whole.
is_nightly() { grep -q "^$1 *|" "$nightly_table"; } # NAME

# The filters of a binary's tests that are left out, one on each line.
nightly_filters() { # NAME
    nightly_rows | cut -d'|' -f1 | awk -v name="$1" '$1 == name { for (at = 2; at <= NF; at++) print $at }'
}

# The recorded commit of a check. Fails if there is none, or if this checkout lacks it.
last_pass_of() { # CHECK
    local commit
    commit=$(grep -as '^[0-9a-f]\{40\} ' "$passes_file" | awk -v check="$1" 'substr($0, 42) == check { print $1 }')
    git rev-parse --quiet --verify "$commit^{commit}" 2>/dev/null
}

forget_pass() { # CHECK
    local others
    touch "$passes_file"
    others=$(awk -v check="$1" 'substr($0, 42) != check' "$passes_file")
    echo "$others" >"$passes_file"
}

record_pass() { # CHECK COMMIT
    forget_pass "$1"
    echo "$2 $1" >>"$passes_file"
}

# Whether the files are those of a commit, with no uncommitted or new ones.
is_unchanged_since() { # COMMIT PATHS...
    local paths=("${@:2}" ":(exclude)$passes_file")
    git diff --quiet "$1" -- "${paths[@]}" 2>/dev/null &&
        [ -z "$(git ls-files --others --exclude-standard -- "${paths[@]}")" ]
}
