// Who waits for whom, in words. Pure.
import type { Lock, Locks } from "./api";

interface Waiter {
  session: string;
  client: string | null;
  id?: string | null;
}

export function nameOf(who: Waiter): string {
  return who.id ?? who.client ?? `session ${who.session}`;
}

// Not every place in the locks tells where the client is.
function find(session: string, locks: Lock[]): Waiter {
  const places = locks.flatMap((lock): Waiter[] => [...lock.holders, ...lock.waiting ?? []]);
  const own = places.filter((one) => one.session === session);
  return own.find(({ id }) => id) ?? own.find(({ client }) => client !== null) ?? { session, client: null };
}

// "a and b wait for each other", "a waits for b, b for c, and c for a".
export function deadlock(sessions: string[], locks: Lock[]): string {
  const names = sessions.map((session) => nameOf(find(session, locks)));
  if (names.length === 1) return `${names[0]} waits for itself`;
  if (names.length === 2) return `${names[0]} and ${names[1]} wait for each other`;
  const each = names.map((name, i) => `${name}${i ? "" : " waits"} for ${names[(i + 1) % names.length]}`);
  return `${each.slice(0, -1).join(", ")}, and ${each[each.length - 1]}`;
}

const isWaitedFor = (lock: Lock): boolean => !!lock.waiting?.length;

// Locks that somebody waits for first, then in the order of their paths.
export const ordered = ({ locks }: Locks): Lock[] => [...locks].sort((a, b) =>
  Number(isWaitedFor(b)) - Number(isWaitedFor(a)) || (a.path < b.path ? -1 : Number(a.path > b.path)));
