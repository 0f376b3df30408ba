# ./dev test --long: the checks that CI has no time for (docs/internals/testing.md). Each part is the function long_PART.

LONG_PARTS=(simulation plants engines latency slow traces fuzz analyzer releases asan tsan threads races packages
  release image kubernetes applications debian13 arm64 peers consistency memory budgets backups lab files)
RACE_TESTS=({threads,tls,secure_clients,lock_tls,peer_tls,sasl,client,clients/clients,words,manners,etcdctl,proxy}_test.py
  failover)

long_simulation() { setup_groups server && build_preset release conclave && run_tests "" simulations_long; }
long_plants() { setup_groups build && build_preset release conclave_planted planted_tests && run_tests "" planted_bugs_long; }
long_engines() { run_tests "" test_system engines; }
long_latency() { run_tests "" test_system latency; }
long_slow() { setup_groups full && provide_old_releases && build_preset release all && run_tests "" slow_cases; }
long_traces() { cmd_test --traces; }
long_fuzz() { cmd_test --fuzz; }
# Clang's analyzer follows paths through the members of a group only if the path of the group has this word in it.
long_analyzer() { setup_groups build lint && check_tidy UnifiedSource --analyzer; }
long_asan() { cmd_test --asan; }
long_tsan() { cmd_test --tsan; }
long_threads() { CONCLAVE_NETWORK_THREADS=4 run_tests "" test_system quick full engines; }
long_packages() { cmd_package --test; }
long_release() { cmd_release --test; }
long_image() { cmd_image --test; }
long_consistency() { provide_old_releases && cmd_consistency; }

slow_cases() {
  local name
  for name in keys_life etcd_import flow; do
    counted_phase "$name" "$PYTHON" -B -u "$ROOT/tests/system/${name}_test.py" --long
  done
  counted_phase ensemble "$PYTHON" -B -u "$ROOT/tests/system/ensemble_test.py"
}

# System tests with four network threads under ThreadSanitizer. A server that is killed has no exit code to show a race,
# so the reports go to files. The servers are so slow that they would change their master with the default timeouts.
long_races() {
  local reports="$ROOT/build/tsan/races" status
  setup_groups full && build_preset release all && build_preset tsan conclave chubby_holder || return 1
  rm -rf "$reports" && mkdir "$reports" && cd "$ROOT" || return 1
  CONCLAVE="$ROOT/build/tsan/conclave" BUILD="$ROOT/build/release" CONCLAVE_NETWORK_THREADS=4 \
    CONCLAVE_ELECTION_TIMEOUT_MS=1000 \
    TSAN_OPTIONS="log_path=\"$reports/report\" log_exe_name=1 suppressions=\"$ROOT/tools/dev/tsan.supp\"" \
    $(tsan_launcher) "$PYTHON" -m pytest -q --tier={quick,full,engines} -n 2 "${RACE_TESTS[@]/#/tests/system/}"
  status=$?
  # The gateway runs on threads of libgrpc, whose synchronization ThreadSanitizer cannot see.
  rm -f "$reports"/report.conclave-gateway.*
  if grep -rh '' "$reports"; then echo "ThreadSanitizer wrote reports to $reports" && return 1; fi
  return $status
}

long_kubernetes() {
  setup_groups full image containers && need_programs kubectl kubelet coredns && build_preset release conclave &&
    "$PYTHON" -B -u "$ROOT/tests/system/coredns_test.py" &&
    as_root env PATH="$PATH" "$PYTHON" -B -u "$ROOT/tests/containers/store_test.py" &&
    as_root env PATH="$PATH" "$PYTHON" -B -u "$ROOT/tests/containers/kubeadm_test.py"
}

long_applications() {
  setup_groups applications && provide_old_releases && build_preset release conclave &&
    as_root env PATH="$PATH" CONCLAVE_OLD_RELEASES="${CONCLAVE_OLD_RELEASES:-}" \
      "$PYTHON" -B -u "$ROOT/tests/applications/run"
}

long_peers() {
  setup_groups full && build_preset release conclave && "$PYTHON" -u "$ROOT/tests/system/zookeeper_39.py" &&
    "$PYTHON" -B -u "$ROOT/tests/applications/consul_compare.py" --seed 20260101
}

long_memory() {
  setup_groups full && build_preset release conclave &&
    as_root "$PYTHON" -B -u "$ROOT/tests/system/memory_limit_test.py"
}

long_budgets() {
  setup_groups full && build_preset release conclave && "$PYTHON" -B -u "$ROOT/tools/bench/stalls/budgets.py"
}

long_backups() {
  setup_groups full && build_preset release conclave &&
    "$PYTHON" -B -u "$ROOT/tests/system/scheduled_backup_test.py" --only under_faults --seconds 600 --points 20 &&
    "$PYTHON" -B -u "$ROOT/tests/system/backup_at_limit_test.py"
}

long_files() {
  setup_groups file-systems && build_preset release conclave replica_test &&
    CONCLAVE_ALL_FILE_ERRORS=1 "$ROOT/build/release/src/replica_test" --gtest_filter='*FileErrors*' &&
    as_root "$PYTHON" -B -u "$ROOT/tests/system/file_systems_test.py"
}

long_lab() {
  setup_groups full && build_preset release conclave conclave-lab &&
    "$PYTHON" -B -u "$ROOT/tests/page/faults_test.py" --long
}

# `./dev run` and `./dev test --full`, in a Debian 13 that has nothing but apt and the toolchain.
long_debian13() {
  setup_groups roots && make_root debian13 "${DEBIAN_SUITES[13]}" --variant=apt --include=mount &&
    as_root env PATH="$PATH" "$ROOT/tools/install_toolchain" "$ROOTS/debian13" &&
    in_root debian13 tests/release/first_cell.sh && in_root debian13 ./dev test --full
}

long_arm64() {
  start_results arm64
  setup_groups build test arm64 && build_preset release conclave && build_preset arm64 || return 1
  phase "unit tests (arm64)" unit_tests arm64
  check "same traces on arm64" same_traces "on x86-64 and arm64" \
    qemu-aarch64 -cpu neoverse-n1 -L "$ROOTS/arm64" "$ROOT/build/arm64/conclave-sim"
  phase "cells on arm64" counted_tests cells-arm64 "$PYTHON" -u "$ROOT/tests/release/arm64_test.py"
  finish_tests
}

# Runs each part in a shell of its own, and ends with the last line that each has printed.
cmd_test_long() {
  local part log closing failed=0
  local -a parts=("$@") lines=()
  ((${#parts[@]})) || parts=("${LONG_PARTS[@]}")
  for part in "${parts[@]}"; do
    [[ " ${LONG_PARTS[*]} " == *" $part "* ]] || die "test --long: unknown part '$part' (there are: ${LONG_PARTS[*]})"
  done
  mkdir -p "$ROOT/build/long"
  for part in "${parts[@]}"; do
    local begin=$SECONDS verdict=ok
    log="$ROOT/build/long/$part.log"
    if ! ("long_$part") 2>&1 | tee "$log"; then verdict=FAILED failed=$((failed + 1)); fi
    closing="$(grep -v '^==> ' "$log" | grep . | tail -n 1)"
    lines+=("$(printf '%-12s %-6s %5d s  %s' "$part" "$verdict" $((SECONDS - begin)) "$closing")")
  done
  printf '\n' && printf '%s\n' "${lines[@]}"
  printf '\n%d passed, %d failed\n' $((${#parts[@]} - failed)) "$failed"
  ((failed == 0))
}
