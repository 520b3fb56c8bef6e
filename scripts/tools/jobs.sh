# shellcheck shell=bash
# Parallel jobs for scripts/test: a log, a result line and the CPU time of each, and a summary.

logs=
groups=()
job_timeout_s=
idle_timeout_factor=2

# With KEEP=true, the logs of the previous run are added to those in DIRECTORY.before.
open_logs() { # DIRECTORY KEEP
    logs=$1
    local file
    if $2 && [ -d "$logs" ]; then
        mkdir -p "$logs.before"
        for file in "$logs"/*; do cat "$file" >>"$logs.before/${file##*/}"; done
    else
        rm -rf "$logs.before"
    fi
    rm -rf "$logs"
    mkdir -p "$logs"
    export PORTCULLIS_SKIPS=$logs/skipped # Tests append to it: gateway/testing/testkit/src/tier.rs.
    touch "$PORTCULLIS_SKIPS" "$logs/failed" "$logs/passed"
    printf '%-36s%10s%10s\n' "# job" "CPU s" "wall s" >"$logs/cpu-times.txt"
}

has_passed() { grep -qsx "$1" "$logs.before/passed"; } # JOB

# The tests of a job that passed in the earlier runs, and were not skipped at run time.
passed_before() { # JOB
    [ -f "$logs.before/$1.log" ] || return 0
    sed -nE 's/^test (\S+)( - should panic)? \.\.\. ok$/\1/p' "$logs.before/$1.log" |
        grep -vxFf <(sed -nE 's/^SKIPPED \(\S+\) (\S+):.*/\1/p' "$logs.before/skipped") || true
}

step() { printf '\n== %s (%d s so far)\n' "$*" "$SECONDS"; }
skip() { echo "SKIPPED (missing) $*" >>"$PORTCULLIS_SKIPS"; }

# Runs a command, and appends its row to cpu-times.txt. The CPU time is user plus system time, and
# includes the descendants that were waited for.
timed() { # NAME COMMAND...
    local status=0 times TIMEFORMAT='%U %S %R'
    # Descriptors 3 and 4 carry the command's output past the capture.
    { times=$({ time "${@:2}" >&3 2>&4 3>&- 4>&-; } 2>&1) || status=$?; } 3>&1 4>&2
    # The shell reports a fatal signal on a line before the times. Some locales have a decimal comma.
    LC_ALL=C awk -v name="$1" 'END { printf "%-36s%10.1f%10.1f\n", name, $1 + $2, $3 }' \
        <<<"${times//,/.}" >>"$logs/cpu-times.txt"
    if ((status > 128)); then echo "$1 ended with signal $((status - 128))" >&2; fi
    return $status
}

# The table is informational, so an error in it does not fail the run.
print_cpu_times() {
    step "CPU time"
    scripts/tools/cpu-times || true
}

# Runs a command with its output in a log. Exit code 75 means that it cannot run on this host.
# After `job_timeout_s` it is ended, and fails.
job() { # NAME COMMAND...
    local name=$1 status=0 result=ok times
    local limited=(timeout --foreground --kill-after=10 "$job_timeout_s")
    timed "$name" "${limited[@]}" "${@:2}" >"$logs/$name.log" 2>&1 </dev/null || status=$?
    times=$(awk -v name="$name" '$1 == name { print $3 " s (CPU: " $2 " s)" }' "$logs/cpu-times.txt")
    case $status in
    0) echo "$name" >>"$logs/passed" ;;
    75) result=skipped && skip "$name: $(tail -1 "$logs/$name.log")" ;;
    124) result=TIMEOUT && echo "$name" >>"$logs/failed" && report_timeout "$logs/$name.log" ;;
    *) result=FAILED && echo "$name" >>"$logs/failed" ;;
    esac
    printf '%-8s%-28s%s\n' "$result" "$name" "$times"
    if [[ $result =~ FAILED|TIMEOUT ]]; then warn_of_full_disk "$logs" "${TMPDIR:-/tmp}"; fi
}

