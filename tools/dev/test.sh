# ./dev test: the first two tiers of docs/internals/testing.md, and the options that run one kind of tests.

QUICK_TARGETS=(conclave conclave-sim conclave-etcd chubby_holder quick_tests)
ALL_TARGETS=(all conclave_planted planted_tests)

LEFT_TO_FULL="Left to ./dev test --full: the unit tests of wire formats, security, the server process, clients, commands and
add-ons, most system tests, more seeds, planted bugs, the fuzzers' saved inputs, packages, instruction budgets and lint."
LEFT_TO_LONG="Left to ./dev test --long: clang, sanitizers, fuzzing, all seeds, hunts for rare planted bugs, repeats on other
engines, latency limits, earlier releases and other systems (docs/internals/testing.md)."

# build_tests PRESET [TARGET...]: builds exactly these targets. A failure counts as a failed test.
build_tests() {
  if ! configure "$1" || grep '^-- Not building the tests' "$ROOT/build/$1/configure.log" >&2 ||
    ! phase "build ($1)" build_now "$@"; then
    record build 0 1 0
    return 1
  fi
}

script_tests() {
  can_run page tsc node && has_new_node && check "page" page_tests
  phase "tests of the tools" python_tests tools tools
  can_test_python_client && phase "tests of the Python client" python_tests client-python clients/python/tests
  can_run client-go go protoc && phase "tests of the Go client" counted_tests client-go go_tests
  phase "tests of the consistency checkers" python_tests consistency-checkers tests/consistency
}

test_quick() {
  setup_groups test || return 1
  structure_checks
  build_tests release "${QUICK_TARGETS[@]}" || return 1
  phase "unit tests (quick)" unit_tests release -L quick
  simulations_quick
  system_tests quick || true  # The failure is recorded, and --full continues.
}

test_rest() {
  setup_groups full lint || return 1
  linters
  script_tests
  build_tests release "${ALL_TARGETS[@]}" || return 1
  phase "unit tests (full)" unit_tests release -LE quick
  can_package && check "packages" check_packages
  can_count_instructions && check "instruction budgets" "$ROOT/tools/bench/instructions"
  simulations_full
  system_tests full
}

test_full() {
  setup_groups full lint && test_quick && test_rest
}

test_unit() {
  setup_groups test scripts lint || return 1
  structure_checks
  script_tests
  test_programs release
}

test_sim() {
  setup_groups build && build_tests release conclave conclave_commands conclave_planted planted_tests || return 1
  simulations_quick
  simulations_full
}

# test_system [TIER...]
test_system() {
  local tier
  (($#)) || set -- quick full
  setup_groups full && build_tests release all conclave_planted || return 1
  for tier; do system_tests "$tier"; done
}

test_fuzz() {
  setup_groups build fuzz && can_run fuzzers clang++-22 && build_tests clang fuzzers && phase "fuzzers" fuzz_tests
}

test_traces() {
  setup_groups build fuzz && can_run traces clang++-22 &&
    build_tests release conclave conclave-sim && build_tests clang conclave-sim &&
    check "same traces" same_traces "with g++ and clang" "$ROOT/build/clang/conclave-sim"
}

# test_programs PRESET [FILTER]: builds and runs the unit test programs whose names match.
test_programs() {
  local preset="$1" filter="${2:-}" name group=build
  local -a targets=()
  [[ -z $filter ]] || group="test"
  setup_groups "$group" && configure "$preset" || return 1
  [[ $preset != coverage ]] || setup_groups coverage || return 1
  [[ $preset != tsan || -n $filter ]] || filter="^($(threaded_tests | paste -sd '|'))$"
  for name in $(test_names "$preset" -R "${filter:-.}"); do
    case "$name" in
      fuzz_*) targets+=("$name") ;;
      conclave* | discarded_*) targets+=(all) ;;
      *) targets+=("${name}_test") ;;
    esac
  done
  ((${#targets[@]})) || die "test: no test program matches '$filter' (there are: $(test_names "$preset" | xargs)).
With --debug, each module has its own program. The tests of optional parts need ./dev setup build."
  build_tests "$preset" "${targets[@]}" || return 1
  [[ $preset != coverage ]] || find "$ROOT/build/coverage" -name '*.gcda' -delete
  phase "unit tests ($preset)" unit_tests "$preset" -R "${filter:-.}"
  [[ $preset != coverage ]] || check "coverage" coverage_gate
}

# run_tests NOTE FUNCTION [ARGUMENT...]: runs a function that records results, and prints the summary.
run_tests() {
  start_results "$2"
  "${@:2}" || count_failure
  finish_tests "$1"
}

cmd_test() {
  local preset=release filter=
  case "$*" in
    "") run_tests "$LEFT_TO_FULL"$'\n'"$LEFT_TO_LONG" test_quick ;;
    -h | --help) usage ;;
    --full | --rest) run_tests "$LEFT_TO_LONG" "test_${1#--}" ;;
    --unit | --sim | --system | --fuzz | --traces) run_tests "" "test_${1#--}" ;;
    --long | "--long "*) cmd_test_long "${@:2}" ;;
    *)
      while (($#)); do
        case "$1" in
          --unit) ;;
          --asan | --tsan | --coverage | --debug)
            [[ $preset == release ]] || die "test: --$preset and $1 are separate builds; run one after the other"
            preset="${1#--}"
            ;;
          --filter)
            [[ -z $filter ]] || die "test: --filter can be given only once; join the expressions with |"
            filter="${2:-}" && [[ -n $filter ]] && shift || die "test: --filter needs a regular expression"
            ;;
          --full | --rest | --long | --sim | --system | --fuzz | --traces) die "test: $1 goes with no other option" ;;
          *) die "test: unknown option '$1' (./dev help)" ;;
        esac
        shift
      done
      run_tests "" test_programs "$preset" "$filter"
      ;;
  esac
}
