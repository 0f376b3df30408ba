# ./dev setup: installs the packages of packages.txt that are missing, and only those. Servers for tests are unpacked
# instead, so that no service or user is added. Without apt it installs nothing, and the build reports what is missing.

USUAL_GROUPS=(full coverage fuzz lint bench)

# All clones share this directory; tests/harness/cache.py finds it by the same rule. Root's is outside its home directory,
# because root must run PostgreSQL as another user.
if [[ $EUID -eq 0 ]]; then
  : "${CONCLAVE_TEST_CACHE:=/var/cache/conclave-tests}"
else
  : "${CONCLAVE_TEST_CACHE:=${XDG_CACHE_HOME:-$HOME/.cache}/conclave-tests}"
fi
export CONCLAVE_TEST_CACHE
CODENAME="$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release 2>/dev/null | tr -d '"')"
SERVERS="$CONCLAVE_TEST_CACHE/servers/$CODENAME"  # For each unpacked package, libraries/NAME lists what it needs.

# group_lines GROUP...: prints "PACKAGE MARK" for each package of these groups and of the groups that they include.
group_lines() {
  awk -v wanted="$*" '
    function show(groups,  names, i) {
      for (i = split(groups, names); i > 0; i--) { printf "%s", lines[names[i]]; show(includes[names[i]]) }
    }
    { sub(/#.*/, "") }
    /^\[/ { group = substr($1, 2, length($1) - 2); $1 = ""; includes[group] = $0; next }
    NF { lines[group] = lines[group] $1 " " $2 "\n" }
    END { show(wanted) }' "$ROOT/packages.txt" | sort -u
}

# Container images disable apt's index, and then each query takes seconds.
apt_cache() {
  mkdir -p "$ROOT/build" && LC_ALL=C apt-cache -o Dir::Cache::pkgcache="$ROOT/build/apt_index" "$@" 2>/dev/null
}

# Prints the direct dependencies of the packages, and of several alternatives the first.
dependencies() {
  apt_cache depends --important "$@" |
    awk '$1 ~ /Depends:$/ { if (!alternative) print $2; alternative = ($1 ~ /^\|/) }'
}

# Prints the packages that contain a server's programs. Those of PostgreSQL have its version in their names.
server_packages() {
  if [[ $1 == postgresql ]]; then
    dependencies "$1" | sed -nE 's/^postgresql-([0-9]+)$/&\npostgresql-client-\1/p'
  else
    echo "$1"
  fi
}

# LLVM is left out: PostgreSQL loads it only to compile expensive queries, and the tests have none.
server_libraries() {
  local -a packages
  if [[ -f $SERVERS/libraries/$1 ]]; then
    cat "$SERVERS/libraries/$1"
  else
    mapfile -t packages < <(server_packages "$1")
    dependencies "${packages[@]}" | awk '/^(lib|zlib|python3-)/ && !/^libllvm/'
  fi
}

# find_missing GROUP...: sets MISSING to the packages to install, and PACKED to the servers to unpack.
find_missing() {
  local name mark needed=""
  PACKED=()
  while read -r name mark; do
    case "$mark" in
      unpack)
        [[ -f $SERVERS/libraries/$name ]] || PACKED+=("$name")
        needed+="$(server_libraries "$name")"$'\n'
        ;;
      unless=*) command -v "${mark#unless=}" >/dev/null || needed+="$name"$'\n' ;;
      *) needed+="$name"$'\n' ;;
    esac
  done < <(group_lines "$@")
  mapfile -t MISSING < <(grep . <<<"$needed" | sort -u |
    grep -vxFf <(dpkg-query -W -f='${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p'))
}

# On a terminal, sudo may ask for a password.
can_be_root() {
  [[ $EUID -eq 0 ]] || { command -v sudo >/dev/null && sudo -- true; }
}

as_root() {
  if [[ $EUID -eq 0 ]]; then
    "$@"
  elif command -v sudo >/dev/null; then
    sudo -- env CONCLAVE_TEST_CACHE="$CONCLAVE_TEST_CACHE" "$@"
  else
    die "this needs root, and sudo is not installed: $*"
  fi
}

# Prints those of the packages that apt cannot install, because its lists are old or the distribution lacks them.
unknown_packages() {
  apt_cache policy "$@" | awk -v names="$*" '
    /^[^ ]+:$/ { name = substr($1, 1, length($1) - 1) }
    $1 == "Candidate:" && $2 != "(none)" { known[name] }
    END { for (i = split(names, all); i > 0; i--) if (!(all[i] in known)) print all[i] }'
}

