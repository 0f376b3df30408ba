# ./dev test: checks, unit tests, simulation, fuzzers, system tests: one table and one closing line.

RESULTS=  # file of "NAME PASSED FAILED SKIPPED" lines, one per kind of test

start_results() {
  RESULTS="$ROOT/build/results.$1"
  mkdir -p "$ROOT/build" && : >"$RESULTS" && : >"$RESULTS.skipped"
}

record() { printf '%s %d %d %d\n' "$@" >>"$RESULTS"; }

# skip NAME REASON: CI has everything that the tests need, so there this is a failure. Always returns 1.
skip() {
  printf 'skipped %s: %s\n' "$1" "$2" | tee -a "$RESULTS.skipped"
  if [[ -n ${CONCLAVE_NO_SKIPS:-} ]]; then record "${1// /-}" 0 1 0; else record "${1// /-}" 0 0 1; fi
  return 1
}

# can_run NAME PROGRAM...: true if the programs are installed; otherwise NAME is skipped.
can_run() {
  local program
  for program in "${@:2}"; do
    command -v "$program" >/dev/null || skip "$1" "$program is not installed" || return 1
  done
}

# The packages contain every optional part.
can_package() {
  can_run packages dh || return 1
  (($(wc -l <"$ROOT/build/release/optional_parts") == 4)) || skip packages "the build is without an optional part"
}

can_test_python_client() {
  can_run client-python protoc grpc_python_plugin || return 1
  "$PYTHON" -c 'import grpc, google.protobuf' 2>/dev/null || skip client-python "grpcio or protobuf for Python is not installed"
}

# Another compiler or allocator executes other instructions.
can_count_instructions() {
  can_run instructions valgrind || return 1
  local compilers
  compilers="$(readelf -p .comment "$ROOT/build/release/conclave_hot_path")"
  [[ $(uname -m) == x86_64 && $compilers == *"GCC: (Debian 12."* && $compilers != *clang* ]] ||
    skip instructions "their budgets are those of Debian 12's g++ on x86-64"
}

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

# The test programs of the modules that may have threads (tools/check_layers.py), without those that only simulate.
threaded_tests() {
  configure tsan >&2 && ctest --test-dir "$ROOT/build/tsan" -N 2>/dev/null | sed -nE 's/^ *Test +#[0-9]+: //p' |
    grep -E '^(os|client|server|process|admin|services|sim_lab|measure)' | grep -vE '_core$|^measure_(engines|gossip)$'
}

# ThreadSanitizer of g++ 12 cannot map its shadow under the widest address randomisation of new kernels.
tsan_launcher() {
  if setarch "$(uname -m)" -R true 2>/dev/null; then echo "setarch $(uname -m) -R"; fi
}

# unit_tests PRESET FILTER: every test program of the build, in parallel; counts the cases of each.
unit_tests() {
  local preset="$1" filter="$2" dir="$ROOT/build/$1" status
  local reports="$dir/test-reports"
  local -a launch=()
  rm -rf "$reports" && mkdir -p "$reports" || return 1
  [[ $preset == tsan ]] && read -ra launch <<<"$(tsan_launcher)"
  GTEST_OUTPUT="xml:$reports/" GTEST_COLOR=no \
    TSAN_OPTIONS="${TSAN_OPTIONS:-halt_on_error=1 second_deadlock_stack=1 suppressions=\"$ROOT/tools/dev/tsan.supp\"}" \
    UBSAN_OPTIONS="${UBSAN_OPTIONS:-print_stacktrace=1}" \
    isolated "${launch[@]}" ctest --test-dir "$dir" -j "$JOBS" --output-on-failure --no-tests=error \
    --output-junit "$reports/ctest.junit" ${filter:+-R "$filter"}
  status=$?
  if ! "$PYTHON" "$ROOT/tools/test_report.py" "$reports" >"$reports/counts"; then
    record "unit-$preset" 0 1 0
    return 1
  fi
  record "unit-$preset" $(head -n 1 "$reports/counts")
  tail -n +2 "$reports/counts" >>"$RESULTS.skipped"
  return $status
}

