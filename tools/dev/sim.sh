# Simulation, exploration and planted bugs in `./dev test`, and long runs of them: ./dev soak.

SIM_SEEDS=1..620        # of every run of the tests: 620 seeds of two minutes, about 20 simulated hours
LOCK_SEEDS=1..100       # of the lock service: its clients, caches, locks and fail-overs
PROXY_SEEDS=1..16       # the same through proxies
TENANT_SEEDS=1..16      # of clients that ask for more than their tenant may
RAFT_SEEDS=1..150       # of cells whose engine is Raft
ZAB_SEEDS=1..12         # of cells whose engine is Zab, and of those whose members change
MEMBERS_SEEDS=1..108    # of Multi-Paxos and of Raft: cells whose members change
MEETINGS_SEEDS=1..30    # of both: two things at once, and again, and answers in time
DISASTER_SEEDS=1..20    # of both: cells that lose their disks, and their next incarnations
ARCHIVE_SEEDS=1..8      # of each engine: archives of the log, and restores from them
TRANSACTION_SEEDS=1..20 # transactions over several databases, which several cells decide
DIGEST_SEEDS=1..12      # of each engine: replicas whose states become wrong
REPAIR_SEEDS=1..8       # of each engine: automatic repair under outages and lost disks
KEYS_SEEDS=1..8         # of each engine: clients of the etcd v3 API
BULK_SEEDS=1..4         # of each engine: large states, with bounds on turns and memory
GOSSIP_SEEDS=1..2000    # of groups of members that gossip, which take milliseconds each
SPREAD_SEEDS=1..20      # of several cells as one name space
FLOW_SEEDS=1..220       # of flows and their cell, under kills, power cuts, partitions and clock steps
GROUP_SEEDS=101..260    # of process groups with listeners and a cell; the unit test has others
MIRROR_SEEDS=101..140    # of mirrors between two cells, on Raft; the unit test has others, on Multi-Paxos
ROLLOUT_SEEDS=1..12     # of fleets that get good and bad releases
STANDARD_SEEDS=1..20    # of five usual replicas, whose speed is measured
EXPLORE_STATES=1000000   # of each engine, from the start
EXPLORE_LED_STATES=3000000
EXPLORE_ZAB_STATES=200000

wrong_states() {
  local engine
  for engine in paxos raft zab; do
    nice "$ROOT/build/release/conclave" sim --engine "$engine" --profile digests --seeds "$DIGEST_SEEDS" --safety 40s --repeat 10 \
      --jobs "$JOBS" --no-shrink --failures "$1/failures" | tail -n 3 || return 1
  done
}

archived_cells() {
  local engine
  for engine in paxos raft zab; do
    nice "$ROOT/build/release/conclave" sim --engine "$engine" --profile archives --seeds "$ARCHIVE_SEEDS" --safety 30s --repeat 25 \
      --jobs "$JOBS" --no-shrink --failures "$1/failures" --json "$1/archives-$engine.json" | tail -n 4 || return 1
  done
}

repaired_cells() {
  local engine
  for engine in paxos raft zab; do
    nice "$ROOT/build/release/conclave" sim --engine "$engine" --profile repair --seeds "$REPAIR_SEEDS" --safety 60s --repeat 15 \
      --jobs "$JOBS" --no-shrink --failures "$1/failures" | tail -n 3 || return 1
  done
}

keyspaces() {
  local engine
  for engine in paxos raft zab; do
    nice "$ROOT/build/release/conclave" sim --engine "$engine" --profile keys --seeds "$KEYS_SEEDS" --safety 20s --repeat 15 \
      --jobs "$JOBS" --no-shrink --failures "$1/failures" --json "$1/keys-$engine.json" | tail -n 6 || return 1
    nice "$ROOT/build/release/conclave" sim --engine "$engine" --profile bulk --seeds "$BULK_SEEDS" --safety 8s --repeat 15 \
      --jobs "$JOBS" --no-shrink --failures "$1/failures" | tail -n 6 || return 1
  done
}

