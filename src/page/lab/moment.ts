// What is so at one moment of a run. Pure.
import { Message, Run, Span } from "../diagram/recording";

export interface Entry {
  ballot: string;
  text: string;
}

export interface Log {
  place: number;
  entries: Map<number, Entry>;
  applied: number;
}

// The places, each with what it is.
export function states(run: Run, now: number): (Span | undefined)[] {
  const out: (Span | undefined)[] = run.places.map(() => undefined);
  for (const span of run.spans) if (span.from <= now) out[span.place] = span;
  return out;
}

export function logs(run: Run, now: number): Log[] {
  const out = new Map<number, Log>();
  for (const { place } of run.log) if (!out.has(place)) out.set(place, { place, entries: new Map(), applied: 0 });
  for (const event of run.log) {
    if (event.at > now) break;
    const log = out.get(event.place)!;
    if ("entry" in event) log.entries.set(event.entry, { ballot: event.ballot, text: event.text });
    else if ("applied" in event) log.applied = event.applied;
    else for (const index of [...log.entries.keys()]) if (index >= event.cut_log) log.entries.delete(index);
  }
  return [...out.values()].sort((a, b) => a.place - b.place);
}

// Returns a short name for a log entry, such as "v1", "no-op" or "session".
export function entryLabel(text: string): string {
  if (text.length < 7) return text;
  if (text.startsWith("epoch start")) return "start";
  return (/^create \/(v\d+) /.exec(text) ?? /^\w+ (session) /.exec(text))?.[1] ?? text.split(" ")[0].slice(0, 7);
}

// The names of the voters by the last membership that a replica has applied; undefined before the first change.
export function voters(run: Run, now: number): string[] | undefined {
  const applied = logs(run, now).flatMap((log) => [...log.entries].filter(([index]) => index <= log.applied));
  return applied.filter(([, { text }]) => text.startsWith("voters ")).sort((a, b) => a[0] - b[0]).pop()?.[1].text.split(" ").slice(1);
}

// The places that a place cannot reach, or that cannot reach it.
export function cutFrom(run: Run, now: number, place: number): number[] {
  const cuts = run.cuts.filter(({ from, to, since, until }) => (from === place || to === place) && since <= now && now < until);
  return [...new Set(cuts.map(({ from, to }) => (from === place ? to : from)))].sort((a, b) => a - b);
}

export function locks(run: Run, now: number): Run["locks"] {
  return [...new Map(run.locks.filter((it) => it.at <= now).map((it) => [it.lock, it])).values()];
}

// The last message that has arrived, at a place if one is named.
export function lastArrived(run: Run, now: number, place?: number): Message | undefined {
  let last: Message | undefined;
  for (const it of run.messages) {
    if (it.fate !== "got" || it.ended > now || it.sent < run.begin || it.background) continue;
    if ((place === undefined || it.to === place) && it.ended >= (last?.ended ?? 0)) last = it;
  }
  return last;
}

// Where the run can be stopped: at the steps of its story, or at all that happens.
export function stops(run: Run, every: boolean): number[] {
  const times = run.steps.map((step) => step.at);
  if (every || times.length === 0) {
    for (const it of run.messages) if (every || !it.background) times.push(it.sent, it.ended);
    for (const it of run.spans) times.push(it.from);
    for (const it of run.marks) times.push(it.at);
  }
  for (const [t] of [...run.curves.values()][0] ?? []) times.push(t);
  return [...new Set([run.begin, ...times.filter((t) => t >= run.begin && t <= run.end), run.end])].sort((a, b) => a - b);
}
