# The simulation, exploration and planted bugs of each test tier, and ./dev soak. Only cmd_soak builds what it runs.

# A campaign simulates one profile on one engine. Each row gives:
#   quick, full, long  the seeds of each tier: at least two, or "-" for none
#   faults             the simulated time during which faults are injected, or "-" for the profile's default
#   twice              the percentage of seeds that run twice, to compare their traces
#   evidence           the text in the summary that shows that something was checked; N is any number above zero
# The unit tests run the first seeds of groups, and of mirrors on Multi-Paxos.
CAMPAIGNS='
profile       engines         quick  full      long      faults  twice  evidence
swarm         paxos           1..20  21..50    1..620    -       10     linear checker N
swarm         raft            1..20  21..38    1..150    -       12     linear checker N
swarm         zab             1..20  -         1..12     60s     25     linear checker N
locks         paxos           1..2   3..8      1..100    -       10     files judged N
members       paxos,raft      -      1..10     1..108    -       12     linear checker N
members       zab             -      1..3      1..12     60s     25     linear checker N
keys          paxos,raft,zab  1..3   -         1..8      20s     15     etcd v3 API: answers N
bulk          paxos,raft,zab  -      1..2      1..4      8s      15     etcd v3 API: answers N
proxies       paxos           -      1..4      1..16     60s     12     files judged N
tenants       paxos           -      1..4      1..16     30s     12     linear checker N
busy          paxos,raft,zab  -      -         1..12     30s     12     linear checker N
meetings      paxos,raft      -      1..8      1..30     30s     12     linear checker N
disasters     paxos,raft      -      1..5      1..20     40s     12     linear checker N
transactions  paxos           -      1..5      1..20     20s     12     begun N, committed N
archives      paxos,raft,zab  -      2..3      1..8      30s     25     points restored N
repair        paxos,raft,zab  -      2..3      1..8      60s     15     linear checker N
health        paxos,raft,zab  -      1..8      1..200    30s     12     linear checker N
readiness     paxos,raft,zab  -      1..6      1..200    -       12     linear checker N
links         paxos,raft,zab  -      1..4      1..24     40s     12     linear checker N
digests       paxos,raft,zab  -      1..3      1..12     40s     12     digests compared N
standard      paxos           -      1..5      1..20     -       0      linear checker N
gossip        paxos           -      1..250    1..2000   -       10     N faults, N packets
spread        paxos           -      1..5      1..20     -       15     N changes in order
flows         paxos           -      1..25     1..220    60s     10     N steps of the programs
rollouts      paxos           -      1..3      1..12     -       12     N switches of a machine
groups        paxos           -      101..140  101..260  -       10     N views, N messages
mirrors       raft            -      101..110  101..140  30s     12     N states of copies checked
'
PROFILES_WITHOUT_JSON='gossip|spread|flows|rollouts|groups|mirrors'
SIM_OUT="$ROOT/build/sim"

# sim_case NAME EVIDENCE ARGUMENT...: starts `conclave ARGUMENT...` as one test case, as soon as a core is free. The case
# passes if the program succeeds and prints EVIDENCE. Call it through sim_cases.
sim_case() {
  local name="$1" evidence="$2" log="$SIM_OUT/$1.log"
  while (($(jobs -pr | wc -l) >= JOBS)); do wait -n; done
  echo started
  {
    SECONDS=0
    ulimit -St 3600  # CPU seconds. This ends a hang in the profiles that run without worker processes.
    # A background job would ignore Ctrl-C.
    if ! env --default-signal=INT "$ROOT/build/release/conclave" "${@:3}" >"$log" 2>&1; then
      echo "FAILED $name: conclave ${*:3}"$'\n'"$(head -n 60 "$log" | sed 's/^/  /')"$'\n'"  The whole output is in $log"
    elif ! grep -qE "${evidence//N/[1-9][0-9]*}" "$log"; then
      echo "FAILED $name checked nothing: $log does not contain \"$evidence\""
    else
      echo "passed $name ($SECONDS s)"
    fi
  } &
}

