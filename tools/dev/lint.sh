# ./dev fmt and ./dev lint, and the checks of `./dev test` that compile nothing.

LINT_UNITS=3  # of `./dev test`: united sources that clang-tidy reads in 60 to 100 seconds on two cores
# Clang's analyzer follows paths through the members of a group only where the name of the group has this word in it.
LINT_FOLDER=UnifiedSource

# C++ files of the project: tracked ones and new ones that are not ignored.
cxx_files() {
  (cd "$ROOT" && {
    git ls-files --cached --others --exclude-standard -- '*.h' '*.cc' 2>/dev/null ||
      find src tests tools \( -name '*.h' -o -name '*.cc' \) -not -path '*/node_modules/*'
  } | sort -u | while read -r file; do [[ -f $file ]] && echo "$file"; done)
}

check_layers() { "$PYTHON" "$ROOT/tools/check_layers.py" "$ROOT"; }

check_plants() { "$PYTHON" "$ROOT/tools/plants.py" check "$ROOT"; }

check_docs() { "$PYTHON" "$ROOT/tools/check_docs.py" "$ROOT" && "$PYTHON" -B "$ROOT/tools/manual/check_links.py" "$ROOT"; }

check_traceability() { "$PYTHON" "$ROOT/tools/traceability.py" --check "$ROOT"; }

check_format() {
  cxx_files | (cd "$ROOT" && xargs -r -P "$JOBS" -n 50 clang-format-19 --dry-run --Werror)
}

# What clang-tidy needs of a build: commands for sources that are united, and generated headers. Hardly anything is compiled.
lint_build() {
  local dir="$ROOT/build/$LINT_FOLDER"
  local -a headers
  configure debug "$LINT_FOLDER" -DCONCLAVE_UNITE=ON && ninja -C "$dir" build.ninja || return 1
  mapfile -t headers < <(ninja -C "$dir" -t targets all | sed -nE 's|^(generated/.*\.pb\.h): .*|\1|p')
  ninja -C "$dir" -j "$JOBS" build.ninja "${headers[@]}"
}

# check_tidy [--all] [--limit UNITS]
check_tidy() { lint_build && "$PYTHON" "$ROOT/tools/tidy.py" "$ROOT/build/$LINT_FOLDER" --jobs "$JOBS" "$@"; }

check_python() { "$PYTHON" "$ROOT/tools/lint_python.py" "$ROOT"; }

cmd_fmt() {
  setup_groups lint || return 1
  cxx_files | (cd "$ROOT" && xargs -r -P "$JOBS" -n 50 clang-format-19 -i)
}

cmd_lint() {
  local status=0
  [[ $# -eq 0 || $* == --all ]] || die "lint: unknown option '$1'"
  setup_groups build lint || return 1
  phase "layer check" check_layers || status=1
  phase "docs check" check_docs || status=1
  phase "traceability check" check_traceability || status=1
  phase "plants check" check_plants || status=1
  phase "format check" check_format || status=1
  phase "lint of Python" check_python || status=1
  phase "lint of sources" check_tidy "$@" || status=1
  return $status
}