# CMake looks for the libraries, and the tests for their tools.
check_without_apt() {
  local program
  local -a absent=()
  for program in cmake ninja; do command -v "$program" >/dev/null || absent+=("$program"); done
  [[ -n "$(type -P "${CXX:-c++}" g++ clang++)" ]] || absent+=("a C++ compiler")
  ((${#absent[@]} == 0)) || die "not installed: ${absent[*]} (docs/start/building.md lists what the build needs)"
  say "setup ($*): this system has no apt, so nothing is installed; docs/start/building.md lists what the build needs"
}

# setup_groups [GROUP...]: the usual groups when none is named.
setup_groups() {
  local group known
  (($#)) || set -- "${USUAL_GROUPS[@]}"
  known="$(sed -nE 's/^\[([^]]+)\].*/\1/p' "$ROOT/packages.txt" | paste -sd ' ')"
  for group in "$@"; do
    [[ " $known " == *" $group "* ]] || die "setup: unknown group '$group' (there are: $known)"
  done
  if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    check_without_apt "$@"
    return
  fi

  find_missing "$@"
  if ((${#MISSING[@]} + ${#PACKED[@]} == 0)); then
    say "setup ($*): nothing to install"
    return 0
  fi
  phase "setup ($*)" provide_missing "$@"
}

# What needs a package that this distribution lacks is left out or skipped later, with a message. In CI nothing may be.
leave_out_unknown() {
  local unknown
  unknown="$(unknown_packages "${MISSING[@]}" "${PACKED[@]}")"
  [[ -n $unknown && -z ${CONCLAVE_NO_SKIPS:-} ]] || return 0
  [[ -n "$(apt-get indextargets 'Created-By: Packages')" ]] || return 0  # Without lists, apt knows no package at all.
  say "continuing without packages that apt does not offer here: ${unknown//$'\n'/ }"
  mapfile -t MISSING < <(printf '%s\n' "${MISSING[@]}" | grep . | grep -vxF "$unknown")
  mapfile -t PACKED < <(printf '%s\n' "${PACKED[@]}" | grep . | grep -vxF "$unknown")
}

apt_install() {
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends \
    -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 "$@"
}

# The lock keeps out other clones. The list of libraries is written last, so an interrupted unpacking is repeated.
unpack_servers() (
  umask 022
  mkdir -p "$SERVERS/libraries" && exec 9>"$SERVERS/lock" && flock 9 || exit 1
  work="$SERVERS/download"
  for name in "$@"; do
    [[ -f $SERVERS/libraries/$name ]] && continue
    mapfile -t packages < <(server_packages "$name")
    rm -rf "$work" && mkdir "$work" && (cd "$work" && apt-get download -q "${packages[@]}") || exit 1
    for file in "$work"/*.deb; do dpkg-deb --extract "$file" "$SERVERS" || exit 1; done
    server_libraries "$name" >"$work/list" && mv "$work/list" "$SERVERS/libraries/$name" || exit 1
  done
  rm -rf "$work"
)

logged() { "$@" </dev/null >>"$ROOT/build/setup.log" 2>&1; }

update_lists() { can_be_root && say "apt-get update" && logged as_root apt-get update -q; }

# from_archive COMMAND PACKAGE...: a package can have left the archive since apt fetched its lists.
from_archive() {
  logged "$@" || { update_lists && logged "$@"; } || {
    tail -n 25 "$ROOT/build/setup.log" >&2
    die "could not set up ${*:2} (all output: build/setup.log). If apt's lists are old, run as root: apt-get update"
  }
}

provide_missing() {
  mkdir -p "$ROOT/build" && : >"$ROOT/build/setup.log" || return 1
  if [[ -n "$(unknown_packages "${MISSING[@]}" "${PACKED[@]}")" ]]; then
    update_lists && find_missing "$@"
    leave_out_unknown
  fi
  if ((${#MISSING[@]})); then
    can_be_root || die "packages are missing, and installing them needs root. Run this as root, then try again:
  apt-get update && apt-get install --no-install-recommends ${MISSING[*]}"
    say "installing: ${MISSING[*]}"
    from_archive apt_install "${MISSING[@]}"
  fi
  if ((${#PACKED[@]})); then
    say "unpacking into $SERVERS: ${PACKED[*]}"
    from_archive unpack_servers "${PACKED[@]}"
  fi
}
