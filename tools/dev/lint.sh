# ./dev fmt and ./dev lint, and the checks of `./dev test` that compile nothing.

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

# check_tidy FOLDER [OPTIONS of tidy.py]: needs only the compile commands and the generated headers of build/FOLDER.
check_tidy() {
  local dir="$ROOT/build/$1"
  local -a headers
  configure release "$1" && ninja -C "$dir" build.ninja || return 1
  mapfile -t headers < <(ninja -C "$dir" -t targets all | sed -nE 's|^(generated/.*\.pb\.h): .*|\1|p')
  ninja -C "$dir" -j "$JOBS" build.ninja "${headers[@]}" &&
    "$PYTHON" -B "$ROOT/tools/tidy.py" "$ROOT" "$dir" --jobs "$JOBS" "${@:2}"
}

# The files of tools/dev are checked as parts of ./dev.
check_shell() {
  (cd "$ROOT" && git grep -lzE --untracked '^#!.*\b(ba)?sh$' -- ':!*.md' ':!*.py' ':!*.cc' |
    xargs -0r shellcheck --severity=warning --external-sources --check-sourced)
}

check_python() { "$PYTHON" "$ROOT/tools/lint_python.py" "$ROOT"; }

check_go() {
  local module staticcheck
  staticcheck="$(command -v go-staticcheck || echo staticcheck)"
  for module in "$ROOT"/{clients/go,examples/go,tests/system/drivers,tools/bench/lock_load}; do
    gofmt -d "$module" && [[ -z $(gofmt -l "$module") ]] && "$ROOT/tools/go" "$module" go vet ./... &&
      "$ROOT/tools/go" "$module" "$staticcheck" ./... || return 1
  done
}

# These checks need nothing but Python.
structure_checks() {
  check "layer check" check_layers
  check "docs check" check_docs
  check "traceability check" check_traceability
  check "plants check" check_plants
}

# linters [OPTIONS of tidy.py]
linters() {
  can_run "format check" clang-format-19 && check "format check" check_format
  can_run "lint of Python" mypy flake8 && check "lint of Python" check_python
  can_run "lint of Go" go && check "lint of Go" check_go
  can_run "lint of shell scripts" shellcheck && check "lint of shell scripts" check_shell
  can_run "lint of C++" clang-tidy-22 && check "lint of C++" check_tidy release "$@"
}

cmd_fmt() {
  setup_groups format || return 1
  cxx_files | (cd "$ROOT" && xargs -r -P "$JOBS" -n 50 clang-format-19 -i)
}

cmd_lint() {
  [[ $# -eq 0 || $* == --all ]] || die "lint: unknown options '$*' (the only one is --all)"
  setup_groups build lint || return 1
  start_results lint
  structure_checks
  linters "$@"
  finish_tests
}
