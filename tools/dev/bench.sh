# ./dev bench: what tools/bench/run needs, then it.

cmd_bench() {
  if [[ ${1:-} == micro ]]; then
    setup_groups bench && build_preset release conclave_micro || return 1
    exec "$ROOT/build/release/conclave_micro" "${@:2}"
  fi
  if [[ ${1:-} == groups ]]; then
    setup_groups bench && build_preset release conclave conclave_group_load conclave_corosync_load || return 1
    exec "$PYTHON" "$ROOT/tools/bench/groups.py" "${@:2}"
  fi
  if [[ ${1:-} == mirrors ]]; then
    setup_groups bench && build_preset release conclave || return 1
    exec "$PYTHON" "$ROOT/tools/bench/mirrors.py" "${@:2}"
  fi
  if [[ ${1:-} == cells || ${1:-} == threads || ${1:-} == witness ]]; then
    setup_groups build && build_preset release conclave || return 1
    exec "$PYTHON" "$ROOT/tools/bench/$1.py" "${@:2}"
  fi
  if [[ ${1:-} == tenants || ${1:-} == locks || ${1:-} == clients ]]; then
    setup_groups bench && build_preset release conclave || return 1
    exec "$PYTHON" "$ROOT/tools/bench/$1.py" "${@:2}"
  fi
  if [[ ${1:-} == swarm ]]; then
    setup_groups bench && build_preset release conclave || return 1
    exec "$PYTHON" "$ROOT/tools/bench/swarm.py" "${@:2}"
  fi
  if [[ ${1:-} == proxies ]]; then
    setup_groups build && build_preset release conclave conclave-proxy conclave_lock_sessions || return 1
    exec "$PYTHON" "$ROOT/tools/bench/proxies.py" "${@:2}"
  fi
  if [[ ${1:-} == etcd ]]; then
    setup_groups bench && build_preset release conclave conclave_keys_load chubby_measure || return 1
    exec "$PYTHON" "$ROOT/tools/bench/etcd.py" "${@:2}"
  fi
  if [[ ${1:-} == kubernetes ]]; then
    setup_groups bench && build_preset release conclave conclave_keys_load || return 1
    exec "$PYTHON" "$ROOT/tools/bench/kubernetes.py" "${@:2}"
  fi
  if [[ ${1:-} == capacity ]]; then
    setup_groups bench && build_preset release conclave conclave_keys_load || return 1
    exec "$PYTHON" -B "$ROOT/tools/bench/capacity.py" "${@:2}"
  fi
  if [[ ${1:-} == stalls ]]; then
    setup_groups bench && build_preset release conclave conclave-etcd conclave_lock_sessions || return 1
    exec "$PYTHON" "$ROOT/tools/bench/stalls/main.py" "${@:2}"
  fi
  if [[ ${1:-} == builds ]]; then
    local -a builds=("$ROOT/build/release/conclave")
    setup_groups build && build_preset release conclave conclave_keys_load || return 1
    if [[ " $* " != *" --baseline"[=\ ]* && " $* " != *" --help "* ]]; then
      build_optimized || return 1
      builds=("$ROOT/build/archive/conclave" --baseline "${builds[0]}")
    fi
    exec "$PYTHON" -B "$ROOT/tools/bench/builds/main.py" "${builds[@]}" "${@:2}"
  fi
  if [[ ${1:-} == failures ]]; then
    setup_groups applications && build_preset release conclave &&
      as_root "$PYTHON" -B "$ROOT/tests/applications/partial_failures.py" "${@:2}"
    return
  fi
  if [[ ${1:-} == links || ${1:-} == discovery || ${1:-} == resolvers ]]; then
    setup_groups bench && build_preset release conclave && as_root "$PYTHON" -B "$ROOT/tools/bench/$1.py" "${@:2}"
    return
  fi
  if [[ ${1:-} == images ]]; then
    setup_groups containers && build_image && as_root "$PYTHON" -B "$ROOT/tools/bench/images.py" "${@:2}"
    return
  fi
  local -a targets=(conclave)
  case " $* " in
    *" --help "* | *" -h "*) exec "$PYTHON" "$ROOT/tools/bench/run" "$@" ;;
    *" compare "* | *etcd* | *keys* | *" --systems all "* | *" --systems=all "*) targets+=(conclave_keys_load) ;;
  esac
  setup_groups bench && build_preset release "${targets[@]}" || return 1
  CONCLAVE="$ROOT/build/release/conclave" exec "$PYTHON" "$ROOT/tools/bench/run" "$@"
}
