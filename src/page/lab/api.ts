// What `conclave lab` answers under /v1/, besides Page (console/api.ts).

// GET /v1/runs: the runs that it brings, in order.
export interface Story {
  id: string; // "failover"
  group: string; // "Replicated logs"
  title: string;
  question: string;
  script: string;
  engines: string[]; // that it may run on, if its cells leave that open: "paxos", "raft", "zab"
}

// POST /v1/run {script, seed, engine}: begins it, 202 {run}. `seed` is added to those of the script, and `engine` is that
// of cells that name none; both may be left out. GET /v1/run?run=N: 202 while it runs, then 200 with the recording
// (docs/internals/formats/recording.md), or 422 with what is wrong with the script and the number of the line.
export interface Begun {
  run: number;
}
export interface Wrong {
  error: string;
  line: number | null;
}