# Appends the tests that the harness has reported as slow, and that have no result.
report_timeout() { # LOG
    local running
    running=$(awk '/^test .* has been running for/ { slow[$2] } /^test .* \.\.\. / { delete slow[$2] }
        END { for (name in slow) print "still running: " name }' "$1")
    printf '\ntimed out after %d s\n%s\n' "$job_timeout_s" "$running" >>"$1"
}

job_with() { # NAME PROGRAM COMMAND...
    if command -v "$2" >/dev/null; then job "$1" "${@:3}"; else skip "$1: $2 is not installed"; fi
}

# Runs a function in the background, as a process group that `stop_jobs` can end.
start() { # FUNCTION...
    set -m
    "$@" </dev/null &
    set +m
    groups+=($!)
}

# The same on CPU time that nothing else wants, so that tests with real timeouts are not delayed.
# Its jobs may first wait for as long as the others run, so they have more time.
start_idle() { start at_idle_priority "$@"; }
at_idle_priority() {
    local shell=$BASHPID job_timeout_s=$((idle_timeout_factor * job_timeout_s))
    chrt --idle --pid 0 "$shell" || echo "running at normal priority" >&2
    "$@"
}

await_jobs() {
    local group
    for group in "${groups[@]}"; do wait "$group"; done
}

stop_jobs() {
    local group
    for group in "${groups[@]}"; do kill -- "-$group" 2>/dev/null || true; done
}

# Below a few GiB, venues delete logs that their consumers need, so tests fail without an I/O error.
warn_of_full_disk() { # DIRECTORIES...
    local directory free_gib
    for directory in "$@"; do
        free_gib=$(df --output=avail -BG "$directory" | tail -1 | tr -dc 0-9)
        if ((free_gib < 4)); then
            echo "WARNING: $directory has at most $free_gib GiB free, which can fail tests."
            echo "  fix: free some space, such as target/debug/incremental, and run them again"
        fi
    done
}

# Prints `SKIPPED (KIND) TEST: REASON` for each skipped test.
list_skips() {
    local log job
    for log in "$logs"/*.log; do
        job=${log##*/}
        sed -nE "s/^test (\S+) \.\.\. ignored(, (full tier: )?(.*))?/SKIPPED (full tier) ${job%.log} \1: \4/p" "$log"
    done
    cat "$PORTCULLIS_SKIPS"
}

# Prints one line for each reason to skip, and writes the names of the tests to a file.
summarise_skips() {
    local names=$logs/skipped-tests.txt
    list_skips | sort -u >"$names"
    [ -s "$names" ] || return 0
    awk '{
            kind = substr($0, 1, index($0, ")"))
            reason = substr($0, index($0, ": ") + 2)
            if (kind ~ /full tier/) reason = "add --full"
            # The arguments of a failed command name a namespace, which differs for each test.
            sub(/^ip [^:]*:/, "ip:", reason)
            counts[kind, substr(reason, 1, 200)]++
        }
        END {
            for (key in counts) {
                split(key, parts, SUBSEP)
                printf "%s %d %s: %s\n", parts[1], counts[key], (counts[key] == 1 ? "test" : "tests"), parts[2]
            }
        }' "$names" | sort
    echo "The skipped tests are listed in $names"
}

is_ci() { [ "${CI:-}" = true ]; }
has_forbidden_skips() { is_ci && grep -q '^SKIPPED (missing)' "$PORTCULLIS_SKIPS"; }
has_failed() { [ -s "$logs/failed" ] || has_forbidden_skips; }

# Prints failures, skips and totals. Fails if a job has failed, or if CI has skipped a test.
summarise() {
    local name status=0
    # .ci/run prints the table after a success. After a failure it must precede the causes.
    if is_ci && has_failed && [[ $logs != *.static ]]; then print_cpu_times; fi
    while read -r name; do
        step "output of $name"
        sed -E '/^test .* \.\.\. (ok|ignored.*)$/d' "$logs/$name.log"
        status=1
    done <"$logs/failed"

    step "summary; logs are in $logs"
    summarise_skips
    if has_forbidden_skips; then
        echo "FAILED: CI may skip only the tests of features that the kernel lacks"
        status=1
    fi
    # The causes stand last, since a CI service may show only the end of the output.
    while read -r name; do
        echo "FAILED: $name"
        grep -a -m3 -A2 ' panicked at ' "$logs/$name.log" | cut -c1-400 || tail -5 "$logs/$name.log"
        grep -a '^still running: ' "$logs/$name.log" || true
    done <"$logs/failed"
    awk '/^test result:/ { has_tests = 1; passed += $4; failed += $6; ignored += $8 }
        END { if (has_tests) printf "%d passed, %d failed, %d skipped\n", passed, failed, ignored }' "$logs"/*.log
    return $status
}

# Fails unless each filter has matched a test that ran.
require_matches() { # FILTERS...
    local filter ran status=0
    ran=$(sed -nE 's/^test (\S+)( - should panic)? \.\.\. ok$/\1/p' "$logs"/*.log)
    for filter in "${@:-}"; do
        if [ -n "$ran" ] && grep -qF -- "$filter" <<<"$ran"; then continue; fi
        status=1
        if sed -nE 's/^test (\S+) \.\.\. ignored.*/\1/p' "$logs"/*.log | grep -F -- "$filter" >/dev/null; then
            echo "FAILED: only tests of the full tier match '$filter': add --full"
        else
            echo "FAILED: no test matches '$filter'"
        fi
    done
    return $status
}