# The figures that a run must reach: tools/sim_gate.py compares them with the JSON that the programs write.
simulation() {
  local out="$ROOT/build/sim"
  rm -rf "$out" && mkdir -p "$out" || return 1
  nice "$ROOT/build/release/conclave" sim --seeds "$SIM_SEEDS" --repeat 10 --jobs "$JOBS" --no-shrink \
    --failures "$out/failures" --json "$out/figures.json" &&
    nice "$ROOT/build/release/conclave" sim --profile locks --seeds "$LOCK_SEEDS" --repeat 10 --jobs "$JOBS" --no-shrink \
      --failures "$out/failures" --json "$out/locks.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --profile proxies --seeds "$PROXY_SEEDS" --safety 60s --repeat 10 --jobs "$JOBS" \
      --no-shrink --failures "$out/failures" --json "$out/proxies.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --profile tenants --seeds "$TENANT_SEEDS" --safety 30s --repeat 10 --jobs "$JOBS" \
      --no-shrink --failures "$out/failures" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --engine raft --seeds "$RAFT_SEEDS" --repeat 12 --jobs "$JOBS" --no-shrink \
      --failures "$out/failures" --json "$out/raft.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --engine zab --seeds "$ZAB_SEEDS" --safety 60s --repeat 25 --jobs "$JOBS" --no-shrink \
      --failures "$out/failures" --json "$out/zab.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --engine zab --profile members --seeds "$ZAB_SEEDS" --safety 60s --repeat 25 --jobs "$JOBS" \
      --no-shrink --failures "$out/failures" --json "$out/members-zab.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --profile members --seeds "$MEMBERS_SEEDS" --repeat 12 --jobs "$JOBS" --no-shrink \
      --failures "$out/failures" --json "$out/members.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --engine raft --profile members --seeds "$MEMBERS_SEEDS" --repeat 12 --jobs "$JOBS" \
      --no-shrink --failures "$out/failures" --json "$out/members-raft.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --profile meetings --seeds "$MEETINGS_SEEDS" --safety 30s --repeat 12 --jobs "$JOBS" \
      --no-shrink --failures "$out/failures" --json "$out/meetings.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --engine raft --profile meetings --seeds "$MEETINGS_SEEDS" --safety 30s --repeat 12 \
      --jobs "$JOBS" --no-shrink --failures "$out/failures" --json "$out/meetings-raft.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --profile disasters --seeds "$DISASTER_SEEDS" --safety 40s --repeat 12 --jobs "$JOBS" \
      --no-shrink --failures "$out/failures" --json "$out/disasters.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --engine raft --profile disasters --seeds "$DISASTER_SEEDS" --safety 40s --repeat 12 \
      --jobs "$JOBS" --no-shrink --failures "$out/failures" --json "$out/disasters-raft.json" | tail -n 6 &&
    nice "$ROOT/build/release/conclave" sim --profile transactions --seeds "$TRANSACTION_SEEDS" --safety 20s --repeat 12 --jobs "$JOBS" \
      --no-shrink --failures "$out/failures" --json "$out/transactions.json" | tail -n 6 &&
    archived_cells "$out" &&
    repaired_cells "$out" &&
    wrong_states "$out" &&
    keyspaces "$out" &&
    nice "$ROOT/build/release/conclave" sim --profile gossip --seeds "$GOSSIP_SEEDS" --repeat 10 | tail -n 2 &&
    nice "$ROOT/build/release/conclave" sim --profile spread --seeds "$SPREAD_SEEDS" --repeat 15 | tail -n 2 &&
    nice "$ROOT/build/release/conclave" sim --profile flows --seeds "$FLOW_SEEDS" --safety 60s --repeat 10 | tail -n 2 &&
    nice "$ROOT/build/release/conclave" sim --profile rollouts --seeds "$ROLLOUT_SEEDS" --repeat 10 | tail -n 2 &&
    nice "$ROOT/build/release/conclave" sim --profile groups --seeds "$GROUP_SEEDS" --repeat 10 | tail -n 2 &&
    nice "$ROOT/build/release/conclave" sim --engine raft --profile mirrors --seeds "$MIRROR_SEEDS" --safety 30s --repeat 10 | tail -n 3 &&
    nice "$ROOT/build/release/conclave" sim --profile standard --seeds "$STANDARD_SEEDS" --jobs "$JOBS" --no-shrink \
      --failures "$out/failures" --json "$out/standard.json" | tail -n 5 &&
    "$PYTHON" "$ROOT/tools/sim_gate.py" "$out"
}

