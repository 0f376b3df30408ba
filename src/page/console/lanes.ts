// The last half hour of each replica as a line: which part it had, and in which ballot. Pure.
import { roundOf } from "../diagram/recording";
import type { History, MasterChange, Point } from "./api";

export const SHOWN_MS = 30 * 60_000;
const KEPT = 100;
const SILENCE_MS = 25_000; // there is a point every 10 s; without two of them nobody knows what was

export interface Stretch {
  from: number; // shares of the width
  to: number;
  part: string;
  ballot: string;
}

// The axis is as long as there is data, in whole minutes.
export const shownMs = (points: Point[], now: number): number =>
  Math.min(Math.max(Math.ceil((now - (points[0]?.at ?? now)) / 60_000), 1) * 60_000, SHOWN_MS);

const share = (at: number, now: number, shown: number): number => Math.max(0, Math.min(1, 1 - (now - at) / shown));

export function lane(points: Point[], id: string, now: number): Stretch[] {
  const stretches: Stretch[] = [], shown = shownMs(points, now);
  points.forEach((point, i) => {
    const replica = point.replicas.find((one) => one.id === id);
    const next = points[i + 1]?.at ?? now;
    const from = share(point.at, now, shown), to = share(Math.min(next, point.at + SILENCE_MS), now, shown);
    if (!replica || to <= from) return;
    const last = stretches[stretches.length - 1];
    if (last && last.part === replica.part && last.ballot === replica.ballot && from - last.to < 1e-6) last.to = to;
    else stretches.push({ from, to, part: replica.part, ballot: replica.ballot });
  });
  return stretches;
}

// Where a master was lost: it led, and then nobody reached it.
export const losses = (stretches: Stretch[]): number[] =>
  stretches.filter(({ part }, i) => part === "master" && stretches[i + 1]?.part === "unreachable").map(({ to }) => to);

// Changes of the master as shares of the width.
export function changes({ points, masters }: History, now: number): { at: number; ms: number }[] {
  const shown = shownMs(points, now);
  return masters.filter(({ at }) => now - at < shown).map(({ at }) => ({ at: share(at, now, shown), ms: at }));
}

// A change comes again when another replica has told more of its reason.
const mended = (known: MasterChange[], next: MasterChange[]): MasterChange[] =>
  known.filter(({ ballot }) => next.every((change) => change.ballot !== ballot)).concat(next)
    .sort((a, b) => a.at - b.at).slice(-KEPT);

// What is new joins what is known; what is no longer shown goes.
export function joined(known: History, next: History): History {
  // The server has begun anew, and counts from there.
  if (next.next < known.next) return { ...next, next: 0 };
  const points = known.points.concat(next.points), last = points[points.length - 1]?.at ?? 0;
  return {
    points: points.filter(({ at }) => last - at <= SHOWN_MS),
    masters: mended(known.masters, next.masters),
    incidents: known.incidents.concat(next.incidents).slice(-KEPT),
    next: next.next,
  };
}

// Three colours in turn, in the order in which ballots were seen, so that a ballot keeps its own.
export class Colours {
  readonly seen: string[] = [];

  of(ballot: string): number {
    if (!ballot) return 0;
    const round = roundOf(ballot);
    if (!this.seen.includes(round)) this.seen.push(round);
    return 1 + this.seen.indexOf(round) % 3;
  }
}
