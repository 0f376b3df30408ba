// The words in a drawing whose time goes to the right. Pure.
import { span as timeText } from "../parts/words";
import { ballotText, colour, Look, Mark, Message, Run, Span, Write } from "./recording";
import { Box, cut, Measure, Room } from "./words";

const AGAIN = 130; // px after which the same word is of use again
const ABOVE = -9, BELOW = 18; // from a line to the words at it

// How the words of a line look; a plain line has none. "ballot": in its colour, and named.
const LOOKS: Partial<Record<Look, string>> = {
  lead: "bold ballot", hold: "bold", belief: "bold bad", stuck: "bold warn", done: "bold good", undone: "bold",
  seek: "ballot", join: "ballot", wait: "soft", still: "soft",
};

export type Point = (t: number, place: number) => [number, number];

const at = (x: number, y: number) => [{ x: x + 1, y: y + ABOVE }, { x: x + 1, y: y + BELOW }];

export function labelMarks(marks: Mark[], point: Point, room: Room): void {
  const looks: Record<string, string> = { chosen: "good", start: "soft", saved: "soft", request: "soft" };
  for (const it of marks) {
    const [x, y] = point(it.at, it.place);
    const before = [{ x: x - 9, y: y - 8, ends: true }, { x: x - 9, y: y + 17, ends: true }];
    const after = [{ x: x + 9, y: y + 17 }, { x: x + 9, y: y - 8 }];
    const places = it.mark === "chosen" ? [...before, ...after] : [...after, ...before];
    room.put(it.text, looks[it.mark] ?? "bad", it.at, places);
  }
}

// What places become. What matters more finds its room first.
export function labelSpans(run: Run, spans: Span[], point: Point, room: Room): void {
  const placed = new Map<string, number[]>(), ballots = new Set<string>();
  const rank = ({ look }: Span) => (LOOKS[look]?.startsWith("bold") ? 0 : 1);
  for (const it of [...spans].sort((a, b) => rank(a) - rank(b))) {
    const look = LOOKS[it.look], key = `${it.place} ${it.is}`, when = Math.max(it.from, run.begin);
    const [x, y] = point(when, it.place), before = placed.get(key) ?? [];
    if (look === undefined || before.some((other) => Math.abs(other - x) < AGAIN)) continue;
    placed.set(key, [...before, x]);
    const name = look.replace("ballot", `t${colour(run, it.ballot)}`);
    const isNew = name !== look && it.ballot && !ballots.has(it.ballot);
    if (isNew && room.put(`${it.is}, ${ballotText(run, it.ballot)}`, name, when, at(x, y))) ballots.add(it.ballot);
    else room.put(it.is, name, when, at(x, y));
  }
}

export function labelWrites(writes: Write[], point: Point, room: Room): void {
  for (const it of writes) room.put(`disk ${timeText(it.to - it.from)}`, "soft", it.from, at(...point(it.from, it.place)));
}

// Along its arrow, on either side. A type is named again some way on; types not named yet come first.
export function labelMessages(arrows: { message: Message; ends: Box }[], room: Room, measure: Measure): void {
  const PARTS = [0.5, 0.36, 0.64, 0.24, 0.78];
  const named = new Map<string, number[]>();
  const first = arrows.filter(({ message: { type } }) => !named.has(type) && named.set(type, []));
  for (const { message, ends: [x0, y0, x1, y1] } of [...first, ...arrows]) {
    const before = named.get(message.type)!;
    if (Math.hypot(x1 - x0, y1 - y0) < 22 || before.some((x) => Math.abs(x - x0) < AGAIN)) continue;
    const reach = message.fate === "lost" ? 0.55 : 1;
    const places = PARTS.flatMap((part) => {
      const x = x0 + (x1 - x0) * part * reach, y = y0 + (y1 - y0) * part * reach + 4;
      return [{ x: x + 6, y }, { x: x - 6, y, ends: true }];
    });
    if (room.put(cut(message.type, 120, measure), "soft", message.sent, places)) before.push(x0);
  }
}
