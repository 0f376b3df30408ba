// Finds the places that a network partition cuts off, and the messages that it blocks. Pure.
import type { Cut, Message } from "./recording";

// The neighbouring places from `first` to `last` are cut off together.
export interface Island {
  first: number;
  last: number;
  since: number;
  until: number;
}

// Chooses one end of every cut link, and prefers places with many of them. That is the smaller side of a partition.
function smallerSide(cuts: Cut[]): number[] {
  const side: number[] = [];
  while (cuts.length > 0) {
    const counts = new Map<number, number>();
    for (const { from, to } of cuts) for (const place of [from, to]) counts.set(place, (counts.get(place) ?? 0) + 1);
    const [[place]] = [...counts].sort((a, b) => b[1] - a[1] || a[0] - b[0]);
    side.push(place);
    cuts = cuts.filter(({ from, to }) => from !== place && to !== place);
  }
  return side.sort((a, b) => a - b);
}

export function islands(cuts: Cut[], begin: number, end: number): Island[] {
  const changes = cuts.flatMap(({ since, until }) => [since, until]).filter((t) => begin < t && t < end);
  const times = [...new Set([begin, ...changes, end])].sort((a, b) => a - b);
  return times.slice(1).flatMap((until, n) => {
    const since = times[n], active = cuts.filter((cut) => cut.since <= since && since < cut.until);
    const found: Island[] = [];
    for (const place of smallerSide(active)) {
      const neighbour = found.find(({ last }) => last === place - 1);
      const isApart = active.some(({ from, to }) => Math.min(from, to) === place - 1 && Math.max(from, to) === place);
      if (neighbour && !isApart) neighbour.last = place;
      else found.push({ first: place, last: place, since, until });
    }
    return found;
  });
}

// Like TCP, the simulated network can deliver a message after a partition heals. Such a message becomes two: one that
// the partition blocks, and its retransmission, which has the negated ID.
export function withBlocked(messages: Message[], cuts: Cut[]): Message[] {
  if (cuts.length === 0) return messages;
  const delays = messages.filter(({ fate }) => fate === "got").map(({ sent, ended }) => ended - sent);
  const latency = delays.sort((a, b) => a - b)[delays.length >> 1] ?? 0;
  return messages.flatMap((message): Message[] => {
    const { id, from, to, sent, ended, fate } = message;
    const cut = cuts.find((it) => it.from === from && it.to === to && sent < it.until
      && it.since <= Math.min(ended, sent + 2 * latency));
    if (!cut || (fate === "got" && ended < cut.until)) return [message];
    const stopped = Math.min(Math.max(sent + Math.round(latency / 2), cut.since), ended, cut.until);
    const blocked: Message = { ...message, fate: "blocked", ended: stopped };
    if (fate !== "got") return [blocked];
    return [blocked, { ...message, id: -id, sent: Math.max(cut.until, ended - latency) }];
  }).sort((a, b) => a.sent - b.sent);
}
