# ./dev build: configure when needed, then ninja.

PRESETS=(release debug asan tsan clang coverage arm64 training archive)
SECONDS_A_UNIT=32  # of one core, on average, to compile one of what `./dev run` needs

# configure PRESET [FOLDER] [OPTIONS]: only when the build folder is new, the presets changed, or the libraries of an
# optional part were missing; ninja notices every other change itself.
configure() {
  local preset="$1" folder="${2:-$1}"
  local dir="$ROOT/build/$folder"
  if [[ -f $dir/build.ninja && ! $ROOT/CMakePresets.json -nt $dir/configured ]]; then return 0; fi
  mkdir -p "$dir"
  say "configuring build/$folder"
  if ! (cd "$ROOT" && cmake --preset "$preset" -B "$dir" "${@:3}" >"$dir/configure.log" 2>&1); then
    cat "$dir/configure.log" >&2
    return 1
  fi
  sed -n 's/^-- Not building/==> not building/p' "$dir/configure.log"
  if grep -q '^-- Not building .*: missing' "$dir/configure.log"; then rm -f "$dir/configured"; else touch "$dir/configured"; fi
}

# Editors and clang-tidy look for compile_commands.json at the root: a link to that of the preset debug, which compiles
# every source alone (cmake/modules.cmake).
link_compile_commands() {
  configure debug && ln -sfn build/debug/compile_commands.json "$ROOT/compile_commands.json"
}

# build_preset [PRESET] [TARGET...]: `conclave` brings those of its commands that are programs of their own.
build_preset() {
  local preset="${1:-release}"
  [[ $# -gt 0 ]] && shift
  [[ " ${PRESETS[*]} " == *" $preset "* ]] || die "build: unknown preset '$preset' (there are: ${PRESETS[*]})"
  [[ " $* " == *" conclave "* ]] && set -- "$@" conclave_commands
  phase "build ($preset)" build_now "$preset" "$@"
}

build_now() {
  local preset="$1"
  shift
  [[ $preset != arm64 ]] || arm64_libraries || return 1
  configure "$preset" || return 1
  [[ $preset == debug ]] && link_compile_commands
  NINJA_STATUS='[%f/%t %es] ' ninja -C "$ROOT/build/$preset" -j "$JOBS" "$@"
}

# build_server [OPTIONS of `./dev run`]: builds only the commands for a first cell (FIRST in src/cli/commands.cmake), unless
# the whole `conclave` has been built before. Says how long the first build will take.
build_server() {
  local dir="$ROOT/build/release" units
  local -a targets=(conclave)
  if [[ ! -x $dir/conclave || $(stat -c %Y "$dir/conclave") == 1 ]]; then targets=(conclave_first); fi
  [[ " $* " == *" --etcd "* ]] && targets+=(conclave-etcd)
  configure release || return 1
  if [[ ! -x $dir/conclave ]]; then
    units="$(ninja -C "$dir" -t commands "${targets[@]}" | grep -c -- ' -c /')"
    say "$units units to compile on $JOBS cores: about $(((units * SECONDS_A_UNIT / JOBS + 59) / 60)) minutes, this once"
  fi
  NINJA_STATUS='[%p  %e s] ' ninja -C "$dir" -j "$JOBS" "${targets[@]}" || return 1
  [[ ${targets[0]} == conclave_first ]] || return 0
  # The old date marks the copy, and makes the next full build replace it.
  cp --remove-destination "$dir/conclave_first" "$dir/conclave" && touch -d @1 "$dir/conclave"
}