# From the start, and beyond an election, two timeouts and a crash further: the longest first.
exploration() {
  local explore="nice build/release/conclave explore" engine
  local -a led=() begun=()
  for engine in paxos raft; do
    led+=("$explore --engine $engine --led --timeouts 2 --crashes 1 --lose-idle --states $EXPLORE_LED_STATES")
    begun+=("$explore --engine $engine --states $EXPLORE_STATES")
  done
  at_once "${led[@]}" "${begun[@]}" "$explore --engine zab --states $EXPLORE_ZAB_STATES"
}

# Every planted bug must be found by the simulator within the seeds that tools/plant_hunt.toml gives it.
planted_bugs() {
  local log="$ROOT/build/planted.log" status counts
  build_preset release conclave_planted || { record planted-bugs 0 1 0 && return 1; }
  "$PYTHON" "$ROOT/tools/hunt_plants.py" "$ROOT/build/release/conclave_planted" --jobs "$JOBS" 2>&1 | tee "$log"
  status=${PIPESTATUS[0]}
  counts="$(sed -nE 's/^([0-9]+) passed, ([0-9]+) failed$/\1 \2/p' "$log" | tail -n 1)"
  record planted-bugs ${counts:-0 1} 0
  return $status
}

# Plans that failed once do so no more.
kept_plans() {
  local -a plans=(tests/plans/*.plan)
  at_once "${plans[@]/#/nice build/release/conclave sim --no-shrink --replay }"
}

# And by the scenarios that say so.
planted_scenarios() {
  "$PYTHON" "$ROOT/tools/plants.py" scenarios "$ROOT/build/release/conclave_planted"
}

# Scenarios hold under seeds that their files do not show, on either engine where they leave that open.
scenario_seeds() {
  local scenarios="nice build/release/conclave scenario --seeds 1..3 tests/scenarios"
  at_once "$scenarios" "$scenarios --engine raft"
}

# The same seeds, compiled by clang with sanitizers, give the same traces: on either engine, and while members change.
# same_traces HOW SIMULATOR...: HOW says what the two builds differ in.
same_traces() {
  local seeds=1..10 cell usual other
  for cell in "--engine paxos" "--engine raft" "--engine paxos --profile members" "--engine raft --profile members"; do
    # shellcheck disable=SC2086  # several arguments
    usual="$("$ROOT/build/release/conclave" sim $cell --seeds $seeds --safety 20s --hashes --no-shrink | grep '^seed ' | sort)" || return 1
    # shellcheck disable=SC2086
    other="$("${@:2}" sim $cell --seeds $seeds --safety 20s --hashes --no-shrink | grep '^seed ' | sort)" || return 1
    if [[ $usual != "$other" ]]; then
      diff <(echo "$usual") <(echo "$other") | head -n 20
      return 1
    fi
    say "$cell: $(wc -l <<<"$usual") seeds have the same trace $1"
  done
}

# ./dev soak MINUTES [FIRST_SEED]: a long simulation of this commit, of seeds nobody has seen before. It prints a summary;
# build/soak keeps the plans that failed, and a row of figures for each run.
cmd_soak() {
  local minutes="${1:?usage: ./dev soak MINUTES [FIRST_SEED]}" first="${2:-$(date +%s)000}" out="$ROOT/build/soak"
  setup_groups build && build_preset release conclave && mkdir -p "$out" || return 1
  [[ -s $out/ledger.md ]] || cat >"$out/ledger.md" <<'HEAD'
| date | commit | seeds | safety | wall hours | simulated hours | operations | recoveries | kinds of faults | failed |
| --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
HEAD
  exec "$ROOT/build/release/conclave" sim --minutes "$minutes" --seeds "$first" --repeat 2 --jobs "$JOBS" --failures-max 1000 --no-shrink \
    --failures "$out/failures" --ledger "$out/ledger.md" --label "$(git -C "$ROOT" rev-parse --short HEAD)"
}
