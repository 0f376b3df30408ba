# ./dev docs: builds the manual as a site, or regenerates its reference pages.

run_mkdocs() { (cd "$ROOT" && "$PYTHON" -B -m mkdocs "$@"); }

cmd_docs() {
  case "$*" in
    "") setup_groups docs && phase site run_mkdocs build &&
      say "the site is in build/site; its search needs a web server, such as ./dev docs --serve" ;;
    --serve) setup_groups docs && run_mkdocs serve ;;
    --reference) setup_groups build && build_preset release conclave && "$PYTHON" -B "$ROOT/tools/plants.py" page &&
      "$PYTHON" -B "$ROOT/tools/reference/run" "$ROOT/build/release" ;;
    *) die "docs: unknown option '$*' (./dev help)" ;;
  esac
}
