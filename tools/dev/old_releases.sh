# ./dev test --long releases: the tests that run the programs of earlier releases (tests/system/releases/README.md).

# configure_old_release COMMIT TREE: checks the commit out there. An interrupted build continues in the same tree.
# The releases up to 0.3.0 were written for the compiler of Debian 12.
configure_old_release() {
  git -C "$ROOT" cat-file -e "$1^{commit}" 2>/dev/null ||
    die "release $1 is not in this clone's history: run git fetch --unshallow, or set CONCLAVE_OLD_RELEASES"
  [[ -d $2/.git ]] || git clone --quiet --shared --no-checkout "$ROOT" "$2" || return 1
  git -C "$2" checkout --quiet --force --detach "$1" && CXX=g++-12 cmake -S "$2" --preset release
}

# build_old_release COMMIT FOLDER PROGRAM...: a program appears in the folder only when it is complete.
build_old_release() {
  local program tree="$ROOT/build/old_releases/$1"
  setup_groups package && configure_old_release "$1" "$tree" && ninja -C "$tree/build/release" -j "$JOBS" "${@:3}" &&
    mkdir -p "$2" || return 1
  for program in "${@:3}"; do
    strip -o "$2/partial.$$" "$tree/build/release/$program" && mv "$2/partial.$$" "$2/$program" || return 1
  done
  rm -rf "$tree"
}

# tests/system/txn_failover_test.py runs the recovery process and a C++ program of 0.3.0.
provide_old_transactions() {
  local commit=c6ea0ef4
  local folder="$CONCLAVE_TEST_CACHE/releases/$CODENAME/$commit"
  [[ -f $folder/txn_transfers ]] ||
    phase "build of the transaction programs of $commit" build_old_release "$commit" "$folder" conclave-txn txn_transfers
}

# tests/harness/released.py looks for the programs in the same folder.
provide_old_releases() {
  local data commit folder="$CONCLAVE_TEST_CACHE/releases/$CODENAME"
  if [[ -n ${CONCLAVE_OLD_RELEASES:-} ]]; then
    folder="$(cd "$CALLED_IN" && realpath -m "$CONCLAVE_OLD_RELEASES")"
    export CONCLAVE_OLD_RELEASES="$folder"
  fi
  for data in "$ROOT"/tests/system/releases/*/; do
    commit="$(basename "$data")"
    [[ -f $folder/$commit/conclave || -f $folder/$commit/conclave.xz ]] && continue
    [[ -z ${CONCLAVE_OLD_RELEASES:-} ]] || die "CONCLAVE_OLD_RELEASES: there is no conclave or conclave.xz in $folder/$commit"
    phase "build of $commit" build_old_release "$commit" "$folder/$commit" conclave || return 1
  done
}

test_old_releases() {
  setup_groups full && provide_old_releases && provide_old_transactions &&
    build_tests release conclave conclave-proxy conclave-txn txn_transfers && system_tests releases
}

long_releases() { run_tests "" test_old_releases; }
