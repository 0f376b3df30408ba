// What a server answers under /v1/. Times are in milliseconds, moments in milliseconds since 1970; ids are texts, since
// JSON numbers are not exact for all of them. null: not known, or not for this reader. The path of a lock that the
// reader may not know is "(hidden)". GET /v1/routes lists every route: {method, path, access}[].

export interface Page {
  uses: ("console" | "lab")[];
  cell: string;
  engine: string;
  build: string;
  self: string; // the replica that answers
  user: string; // "": nobody has logged in
  figures_only: boolean; // asked from another machine without TLS
  needs_login?: boolean; // asked over TLS, where nothing else is shown without one
  has_etcd?: boolean; // etcd users may log in
  elsewhere?: string; // address of the use that this program does not have, if it was told
}

export interface Times {
  p50: number;
  p99: number;
}

export interface Replica {
  id: string;
  host: string;
  part: "master" | "follower" | "observer" | "candidate" | "synchronising" | "unreachable";
  voter: boolean;
  witness: boolean; // it votes, has no tree and is never the master
  applied: number | null; // places in the log
  last: number | null;
  heard_ms: number | null; // since its last sign of life, at the replica that answers
  sync_ms: Times | null;
  read_ms: Times | null;
  write_ms: Times | null;
  connections: number | null; // of all protocols
  clients: { zookeeper: number; locks: number; etcd: number } | null;
  mark: "spare" | "learner" | null;
  build: string | null;
  age_ms: number | null; // of these figures
  problem: string | null; // the most urgent one
}

export interface Cell {
  verdict: { ok: boolean; text: string; more: string; may_fail: number };
  master: string | null;
  no_master_since: number | null; // when the replica that answers lost its master, if it has none now
  ballot: string;
  replicas: Replica[];
  figures: {
    writes_s: number;
    entries_s: number; // Several writes may share a log entry.
    reads_s: number;
    nodes: number;
    tree_bytes: number; // all data, as the limit counts it
    tree_bytes_max: number; // 0: there is no limit
    keys: number | null; // of the etcd v3 API, if the cell uses it
    leases: number;
    sessions: number;
    locks: number | null;
    machines: number | null; // of the registry
    transactions: number | null; // open ones
  };
  // The next three fields describe the replica that answers. A limit of 0 means that there is no limit.
  memory: {
    data: Record<string, number>;
    data_max: number;
    buffers: Record<string, number>;
    buffers_max: number;
    resident: number;
    resident_max: number;
    refusals: number; // of writes, while it was the master
  };
  stalls: { count: number; latest: { at: number; ms: number; cpu_ms: number; job: string }[] };
  backups: { backup_at: number | null; archived_at: number | null; interval_ms: number; failures: number } | null;
  repair: { summary: string; events: { at: number; text: string }[] } | null;
}

// GET /v1/doctor. The first answer is null, because the other replicas have to be asked.
export interface Doctor {
  findings: { check: string; severity: "warning" | "critical"; problem: string; fix: string }[] | null;
}

export interface Point {
  n: number;
  at: number;
  writes_s: number;
  reads_s: number;
  write_ms: Times | null;
  sync_ms: Times | null;
  replicas: { id: string; part: Replica["part"]; ballot: string }[];
}

export interface MasterChange {
  n: number;
  at: number;
  ballot: string;
  from: string | null;
  to: string;
  why: string; // a sentence
  outage_at: number | null; // when writes stopped
  silent_ms: number | null; // for how long nothing was written
}

// An expired session, an expired etcd lease or a lost lock.
export interface Incident {
  n: number;
  at: number;
  what: "session" | "lock" | "lease";
  name: string; // the id of the session or lease, the lock's path
  why: string; // a sentence
}

// GET /v1/history?after=N
export interface History {
  points: Point[];
  masters: MasterChange[];
  incidents: Incident[]; // none for readers on other machines
  next: number; // for `after`
}

// GET /v1/nodes?path=&prefix=&after=NAME: 200 children at a time
export interface Nodes {
  path: string;
  children: {
    name: string; // the only field if the cell refuses this reader the node's stat
    children?: number;
    bytes?: number;
    ephemeral?: boolean;
    lock?: string | null; // "locked, generation 17"
    rights?: string | null; // "anybody: read · sasl:alice: all"
  }[];
  more: boolean;
}

// GET /v1/node?path=
export interface Node {
  path: string;
  version: number;
  children: number;
  ephemeral_owner: string | null;
  created: number;
  modified: number;
  created_zxid: string;
  modified_zxid: string;
  rights: { who: string; may: string }[] | null; // may: "read, write", "all", "nothing"
  data: string | null; // as base64, 64 KiB at most; null: this reader may not read it
  bytes: number;
  watchers: number | null;
}

// GET /v1/sessions?find=TEXT: those that have the text in their id, client, user or locks. 1,000 at most.
export interface Sessions {
  sessions: Session[];
  more: boolean;
}
export interface Session {
  id: string;
  client: string | null; // address, for clients of the lock service and of the replica that answers
  user: string | null;
  timeout_ms: number;
  ephemerals: number;
  locks: string[]; // 100 at most
}

// GET /v1/locks: those that somebody waits for first. 1,000 at most, each with up to 100 holders and 100 waiters.
export interface Lock {
  path: string;
  mode: "exclusive" | "shared";
  holders: { session: string; client: string | null; id?: string | null }[]; // id: as `conclave elect` published it
  waiting: { session: string; client: string | null; since: number | null }[] | null; // the master has not told yet
  generation: string;
  held_since: number | null; // when it last changed from free to held, if the replica that answers saw that
  free_at: number | null; // the lock-delay ends
}
export interface Locks {
  locks: Lock[];
  deadlocks: { sessions: string[]; since: number | null }[];
  more: boolean;
}

// GET /v1/log?after=INDEX: LogEntry[], upwards, 200 at most; without `after` the last ones.
export interface LogEntry {
  index: number;
  ballot: string;
  zxid: string;
  at: number | null;
  text: string; // "set /app/config"
  by: string | null; // the client's address or its session
}

// GET /v1/registry: Machine[]; 404 if there is no agent to ask.
export interface Machine {
  name: string;
  address: string;
  state: string;
  heard_ms: number | null;
  services: { name: string; port: number; well: boolean; why: string }[];
}

// GET /v1/transactions: Transaction[]
export interface Transaction {
  name: string;
  state: string; // a sentence
  databases: string[];
  since: number | null;
}

// POST /v1/follow: 202 {follow: N}; from then on the next write is recorded. GET /v1/follow?follow=N: 202 until
// somebody has written, then 200 with the recording (docs/internals/formats/recording.md).
export interface Following {
  follow: number;
}

// POST /v1/login {user, password}, with {as: "etcd"} for a user of the etcd v3 API. POST /v1/logout ends it.
export interface Login {
  token: string; // sent as "X-Conclave-Token: TOKEN" or "Authorization: Bearer TOKEN"
  user: string;
}

// POST /v1/change: then {ok: true, version}. 409: the node has another version, or is there already.
export interface Change {
  what: "create" | "set" | "remove" | "hand_over";
  path: string; // hand_over: the replica
  data?: string; // base64
  version?: number;
}

// Of every refusal, with its status.
export interface Refusal {
  error: string;
}