# sim_cases FUNCTION ARGUMENT...: runs a function that calls sim_case, and prints the closing line for counted_tests.
sim_cases() {
  local line started=0 passed=0
  mkdir -p "$SIM_OUT" || return 1
  while IFS= read -r line; do
    if [[ $line == started ]]; then started=$((started + 1)); else echo "$line"; fi
    if [[ $line == passed* ]]; then passed=$((passed + 1)); fi
  done < <("$@"; wait)
  echo "$passed passed, $((started - passed)) failed"
  ((started > 0 && passed == started))
}

# campaigns quick|full|long
campaigns() {
  local tier="$1" profile engines quick full long faults twice evidence engine
  local -a options
  # shellcheck disable=SC2034  # ${!tier} reads one of the columns
  while read -r profile engines quick full long faults twice evidence; do
    [[ -n $profile && $profile != profile && ${!tier} != - ]] || continue
    for engine in ${engines//,/ }; do
      options=(--profile "$profile" --engine "$engine" --seeds "${!tier}" --repeat "$twice")
      [[ $faults == - ]] || options+=(--safety "$faults")
      [[ $profile =~ $PROFILES_WITHOUT_JSON ]] || options+=(--json "$SIM_OUT/$profile-$engine.json")
      sim_case "$profile-$engine-$tier" "$evidence" sim "${options[@]}" --jobs 1 --no-shrink \
        --failures "$SIM_OUT/failures/$profile-$engine"
    done
  done <<<"$CAMPAIGNS"
}

# Replays the plans that once found a bug.
kept_plans() {
  local plan
  for plan in "$ROOT"/tests/plans/*.plan; do
    sim_case "${plan##*/}" "passed, N" sim --jobs 1 --no-shrink --replay "$plan"
  done
}

# explorations STATES: explores that many states from the start (a fifth as many of Zab), and three times as many
# after an election.
explorations() {
  local states="$1" evidence="states N, transitions N" engine
  for engine in paxos raft; do
    sim_case "explore-$engine-led" "$evidence" explore --engine "$engine" --led --timeouts 2 --crashes 1 --lose-idle \
      --states $((3 * states))
    sim_case "explore-$engine" "$evidence" explore --engine "$engine" --states "$states"
  done
  sim_case explore-zab "$evidence" explore --engine zab --states $((states / 5))
}

# scenario_seeds OFFSETS: runs the scenarios with these offsets to their seeds, on Raft too unless they name an engine.
scenario_seeds() {
  local engine
  for engine in paxos raft; do
    sim_case "scenarios-$engine" "^N passed" scenario --engine "$engine" --seeds "$1" "$ROOT/tests/scenarios"
  done
}

# counted_phase NAME COMMAND...: runs a phase whose command ends with the line "N passed, M failed".
counted_phase() { phase "$1" counted_tests "${1// /-}" "${@:2}"; }

hunt_plants() { "$PYTHON" "$ROOT/tools/hunt_plants.py" "$ROOT/build/release/conclave_planted" --jobs "$JOBS" "$@"; }
plants() { "$PYTHON" "$ROOT/tools/plants.py" "$@"; }

# Needs conclave and conclave-sim.
simulations_quick() {
  counted_phase "kept plans" sim_cases kept_plans
  counted_phase "simulation" sim_cases campaigns quick
}

# Also needs conclave-explore, conclave_planted and planted_tests.
simulations_full() {
  counted_phase "more simulation" sim_cases campaigns full
  counted_phase "exploration" sim_cases explorations 250000
  counted_phase "hunted planted bugs" hunt_plants --undirected
  counted_phase "directed planted bugs" plants directed "$ROOT/build/release"
  check "planted scenarios" plants scenarios "$ROOT/build/release/conclave_planted"
}

# Needs conclave, conclave-sim, conclave-explore and conclave-scenario.
simulations_long() {
  rm -f "$SIM_OUT"/*.json
  counted_phase "long simulation" sim_cases campaigns long
  check "simulation minimums" "$PYTHON" "$ROOT/tools/sim_gate.py" "$SIM_OUT"
  counted_phase "deep exploration" sim_cases explorations 1000000
  counted_phase "scenario seeds" sim_cases scenario_seeds 1..3
}

# Needs conclave_planted and planted_tests.
planted_bugs_long() {
  counted_phase "planted unit tests" plants verify "$ROOT/build/release"
  counted_phase "hunts for common bugs" hunt_plants
  counted_phase "hunts for rare bugs" hunt_plants --rare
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
