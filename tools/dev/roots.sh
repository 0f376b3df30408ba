# Other releases and architectures of Debian, as directories in build/roots. They come from the archive that this machine's
# apt uses, and are kept for the next time.

ROOTS="$ROOT/build/roots"
declare -A DEBIAN_SUITES=([11]=bullseye [12]=bookworm [13]=trixie)

# make_root NAME SUITE [OPTIONS of mmdebstrap]: the directory appears only when it is complete.
make_root() {
  local root="$ROOTS/$1" suite="$2" archive
  [[ -d $root ]] && return 0
  # shellcheck disable=SC2016  # apt expands it
  archive="$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' 'Label: Debian' | head -n 1)"
  [[ -n $archive ]] || { say "apt knows no archive of Debian: this needs Debian, after apt-get update" && return 1; }
  say "making build/roots/$1"
  mkdir -p "$ROOTS" && as_root rm -rf "$root.partial" &&
    as_root mmdebstrap --quiet "${@:3}" "$suite" "$root.partial" "$archive" </dev/null && mv "$root.partial" "$root"
}

# The libraries of the group `build` for arm64, unpacked but not installed (cmake/aarch64.cmake).
arm64_libraries() {
  local libraries link
  libraries="$(group_lines build | awk '$1 ~ /-dev$|^valgrind$/ { printf "%s,", $1 }')libc6-dev,libstdc++6"
  grep -qsxF "$libraries" "$ROOTS/arm64.packages" && [[ -d $ROOTS/arm64 ]] && return 0
  as_root rm -rf "$ROOTS/arm64" "$ROOTS/arm64.packages" || return 1
  make_root arm64 "$CODENAME" --variant=extract --architectures=arm64 \
    --skip=check/qemu --include="$libraries" || return 1
  find "$ROOTS/arm64" -type l -lname '/*' | while read -r link; do
    as_root ln -sfnr "$ROOTS/arm64$(readlink "$link")" "$link" || return 1
  done || return 1
  # qemu-user would open empty directories instead of the machine's, such as /tmp.
  as_root find "$ROOTS/arm64" -type d -empty -delete && echo "$libraries" >"$ROOTS/arm64.packages"
}

# in_root NAME COMMAND...: as root, in that system, with this source tree at /src and a build directory of its own. The
# mounts are private and end with the command. The tests make user namespaces, which chroot would forbid.
in_root() {
  local root="$ROOTS/$1"
  # shellcheck disable=SC2016  # the inner shell expands them
  as_root unshare --mount sh -ec '
    root=$1 source=$2 && shift 2
    mkdir -p "$root/src" "$root/var/build" "$root/host"
    printf "#!/bin/sh\nexit 101\n" >"$root/usr/sbin/policy-rc.d" && chmod +x "$root/usr/sbin/policy-rc.d"  # start no services
    cp /etc/hosts /etc/resolv.conf "$root/etc"
    cp /etc/ssl/certs/ca-certificates.crt "$root/etc/host-ca.crt"  # npm may reach its registry through a proxy
    apt-config dump Acquire >"$root/etc/apt/apt.conf.d/01host"
    mount --bind "$root" "$root"
    mount --bind "$source" "$root/src"
    mount --bind "$root/var/build" "$root/src/build"
    for folder in dev proc sys; do mount --rbind "/$folder" "$root/$folder"; done
    mount -t tmpfs tmpfs "$root/run"
    cd "$root"
    pivot_root . host
    umount --lazy /host
    cd /src
    exec env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin LANG=C.UTF-8 \
      NODE_EXTRA_CA_CERTS=/etc/host-ca.crt "$@"' sh "$root" "$ROOT" "${@:2}"
}
