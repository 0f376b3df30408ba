#!/usr/bin/env bash
# Checks that `./dev run` ends in a cell that serves. It needs nothing but a shell, so it can run on a new system.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
log="$(mktemp)"
./dev run > >(tee "$log") 2>&1 &
cell=$!
trap 'kill "$cell" 2>/dev/null; wait "$cell"; rm "$log"' EXIT

deadline=$((SECONDS + 7200))
until grep -q ' is master$' "$log"; do
  kill -0 "$cell" 2>/dev/null && ((SECONDS < deadline)) || { echo "./dev run has not started a cell" && exit 1; }
  sleep 1
done
read -r program _ servers < <(sed -n 's/^Connect: *//p' "$log")
"$program" shell "$servers" create /greeting hello && [[ "$("$program" shell "$servers" get /greeting)" == hello ]] &&
  echo "./dev run serves after $SECONDS s"
