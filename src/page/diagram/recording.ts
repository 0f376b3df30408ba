// A recording (docs/internals/formats/recording.md) as the page needs it: lines, messages and moments. Times are in µs. Texts are
// ready to be shown, but for names of places and the head.

import { visible } from "../parts/words";

export type Look = "line" | "lead" | "seek" | "join" | "hold" | "wait" | "belief" | "stuck" | "still" | "off" | "done"
  | "undone";

export interface Place {
  name: string;
  title: string;
  note: string;
  may_suffer?: string;
}

export interface Message {
  id: number; // negative for a retransmission
  from: number; // places, by their order
  to: number;
  sent: number;
  ended: number; // it has arrived, is lost, or the run is over
  fate: "got" | "lost" | "blocked" | "under way"; // blocked by a partition
  type: string;
  text: string;
  ballot: string;
  background: boolean;
  refusal: boolean;
}

// What a place is for some time.
export interface Span {
  place: number;
  from: number;
  to: number;
  is: string;
  look: Look;
  ballot: string;
  why: string;
}

export interface Mark {
  place: number;
  at: number;
  mark: string;
  text: string;
}

export interface Write {
  place: number;
  from: number;
  to: number;
}

// A step of the story; `wrong`: something that a checker found.
export interface Step {
  at: number;
  title: string;
  text: string;
  wrong: boolean;
  told?: boolean; // by a `say` in the script
}

export type LogEvent = { at: number; place: number } &
  ({ entry: number; ballot: string; text: string } | { cut_log: number } | { applied: number });

export interface LockEvent {
  at: number;
  lock: string;
  holder: string;
  waiting: string[];
  generation: string;
  note: string;
}

export interface Cut {
  from: number;
  to: number;
  since: number;
  until: number;
}

export interface Run {
  title: string;
  question: string;
  head: Record<string, string>; // "engine", "seed", "script" ...
  origin: number; // the time that is shown as 0; it is before `begin` in a part of a run
  begin: number;
  end: number;
  leftOut: number;
  places: Place[];
  messages: Message[];
  spans: Span[];
  marks: Mark[];
  writes: Write[];
  steps: Step[];
  log: LogEvent[];
  locks: LockEvent[];
  cuts: Cut[];
  curves: Map<string, [number, number][]>;
  rounds: string[]; // of ballots, in order of their first use in what is drawn
}

// "2" of "2.5": the term or epoch, in which one replica at most leads.
export const roundOf = (ballot: string) => ballot.split(".")[0];

// "ballot 2.5", or in the algorithm's own word "term 2" or "epoch 2".
export const ballotText = (run: Run, ballot: string): string =>
  run.head.round ? `${visible(run.head.round)} ${roundOf(ballot)}` : `ballot ${ballot}`;

// The part of a run between two moments, to be drawn by itself.
export function partOf(run: Run, begin: number, end: number): Run {
  const within = (at: number) => begin <= at && at < end;
  return { ...run, begin, end, writes: [], messages: run.messages.filter((it) => within(it.sent)),
    marks: run.marks.filter((it) => within(it.at)) };
}

// The colour of a ballot: 1, 2, 3 in turn by its round, 0 without one.
export function colour(run: Run, ballot: string): number {
  const index = run.rounds.indexOf(roundOf(ballot));
  return index < 0 ? 0 : (index % 3) + 1;
}

// The step that a moment belongs to: the last one that has begun, or -1.
export function stepAt(run: Run, now: number): number {
  let last = -1;
  run.steps.forEach((step, index) => { if (step.at <= now) last = index; });
  return last;
}
