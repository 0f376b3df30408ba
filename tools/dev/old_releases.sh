# ./dev test --long releases: the tests that run the programs of earlier releases (tests/system/releases/README.md).

# configure_old_release COMMIT TREE: checks the commit out there. An interrupted build continues in the same tree.
# The releases up to 0.3.0 were written for the compiler of Debian 12.
configure_old_release() {
  git -C "$ROOT" cat-file -e "$1^{commit}" 2>/dev/null ||
    die "release $1 is not in this clone's history: run git fetch --unshallow, or set CONCLAVE_OLD_RELEASES"
  [[ -d $2/.git ]] || git clone --quiet --shared --no-checkout "$ROOT" "$2" || return 1
  git -C "$2" checkout --quiet --force --detach "$1" && CXX=g++-12 cmake -S "$2" --preset release
}

# build_old_release COMMIT FOLDER: the program appears in the folder only when it is complete.
build_old_release() {
  local tree="$ROOT/build/old_releases/$1"
  setup_groups package && configure_old_release "$1" "$tree" && ninja -C "$tree/build/release" -j "$JOBS" conclave &&
    mkdir -p "$2" && strip -o "$2/partial.$$" "$tree/build/release/conclave" && mv "$2/partial.$$" "$2/conclave" &&
    rm -rf "$tree"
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
    phase "build of $commit" build_old_release "$commit" "$folder/$commit" || return 1
  done
}

test_old_releases() {
  setup_groups test && provide_old_releases && build_tests release conclave conclave-proxy && system_tests releases
}

long_releases() { run_tests "" test_old_releases; }
