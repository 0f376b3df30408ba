# ./dev test: checks, unit tests, simulation, fuzzers, system tests: one table and one closing line.

RESULTS=  # file of "NAME PASSED FAILED SKIPPED" lines, one per kind of test

record() { printf '%s %d %d %d\n' "$@" >>"$RESULTS"; }

# isolated COMMAND...: without the settings of this shell and machine that would change the result of a test.
isolated() { "$PYTHON" "$ROOT/tests/system/isolation.py" "$@"; }

# check NAME COMMAND...: a pass or a fail by its exit status.
check() {
  local name="$1"
  if phase "$@"; then record "${name// /-}" 1 0 0; else record "${name// /-}" 0 1 0; fi
}

# python_tests NAME FOLDER: of the scripts in tools, of the Python client.
python_tests() {
  local log="$ROOT/build/$1_tests.log" status ran bad
  (cd "$ROOT/$2" && isolated "$PYTHON" -m unittest discover -p '*_test.py') >"$log" 2>&1
  status=$?
  ran="$(sed -nE 's/^Ran ([0-9]+) tests?.*/\1/p' "$log")"
  bad="$(sed -nE 's/^FAILED \((.*)\)$/\1/p' "$log" | tr ',' '\n' | sed -E 's/[^0-9]//g' | awk '{ s += $1 } END { print s + 0 }')"
  if ((status)); then
    cat "$log" >&2
    ((bad)) || bad=1
  fi
  record "$1" $((${ran:-0} > bad ? ${ran:-0} - bad : 0)) "$bad" 0
  return $status
}

