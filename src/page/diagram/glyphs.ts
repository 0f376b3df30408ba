// How lines of places, marks and messages look: what each means is said by its shape first, and by its colour.
import type { Look } from "./recording";

export interface Shape {
  tag: "path" | "rect" | "circle";
  at: Record<string, string | number>;
}

const round = (value: number): number => Math.round(value * 10) / 10;
const path = (look: string, d: string): Shape => ({ tag: "path", at: { class: look, d } });

const THICK: Partial<Record<Look, number>> = {
  lead: 9, join: 7, hold: 9, belief: 9, stuck: 11, still: 9, done: 9, undone: 9,
};

export function bar(look: string, x: number, y: number, wide: number, high: number): Shape {
  const at = { x: round(x), y: round(y), width: round(wide), height: round(high) };
  return { tag: "rect", at: { class: look, ...at, rx: 1.5 } };
}

// A piece of a place's line from one end to the other, along x or along y.
export function line(
  look: Look, ballot: number, from: number, to: number, across: number, vertical: boolean,
): Shape | null {
  if (look === "off") return null;
  const thick = THICK[look], long = Math.max(to - from, 0.5), kind = `${look} b${ballot}`;
  if (!thick) {
    const [x, y] = vertical ? [across, from] : [from, across];
    return path(kind, `M${round(x)} ${round(y)}${vertical ? "v" : "h"}${round(long)}`);
  }
  const side = across - thick / 2;
  return vertical ? bar(kind, side, from, thick, long) : bar(kind, from, side, long, thick);
}

const MARKS: Record<string, string> = {
  kill: "m-5 -5l10 10m0 -10l-10 10",
  start: "m-4 0a4 4 0 1 1 8 0a4 4 0 1 1 -8 0z",
  chosen: "m0 -6.5l6.5 6.5l-6.5 6.5l-6.5 -6.5z",
  refused: "m-6 0a6 6 0 1 1 12 0a6 6 0 1 1 -12 0zm3 -1v2h6v-2z",
  saved: "m-4.5 -4.5h9v9h-9z",
  request: "m0 6l6.5 -11h-13z",
  suspect: "m0 -6l6.5 11h-13z",
};

export function mark(kind: string, x: number, y: number): Shape {
  return path(`mark ${kind}`, `M${round(x)} ${round(y)}${MARKS[kind] ?? MARKS.saved}`);
}

// A message from one point to another. One that does not arrive ends on its way, with a cross if it is lost. One
// that is "stopped" has its cross at the second point.
export function arrow(look: string, fate: string, x0: number, y0: number, x1: number, y1: number): Shape {
  const size = Math.hypot(x1 - x0, y1 - y0) || 1, x = (x1 - x0) / size, y = (y1 - y0) / size;
  const at = (along: number, aside = 0) => `${round(x0 + x * along - y * aside)} ${round(y0 + y * along + x * aside)}`;
  if (fate === "lost" || fate === "stopped") {
    const end = fate === "lost" ? size * 0.55 : size;
    return path(`arrow lost ${look}`, `M${at(4)}L${at(end)}M${at(end)}m-3.5 -3.5l7 7m0 -7l-7 7`);
  }
  if (fate !== "got") return path(`arrow ${look}`, `M${at(4)}L${at(size - 3)}`);
  const head = `M${at(size - 3)}L${at(size - 9.5, 2.7)}L${at(size - 9.5, -2.7)}Z`;
  return path(`arrow ${look}`, `M${at(4)}L${at(size - 8)}${head}`);
}
