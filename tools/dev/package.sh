# ./dev package: Debian packages of what is built, in build/package. packaging/debian says what is in them.

PACKAGED=(conclave_installed)  # targets

# VERSION+DATE.COMMIT, so that packages of later commits are upgrades. What is not committed counts as of now.
package_version() {
  local version commit seconds
  version="$(sed -nE 's/^project\(conclave VERSION ([0-9.]+).*/\1/p' "$ROOT/CMakeLists.txt")"
  if [[ -e $ROOT/.git ]]; then
    commit="$(git -C "$ROOT" describe --always --dirty=.dirty --abbrev=12 --exclude='*')"
    seconds="$(git -C "$ROOT" log -1 --format=%ct)"
  else
    { read -r commit && read -r seconds; } <"$ROOT/cmake/commit.txt"  # filled in by `git archive`
    commit="${commit:0:12}"
  fi
  [[ $commit == *.dirty || ! $seconds =~ ^[0-9]+$ ]] && seconds="$(date +%s)"
  [[ $commit =~ ^[0-9a-f] ]] && commit=".$commit" || commit=
  echo "$version+$(date -u -d "@$seconds" +%Y%m%d.%H%M%S)$commit"
}

# make_packages FOLDER: below build/. What there was is removed; packages appear there when all are whole.
make_packages() {
  local dir="$1" tree="$1/work/tree" maintainer package
  maintainer="$(git -C "$ROOT" config user.name) <$(git -C "$ROOT" config user.email)>"
  [[ $maintainer == *[!\ ]*" <"*@*">" ]] || maintainer="$(id -un) <$(id -un)@$(hostname)>"
  rm -rf "$dir" && mkdir -p "$tree" && cp -r "$ROOT/packaging/debian" "$tree" || return 1
  sed "s/@MAINTAINER@/${maintainer//[&\/\\]/\\&}/" "$ROOT/packaging/debian/control.in" >"$tree/debian/control"
  printf 'conclave (%s) unstable; urgency=medium\n\n  * Packaged by ./dev package.\n\n -- %s  %s\n' \
    "$(package_version)" "$maintainer" "$(date -R)" >"$tree/debian/changelog"
  if ! (cd "$tree" && SOURCE="$ROOT" BUILD="$ROOT/build/release" dh binary) >"$dir/log" 2>&1; then
    tail -n 25 "$dir/log" >&2
    say "no packages were made (all output: ${dir#"$ROOT"/}/log)"
    return 1
  fi
  mv "$dir"/work/*.deb "$dir" && rm -rf "$dir/work" || return 1
  for package in "$dir"/*.deb; do
    printf '%7d KiB  %s\n' $(($(stat -c %s "$package") / 1024)) "${package#"$ROOT"/}"
  done
}

# For `./dev test --full`, without the time that it takes to compress them: they can be made, the configuration is good, a server
# needs no databases, and systemd understands the units.
check_packages() {
  local dir="$ROOT/build/package_check" root
  root="$dir/root"
  DPKG_DEB_COMPRESSOR_TYPE=none make_packages "$dir" && dpkg-deb -x "$dir"/conclave_*.deb "$root" || return 1
  [[ $(patchelf --print-rpath "$root/usr/bin/conclave") == /usr/lib/conclave && -s $root/usr/lib/conclave/libstdc++.so.6 ]] ||
    { say "the package conclave does not use its own libstdc++" && return 1; }
  "$root/usr/bin/conclave" server --config "$root/etc/conclave/conclave.toml" --check || return 1
  if dpkg-deb -f "$dir"/conclave_*.deb Depends | grep -E 'libpq|libmariadb'; then
    say "servers need no client libraries of databases: what does belongs in the package conclave-txn"
    return 1
  fi
  if dpkg-deb -f "$dir"/conclave_*.deb Depends | grep libtorrent; then
    say "servers need no libtorrent: what does belongs in the package conclave-swarm"
    return 1
  fi
  dpkg-deb -x "$dir"/conclave-swarm_*.deb "$root" && "$root/usr/bin/conclave" swarm --version || return 1
  CONCLAVE_NO_SKIPS='' can_run "systemd units" systemd-analyze || return 0  # Setup never installs an init system.
  dpkg-deb -x "$dir"/conclave-txn_*.deb "$root" || return 1
  verify_units "$root" conclave{,@a,-agent,-dns,-etcd-grpc,-gateway,-txn}.service
}

# verify_units ROOT UNIT...: ROOT lacks the system's own units, so systemd-analyze always fails. Only its complaints about
# a line of a file count.
verify_units() {
  ! grep -E '^[^ ]+:[0-9]+: ' <(systemd-analyze verify --root="$1" "${@:2}" 2>&1)
}

# The clean Debian is kept in build/debian for the next time.
test_packages() {
  as_root "$PYTHON" -u "$ROOT/tests/package/package_test.py" "$ROOT/build/package" "$ROOT/build/debian"
}

cmd_package() {
  [[ $# -eq 0 || $* == --test ]] || die "package: unknown option '$1' (./dev help)"
  setup_groups build package && build_preset release "${PACKAGED[@]}" && phase "packages" make_packages "$ROOT/build/package" || return 1
  if (($#)); then
    setup_groups package-test && phase "test of the packages" test_packages
  else
    say "to install: sudo apt install ./build/package/conclave_*.deb"
  fi
}
