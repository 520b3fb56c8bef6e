# shellcheck shell=bash
# Reads the rows of checks.sh, and selects from them.
#
# The tier is the first one that has the check: core, standard or full. `static` and `slow` are the
# parts of the full tier that --static and --slow select, and that --gate leaves out.
#
# The checks of one lane run one after the other. `compiler` shares the lock of target/debug, and
# `computing` needs no programs. The others run those of target/debug: 2a beside 2b, and then 3a.

check_names=() slow_selections=()
declare -A check_tiers check_lanes check_runners check_arguments

# The runner is a function, which gets the name and then the arguments.
check() { # NAME TIER LANE RUNNER ARGUMENTS...
    local arguments=("${@:5}")
    check_names+=("$1")
    check_tiers[$1]=$2 check_lanes[$1]=$3 check_runners[$1]=$4 check_arguments[$1]=${arguments[*]@Q}
    if [ "$2" = slow ]; then slow_selections+=("$1"); fi
}

slow_tests() { slow_selections+=("$*"); } # BINARY [FILTER]

run_check() { eval "${check_runners[$1]} $1 ${check_arguments[$1]}"; } # NAME

checks_of_tiers() { # PATTERN
    local name
    for name in "${check_names[@]}"; do
        if [[ ${check_tiers[$name]} =~ ^($1)$ ]]; then echo "$name"; fi
    done
}

checks_of_lane() { # LANE
    local name
    for name in "${check_names[@]}"; do
        if [ "${check_lanes[$name]}" = "$1" ]; then echo "$name"; fi
    done
}

# The numbers in the names of the lanes.
program_stages() { printf '%s\n' "${check_lanes[@]}" | sed -n 's/^\([0-9]*\)[ab]$/\1/p' | sort -nu; }

# Whether a check or a test binary is slow as a whole.
is_slow() { printf '%s\n' "${slow_selections[@]}" | grep -xF -- "$1" >/dev/null; } # NAME

# The filters of a binary's slow tests, one on each line.
slow_filters() { printf '%s\n' "${slow_selections[@]}" | awk -v name="$1" '$1 == name && NF > 1 { print $2 }'; } # NAME

# Runs the slow checks and tests with this name and filter, or else all, one after the other.
run_slow_selections() { # [NAME [FILTER]]
    local selection name filter result summary=() status=0
    for selection in "${slow_selections[@]}"; do
        read -r name filter <<<"$selection"
        # As elsewhere, a binary's crate can be left out, and a filter can be a part of the row's.
        if (($#)) && ! [[ ($name = "$1" || -n $filter && $name = *-"$1") && $filter = *"${*:2}"* ]]; then continue; fi
        printf '\n== %s\n' "$selection"
        result=ok
        if ! scripts/test --full "$name" ${filter:+"$filter"}; then
            result=FAILED status=1
        elif [ -s "${CARGO_TARGET_DIR:-target}/test-logs/skipped" ]; then
            result="skipped, or skipped in part"
        fi
        summary+=("$selection" "$result")
    done
    if ((${#summary[@]} == 0)); then
        echo "unknown slow check: $*" >&2
        echo "fix: use --full, or take one of these:" >&2
        printf '  %s\n' "${slow_selections[@]}" >&2
        return 2
    fi
    printf '\n== slow checks (%d s)\n' "$SECONDS"
    printf '%-40s%s\n' "${summary[@]}"
    return $status
}
