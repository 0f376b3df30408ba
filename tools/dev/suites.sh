# Runs one kind of tests and records its results. test.sh combines the kinds into tiers.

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
  [[ $(uname -m) == x86_64 && $compilers == *"GCC: ("*") 16."* && $compilers != *clang* ]] ||
    skip instructions "their budgets are those of GCC 16 on x86-64"
}

# isolated COMMAND...: without the settings of this shell and machine that would change the result of a test.
isolated() { "$PYTHON" "$ROOT/tests/harness/isolation.py" "$@"; }

# python_tests NAME FOLDER: runs the unit tests below a folder, without pytest's settings for the system tests.
python_tests() {
  local report="$ROOT/build/$1_tests.xml" status
  rm -f "$report"
  (cd "$ROOT/$2" && isolated "$PYTHON" -m pytest -q -c /dev/null --rootdir . --noconftest -p no:cacheprovider \
    -o 'python_files=*_test.py' --junitxml "$report")
  status=$?
  record_report "$1" "$report" && return $status
}

go_tests() {
  isolated "$ROOT/tools/go" "$ROOT/clients/go" go test -race -count=1 -vet=off -v . |
    awk '!/^=== RUN/; /^--- PASS/ { passed++ } /^--- FAIL/ { failed++ } END { printf "%d passed, %d failed\n", passed, failed }'
  return "${PIPESTATUS[0]}"
}

has_new_node() {
  local version
  version="$(node -p process.versions.node)"
  ((${version%%.*} >= 26)) || skip page "Node.js 26 is needed, but this is $version"
}

# Types of the page, and the tests beside its sources (*_test.ts).
page_tests() {
  local out="$ROOT/build/page"
  rm -rf "$out" && (cd "$ROOT" && tsc -p src/page && shopt -s globstar &&
    esbuild src/page/**/*_test.ts --bundle --platform=node --log-level=warning --outdir="$out") &&
    node --test "$out/**/*_test.js" >"$ROOT/build/page_tests.log" || { cat "$ROOT/build/page_tests.log" >&2 && return 1; }
}

# test_names PRESET [OPTIONS of ctest]
test_names() {
  ninja -C "$ROOT/build/$1" build.ninja >&2 &&
    ctest --test-dir "$ROOT/build/$1" -N "${@:2}" 2>/dev/null | sed -nE 's/^ *Test +#[0-9]+: //p'
}

# The test programs of the modules that may have threads (tools/check_layers.py), without those that only simulate.
threaded_tests() {
  test_names tsan | grep -E '^(os|client|server|programs|admin|services|sim_lab|measure)' | grep -v '_core$'
}

# ThreadSanitizer cannot map its shadow under the widest address randomisation of new kernels.
tsan_launcher() {
  if setarch "$(uname -m)" -R true 2>/dev/null; then echo "setarch $(uname -m) -R"; fi
}

# unit_tests PRESET [OPTIONS of ctest]: runs the test programs of the build in parallel, and counts the cases of each.
unit_tests() {
  local preset="$1" dir="$ROOT/build/$1" status
  local reports="$dir/test-reports"
  local -a launch=()
  rm -rf "$reports" && mkdir -p "$reports" || return 1
  [[ $preset == tsan ]] && read -ra launch <<<"$(tsan_launcher)"
  GTEST_OUTPUT="xml:$reports/" GTEST_COLOR=no \
    TSAN_OPTIONS="${TSAN_OPTIONS:-halt_on_error=1 second_deadlock_stack=1 suppressions=\"$ROOT/tools/dev/tsan.supp\"}" \
    UBSAN_OPTIONS="${UBSAN_OPTIONS:-print_stacktrace=1}" \
    isolated "${launch[@]}" ctest --test-dir "$dir" -j "$JOBS" --output-on-failure --no-tests=error \
    --output-junit "$reports/ctest.junit" "${@:2}"
  status=$?
  record_report "unit-$preset" "$reports" && return $status
}

# system_tests TIER: runs one tier of tests/system/schedule.py. Most programs mostly wait, so two run on each core.
system_tests() {
  local workers=$((JOBS < 4 ? 2 * JOBS : 8))
  [[ $1 == latency ]] && workers=0
  PYTEST_ADDOPTS='' phase "system tests ($1)" counted_tests "system-$1" \
    "$PYTHON" -m pytest --tier="$1" -n "$workers" -v -rfE --durations=10
}

coverage_gate() {
  local dir="$ROOT/build/coverage"
  (cd "$ROOT" && gcovr --root . --object-directory build/coverage -j "$JOBS" --filter 'src/' \
    --exclude '.*_test\.cc$' --exclude '.*/testing[^/]*(/.*)?$' --exclude-throw-branches \
    --json "$dir/coverage.json" --html "$dir/coverage.html" build/coverage >"$dir/gcovr.log" 2>&1) ||
    { tail -n 20 "$dir/gcovr.log" >&2 && return 1; }
  "$PYTHON" "$ROOT/tools/coverage_gate.py" --at-least 90 --gate consensus state storage wire -- "$dir/coverage.json"
}
