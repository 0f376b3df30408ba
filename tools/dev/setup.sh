# ./dev setup: installs the packages of packages.txt that are missing, and only those. Without apt it installs nothing, and
# the build reports what is missing.

USUAL_GROUPS=(build package test fuzz lint docs bench)
ALL_GROUPS=("${USUAL_GROUPS[@]}" release image roots arm64 containers patroni)  # the last two bring services

# The lines of one group, without comments.
group_lines() {
  awk -v want="[$1]" '
    /^\[/ { inside = ($1 == want); next }
    inside { sub(/#.*/, ""); if (NF) print $1, $2 }' "$ROOT/packages.txt"
}

# Names in one group that this machine still needs, one a line.
missing_packages() {
  local line name command
  group_lines "$1" |
    while read -r name line; do
      command="${line#unless=}"
      if [[ -n $line ]] && command -v "$command" >/dev/null; then continue; fi
      [[ "$(dpkg-query -W -f='${db:Status-Status}' "$name" 2>/dev/null)" == installed ]] || echo "$name"
    done
}

as_root() {
  if [[ $EUID -eq 0 ]]; then
    "$@"
  elif command -v sudo >/dev/null; then
    sudo -- "$@"
  else
    die "installing packages needs root, and there is no sudo; as root run: apt-get install ${MISSING[*]}"
  fi
}

apt_install() {
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends \
    -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 "$@" </dev/null
}

# Prints those of the packages that apt cannot install, because its lists are old or the distribution lacks them.
unknown_packages() {
  LC_ALL=C apt-cache policy "$@" 2>/dev/null | awk -v names="$*" '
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
  local group
  local -a wanted=("$@")
  ((${#wanted[@]})) || wanted=("${USUAL_GROUPS[@]}")
  for group in "${wanted[@]}"; do
    [[ " ${ALL_GROUPS[*]} " == *" $group "* ]] || die "setup: unknown group '$group' (there are: ${ALL_GROUPS[*]})"
  done
  if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    check_without_apt "${wanted[@]}"
    return
  fi

  mapfile -t MISSING < <(for group in "${wanted[@]}"; do missing_packages "$group"; done | sort -u)
  if ((${#MISSING[@]} == 0)); then
    say "setup (${wanted[*]}): nothing to install"
    return 0
  fi
  phase "setup (${wanted[*]})" install_missing
}

# What needs a package that this distribution lacks is left out or skipped later, with a message. In CI nothing may be.
leave_out_unknown() {
  local unknown
  unknown="$(unknown_packages "${MISSING[@]}")"
  [[ -n $unknown && -z ${CONCLAVE_NO_SKIPS:-} ]] || return 0
  say "continuing without packages that apt does not offer here: ${unknown//$'\n'/ }"
  mapfile -t MISSING < <(printf '%s\n' "${MISSING[@]}" | grep -vxF "$unknown")
}

install_missing() {
  say "installing: ${MISSING[*]}"
  local log="$ROOT/build/setup.log" updated=no
  mkdir -p "$ROOT/build"
  : >"$log"
  if [[ -n "$(unknown_packages "${MISSING[@]}")" ]]; then
    say "apt-get update"
    as_root apt-get update -q </dev/null >>"$log" 2>&1 || say "apt-get update failed; trying to install all the same"
    updated=yes
    leave_out_unknown
    ((${#MISSING[@]})) || return 0
  fi
  if apt_install "${MISSING[@]}" >>"$log" 2>&1; then return 0; fi
  if [[ $updated == no ]]; then
    # A package can have left the archive since the lists were fetched.
    say "not found in the archive as listed; apt-get update and once more"
    as_root apt-get update -q </dev/null >>"$log" 2>&1 && apt_install "${MISSING[@]}" >>"$log" 2>&1 && return 0
  fi
  tail -n 25 "$log" >&2
  die "apt-get could not install: ${MISSING[*]} (all of its output: ${log#"$ROOT"/})"
}
