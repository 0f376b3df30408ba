// Which messages are drawn. Pure.
import type { Message, Run } from "./recording";

const MESSAGES_MAX = 500; // more would say nothing, and take seconds

export type Period = [after: number, until: number];

// The time that leads up to the step at `now`, or to the next one.
export function periodOf({ steps, end }: Run, now: number): Period {
  const times = steps.map(({ at }) => at);
  return [Math.max(-1, ...times.filter((at) => at < now)), Math.min(end, ...times.filter((at) => at >= now))];
}

// One that is sent at the very end belongs to the next step.
const belongs = ({ sent, ended, fate }: Message, [after, until]: Period): boolean =>
  sent < until && (sent >= after || (fate === "got" && ended > after));

// The messages to draw, and the types that are left out with their counts. `every`: heartbeats and the like, too.
// Where there are too many, all of a type or none: the rare ones, or that one `type`.
export function choose(run: Run, every: boolean, type: string, during?: Period): [Message[], [string, number][]] {
  const all = run.messages.filter((it) => it.sent >= run.begin && it.sent < run.end && (every || !it.background)
    && (!during || belongs(it, during)));
  if (all.length <= MESSAGES_MAX) return [all, []];
  const counts = new Map<string, number>();
  for (const it of all) counts.set(it.type, (counts.get(it.type) ?? 0) + 1);
  const types = [...counts].sort((a, b) => a[1] - b[1]);
  let room = MESSAGES_MAX;
  let drawn = types.filter(([, count]) => (room -= count) >= 0).map(([name]) => name);
  if (counts.has(type)) drawn = [type];
  if (drawn.length === 0) drawn = [types[0][0]];
  const messages = all.filter((it) => drawn.includes(it.type)).slice(0, MESSAGES_MAX);
  return [messages, types.filter(([name]) => !drawn.includes(name))];
}