# system_tests alone|together: runs that part of the system tests (tests/system/README.md).
system_tests() {
  local workers=0
  [[ $1 == together ]] && workers=2
  PYTEST_ADDOPTS= counted_tests "system-$1" "$PYTHON" -m pytest --part="$1" -n "$workers" -v -rPfE --durations=10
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
  phase "system tests together" system_tests together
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

# Prints the end of pytest's failure report again, because CI services keep only the end of a long log.
repeat_system_failures() {
  local name
  for name in $(awk '/^system-/ && $3 { print $1 }' "$RESULTS"); do
    echo
    sed -n '/^=* FAILURES =*$/,/^=* \(PASSES\|slowest.*\) =*$/p' "$ROOT/build/${name}_tests.log" | tail -n 40 | cut -c 1-200
  done
}

# Prints the table and the closing line, and ends with its verdict.
finish_tests() {
  if [[ ${PHASE_LINES[*]} == *FAILED* ]] && awk '$3 { exit 1 }' "$RESULTS"; then record uncounted-failure 0 1 0; fi
  phase_table
  [[ ! -s $RESULTS.skipped ]] || { echo && cat "$RESULTS.skipped"; }
  printf '\n%-20s %7s %7s %7s\n' tests passed failed skipped
  awk '{ printf "%-20s %7d %7d %7d\n", $1, $2, $3, $4 }' "$RESULTS"
  repeat_system_failures
  awk '{ p += $2; f += $3; s += $4 }
       END { printf "\n%d passed, %d failed", p, f; if (s) printf ", %d skipped", s; print ""; exit f > 0 || p == 0 }' "$RESULTS"
}

cmd_test() {
  if [[ ${1:-} == --long ]]; then
    cmd_test_long "${@:2}"
    return
  fi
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
  start_results "$preset"
  setup_groups build package test docs $([[ $fuzz$traces == *yes* ]] && echo fuzz) $([[ $unit == yes ]] && echo lint) || return 1

  if [[ $unit == yes && -z $filter ]]; then
    check "layer check" check_layers
    check "docs check" check_docs
    check "traceability check" check_traceability
    check "plants check" check_plants
    can_run "format check" clang-format-19 && check "format check" check_format
    can_run "lint of Python" mypy flake8 && check "lint of Python" check_python
    if [[ $sim == yes ]]; then  # only the whole run has time for it
      can_run "lint of new sources" clang-tidy-19 && check "lint of new sources" check_tidy --limit "$LINT_UNITS"
    fi
    can_run page tsc node && check "page" page_tests
    phase "tests of the tools" python_tests tools tools
    can_test_python_client && phase "tests of the Python client" python_tests client-python clients/python/tests
    phase "tests of the consistency checkers" python_tests consistency-checkers tests/consistency
  fi
  local -a targets=()
  [[ $system == yes ]] && targets=(all conclave_planted)
  if [[ $preset == tsan && -z $filter ]]; then
    mapfile -t targets < <(threaded_tests)
    filter="^($(IFS='|' && echo "${targets[*]}"))$"
    targets=("${targets[@]/%/_test}")
  fi
  if [[ $unit$sim$system$traces == *yes* ]] && ! build_preset "$preset" "${targets[@]}"; then
    record build 0 1 0
    finish_tests
    return 1
  fi
  if [[ $unit$system == *yes* ]] && grep '^-- Not building the tests' "$ROOT/build/$preset/configure.log" >&2; then
    die "test: this build has no test programs (docs/start/building.md)"
  fi
  if [[ $unit == yes ]]; then
    [[ $preset == coverage ]] && find "$ROOT/build/coverage" -name '*.gcda' -delete
    phase "unit tests ($preset)" unit_tests "$preset" "$filter"
    [[ $preset == coverage ]] && check "coverage" coverage_gate
    [[ $preset == release && -z $filter ]] && can_package && check "packages" check_packages
    [[ $preset == release && -z $filter ]] && can_count_instructions &&
      check "instructions a request" "$ROOT/tools/bench/instructions"
  fi
  [[ $sim == yes && $system == no ]] && simulations
  if [[ $fuzz$traces == *yes* ]] && can_run "fuzzers and traces" clang++-19; then
    if build_preset clang $([[ $fuzz == yes ]] && echo fuzzers) $([[ $traces == yes ]] && echo conclave-sim); then
      [[ $traces == yes ]] && check "same traces" same_traces "with g++ and clang" "$ROOT/build/clang/conclave-sim"
      [[ $fuzz == yes ]] && phase "fuzzers" fuzz_tests
    else
      record build-clang 0 1 0
    fi
  fi
  if [[ $sim == yes && $system == yes ]]; then
    phase "system tests alone" system_tests alone
    simulations_beside_system_tests
  elif [[ $system == yes ]]; then
    phase "system tests alone" system_tests alone
    phase "system tests together" system_tests together
  fi
  finish_tests
}