# Types of the page, and the tests beside its sources (src/page/*/*_test.ts).
page_tests() {
  local out="$ROOT/build/page"
  rm -rf "$out" && (cd "$ROOT" && tsc -p src/page &&
    esbuild src/page/*/*_test.ts --bundle --platform=node --log-level=warning --outdir="$out") &&
    node --test "$out" >"$ROOT/build/page_tests.log" || { cat "$ROOT/build/page_tests.log" >&2 && return 1; }
}

# unit_tests PRESET FILTER: every test program of the build, in parallel; counts the cases of each.
unit_tests() {
  local preset="$1" filter="$2" dir="$ROOT/build/$1" status
  local reports="$dir/test-reports"
  local -a launch=()
  rm -rf "$reports" && mkdir -p "$reports" || return 1
  # ThreadSanitizer of g++ 12 cannot map its shadow under the widest address randomisation of new kernels.
  if [[ $preset == tsan ]] && setarch "$(uname -m)" -R true 2>/dev/null; then launch=(setarch "$(uname -m)" -R); fi
  GTEST_OUTPUT="xml:$reports/" GTEST_COLOR=no \
    TSAN_OPTIONS="${TSAN_OPTIONS:-halt_on_error=1 second_deadlock_stack=1}" \
    UBSAN_OPTIONS="${UBSAN_OPTIONS:-print_stacktrace=1}" \
    isolated "${launch[@]}" ctest --test-dir "$dir" -j "$JOBS" --output-on-failure --no-tests=error \
    --output-junit "$reports/ctest.junit" ${filter:+-R "$filter"}
  status=$?
  if ! "$PYTHON" "$ROOT/tools/test_report.py" "$reports" >"$reports/counts"; then
    record "unit-$preset" 0 1 0
    return 1
  fi
  record "unit-$preset" $(<"$reports/counts")
  return $status
}

# system_tests [--part PART]: they close with a line "N passed, M failed[, K skipped]" of their own, which is read here.
system_tests() {
  local log="$ROOT/build/system_tests${2:+_$2}.log" status counts passed failed skipped
  CONCLAVE="$ROOT/build/release/conclave" BUILD="$ROOT/build/release" PYTHON="$PYTHON" \
    "$ROOT/tests/system/run" "$@" </dev/null 2>&1 | tee "$log"
  status=${PIPESTATUS[0]}
  counts="$(sed -nE 's/^([A-Za-z]+: )?([0-9]+) passed, ([0-9]+) failed(, ([0-9]+) skipped)?$/\2 \3 \5/p' "$log" | tail -n 1)"
  read -r passed failed skipped <<<"${counts:-0 0 0}"
  if ((status != 0 && ${failed:-0} == 0)) || [[ -z $counts ]]; then
    say "the system tests exited with $status without counting a failure"
    failed=$((${failed:-0} + 1)) status=1
  fi
  record "system${2:+-$2}" "${passed:-0}" "${failed:-0}" "${skipped:-0}"
  return $status
}

simulations() {
  check "simulation" simulation
  check "kept plans" kept_plans
  check "exploration" exploration
  phase "planted bugs" planted_bugs
  check "planted bugs in scenarios" planted_scenarios
  check "scenarios under other seeds" scenario_seeds
}

# share_of_session NICE: where sessions share the processors evenly (autogroup, sched(7)), this alone counts between them. Each
# system test has a session of its own.
share_of_session() { { echo "$1" >/proc/self/autogroup; } 2>/dev/null; }

# Most system tests wait most of the time, for nothing that must come soon. What they leave of the processors is enough for
# simulations, whose time is virtual; what these print comes when they have ended.
simulations_beside_system_tests() {
  local out="$ROOT/build/simulations" group
  rm -f "$out".*
  set -m  # in a process group of their own, which ends with this shell
  {
    chrt --idle --pid 0 "$BASHPID"
    share_of_session 19
    PHASE_LINES=()
    simulations
    printf '%s\n' "${PHASE_LINES[@]}" >"$out.phases"
  } </dev/null >"$out.log" 2>&1 &
  group=$!
  set +m
  # shellcheck disable=SC2064  # the group of now
  trap "kill -- -$group; share_of_session 0" EXIT
  phase "system tests together" system_tests --part together
  wait "$group"
  trap - EXIT
  share_of_session 0
  cat "$out.log"
  if [[ -s $out.phases ]]; then
    mapfile -t -O "${#PHASE_LINES[@]}" PHASE_LINES <"$out.phases"
  else
    say "the simulations have not come to their end"
    record simulations 0 1 0
  fi
}

coverage_gate() {
  local dir="$ROOT/build/coverage"
  (cd "$ROOT" && gcovr --root . --object-directory build/coverage -j "$JOBS" --filter 'src/' \
    --exclude '.*_test\.cc$' --exclude '.*/testing[^/]*(/.*)?$' --exclude-throw-branches \
    --json "$dir/coverage.json" --html "$dir/coverage.html" build/coverage >"$dir/gcovr.log" 2>&1) ||
    { tail -n 20 "$dir/gcovr.log" >&2 && return 1; }
  "$PYTHON" "$ROOT/tools/coverage_gate.py" --at-least 90 --gate consensus state storage wire -- "$dir/coverage.json"
}

# Prints the table and the closing line, and ends with its verdict.
finish_tests() {
  phase_table
  printf '\n%-20s %7s %7s %7s\n' tests passed failed skipped
  awk '{ printf "%-20s %7d %7d %7d\n", $1, $2, $3, $4; p += $2; f += $3; s += $4 }
       END { printf "\n%d passed, %d failed", p, f; if (s) printf ", %d skipped", s; print ""; exit f > 0 || p == 0 }' "$RESULTS"
}

cmd_test() {
  local unit=yes sim=yes fuzz=yes system=yes traces=yes presets=(release) filter=
  while (($#)); do
    case "$1" in
      --unit) sim=no fuzz=no system=no traces=no ;;
      --sim) unit=no fuzz=no system=no traces=no ;;
      --traces) unit=no sim=no fuzz=no system=no ;;
      --system) unit=no sim=no fuzz=no traces=no ;;
      --fuzz) unit=no sim=no system=no traces=no ;;
      --asan) presets=(asan) sim=no fuzz=no system=no traces=no ;;
      --tsan) presets=(tsan) sim=no fuzz=no system=no traces=no ;;
      --coverage) presets=(coverage) sim=no fuzz=no system=no traces=no ;;
      --filter) filter="${2:?--filter needs a regular expression}" sim=no fuzz=no system=no traces=no && shift ;;
      *) die "test: unknown option '$1' (./dev help)" ;;
    esac
    shift
  done
  [[ $unit$sim$fuzz$system$traces == nonononono ]] &&
    die "test: --unit, --sim, --fuzz, --system and --traces go with no other option"

  local preset="${presets[0]}"
  mkdir -p "$ROOT/build"
  RESULTS="$ROOT/build/results.$preset"
  : >"$RESULTS"
  setup_groups build package test $([[ $fuzz$traces == *yes* ]] && echo fuzz) $([[ -n ${CI:-} && $unit == yes ]] && echo lint) || return 1

  if [[ $unit == yes && -z $filter ]]; then
    check "layer check" check_layers
    check "docs check" check_docs
    check "traceability check" check_traceability
    check "plants check" check_plants
    if command -v clang-format-19 >/dev/null; then
      check "format check" check_format
    else
      say "format check: left out, clang-format-19 is not installed (./dev setup lint)"
    fi
    if command -v mypy >/dev/null && command -v flake8 >/dev/null; then
      check "lint of Python" check_python
    else
      say "lint of Python: left out, mypy or flake8 is not installed (./dev setup lint)"
    fi
    if [[ $sim == no ]]; then
      :  # only what the whole run has time for
    elif command -v clang-tidy-19 >/dev/null; then
      check "lint of new sources" check_tidy --limit "$LINT_UNITS"
    else
      say "lint of new sources: left out, clang-tidy-19 is not installed (./dev setup lint)"
    fi
    check "page" page_tests
    phase "tests of the tools" python_tests tools tools
    phase "tests of the Python client" python_tests client-python clients/python/tests
    phase "tests of the consistency checkers" python_tests consistency-checkers tests/consistency
  fi
  if [[ $unit$sim$system$traces == *yes* ]] && ! build_preset "$preset" $([[ $system == yes ]] && echo all conclave_planted); then
    record build 0 1 0
    finish_tests
    return 1
  fi
  if [[ $unit == yes ]]; then
    [[ $preset == coverage ]] && find "$ROOT/build/coverage" -name '*.gcda' -delete
    phase "unit tests ($preset)" unit_tests "$preset" "$filter"
    [[ $preset == coverage ]] && check "coverage" coverage_gate
    [[ $preset == release && -z $filter ]] && check "packages" check_packages
    [[ $preset == release && -z $filter ]] && check "instructions a request" "$ROOT/tools/bench/instructions"
  fi
  [[ $sim == yes && $system == no ]] && simulations
  if [[ $fuzz$traces == *yes* ]]; then
    if build_preset clang $([[ $fuzz == yes ]] && echo fuzzers) $([[ $traces == yes ]] && echo conclave_simulator); then
      [[ $traces == yes ]] && check "same traces" same_traces
      [[ $fuzz == yes ]] && phase "fuzzers" fuzz_tests
    else
      record build-clang 0 1 0
    fi
  fi
  if [[ $sim == yes && $system == yes ]]; then
    phase "system tests alone" system_tests --part alone
    simulations_beside_system_tests
  elif [[ $system == yes ]]; then
    phase "system tests" system_tests
  fi
  finish_tests
}
