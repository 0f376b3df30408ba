# Counts the test cases of a run, and prints its summary and closing line.

RESULTS=  # file of "NAME PASSED FAILED SKIPPED" lines, one per kind of test

start_results() {
  RESULTS="$ROOT/build/results.$1"
  mkdir -p "$ROOT/build" && : >"$RESULTS" && : >"$RESULTS.skipped" ||
    die "cannot write to $ROOT/build. If ./dev ran as root before, run: sudo chown -R $(id -u) ${ROOT@Q}/build"
}

record() { printf '%s %d %d %d\n' "$@" >>"$RESULTS" || die "cannot write to $RESULTS"; }

# Makes sure that a run in which a step has failed counts at least one failure.
count_failure() { if awk '$3 { exit 1 }' "$RESULTS"; then record uncounted-failure 0 1 0; fi; }

# skip NAME REASON: CI has everything that the tests need, so there this is a failure. Always returns 1.
skip() {
  printf 'skipped %s: %s\n' "$1" "$2" | tee -a "$RESULTS.skipped"
  if [[ -n ${CONCLAVE_NO_SKIPS:-} ]]; then record "${1// /-}" 0 1 0; else record "${1// /-}" 0 0 1; fi
  return 1
}

# record_report NAME PATH: records the cases in the XML reports of a test runner (tools/test_report.py).
record_report() {
  local report passed failed skipped listed
  report="$("$PYTHON" "$ROOT/tools/test_report.py" "$2")" || report="0 1 0 0"
  read -r passed failed skipped listed <<<"$report"
  tail -n +2 <<<"$report" >>"$RESULTS.skipped"
  [[ -z ${CONCLAVE_NO_SKIPS:-} ]] || failed=$((failed + skipped - listed)) skipped=$listed
  record "$1" "$passed" "$failed" "$skipped"
  ((failed == 0))
}

# can_run NAME PROGRAM...: true if the programs are installed; otherwise NAME is skipped.
can_run() {
  local program
  for program in "${@:2}"; do
    command -v "$program" >/dev/null || skip "$1" "$program is not installed" || return 1
  done
}

# check NAME COMMAND...: a pass or a fail by its exit status.
check() {
  local name="$1"
  if phase "$@"; then record "${name// /-}" 1 0 0; else record "${name// /-}" 0 1 0; fi
}

# counted_tests NAME COMMAND...: it closes with a line "N passed, M failed[, K skipped]" of its own, which is read here.
counted_tests() {
  local name="$1" log="$ROOT/build/$1_tests.log" status counts passed failed skipped
  CONCLAVE="$ROOT/build/release/conclave" BUILD="$ROOT/build/release" PYTHON="$PYTHON" \
    "${@:2}" </dev/null 2>&1 | tee "$log"
  status=${PIPESTATUS[0]}
  sed -nE 's/^ *(skipped .+: )/\1/p' "$log" >>"$RESULTS.skipped"
  counts="$(sed -nE 's/^([A-Za-z]+: )?([0-9]+) passed, ([0-9]+) failed(, ([0-9]+) skipped)?$/\2 \3 \5/p' "$log" | tail -n 1)"
  read -r passed failed skipped <<<"${counts:-0 0 0}"
  if ((status != 0 && ${failed:-0} == 0)) || [[ -z $counts ]]; then
    say "the $name tests exited with $status without counting a failure"
    failed=$((${failed:-0} + 1)) status=1
  fi
  record "$name" "${passed:-0}" "${failed:-0}" "${skipped:-0}"
  return $status
}

# Prints the end of pytest's failure report again, because CI services keep only the end of a long log.
repeat_system_failures() {
  local name
  for name in $(awk '/^system-/ && $3 { print $1 }' "$RESULTS"); do
    echo
    sed -n '/^=* FAILURES =*$/,/^=* \(PASSES\|slowest.*\) =*$/p' "$ROOT/build/${name}_tests.log" | tail -n 40 | cut -c 1-200
    grep -E '^(FAILED|ERROR) tests/' "$ROOT/build/${name}_tests.log" | cut -c 1-200
  done
}

# finish_tests [NOTE]: prints the table, the note and the closing line, and ends with its verdict.
finish_tests() {
  [[ ${PHASE_LINES[*]} != *FAILED* ]] || count_failure
  phase_table
  [[ ! -s $RESULTS.skipped ]] || { echo && cat "$RESULTS.skipped"; }
  printf '\n%-34s %7s %7s %7s\n' tests passed failed skipped
  awk '{ printf "%-34s %7d %7d %7d\n", $1, $2, $3, $4 }' "$RESULTS"
  repeat_system_failures
  [[ -z ${1:-} ]] || printf '\n%s\n' "$1"
  awk '{ p += $2; f += $3; s += $4 }
       END { printf "\n%d passed, %d failed", p, f; if (s) printf ", %d skipped", s; print ""; exit f > 0 || p == 0 }' "$RESULTS"
}
