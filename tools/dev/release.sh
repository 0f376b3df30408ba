# ./dev release: the archive that runs on any Linux with glibc, in build/dist (docs/internals/design/building.md).

# Profile-guided optimization: an instrumented server runs under load, and its profile is used for the second build. The
# profile is kept until a source changes.
build_optimized() {
  local profile="$ROOT/build/profile"
  local -a trained=(conclave conclave-etcd conclave_bench conclave_keys_load)
  phase "build (training)" build_now training "${trained[@]}" || return 1
  if [[ ! -e $profile/complete ||
    -n "$(find "$ROOT/build/training" -name '*.o' -not -name commit.cc.o -newer "$profile/complete" -print -quit)" ]]; then
    # The programs ran when they were built, to write their man pages. Ninja does not know that objects depend on the profile.
    rm -rf "$profile" "$ROOT/build/archive"
    phase "training run" "$PYTHON" -B "$ROOT/tools/release/train.py" "$ROOT/build/training" || return 1
    touch "$profile/complete"
  fi
  build_preset archive conclave conclave-gateway
}

make_release() {
  rm -rf "$ROOT/build/dist"
  build_optimized && phase "archive" "$PYTHON" -B "$ROOT/tools/release/bundle.py" "$ROOT/build/archive" "$ROOT/build/dist"
}

test_release() {
  local release
  local -a roots=("$ROOTS/systemd11")
  make_root systemd11 "${DEBIAN_SUITES[11]}" --variant=essential --include=systemd,systemd-sysv,dbus || return 1
  for release in 11 12 13; do
    make_root "minimal$release" "${DEBIAN_SUITES[$release]}" --variant=essential --include=libnss-myhostname || return 1
    roots+=("$ROOTS/minimal$release")
  done
  as_root "$PYTHON" -B -u "$ROOT/tests/release/archive_test.py" "$ROOT"/build/dist/*.tar.gz "${roots[@]}"
}

cmd_release() {
  [[ $# -eq 0 || $* == --test ]] || die "release: unknown option '$1' (./dev help)"
  command -v dpkg-query >/dev/null || die "release: this needs Debian, whose package database has the libraries' licences"
  (($# == 0)) || setup_groups release-test || return 1
  setup_groups build release && make_release || return 1
  (($# == 0)) || phase "test of the archive" test_release
}
