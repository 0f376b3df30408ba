// Many places: a circle of them, with the messages of the last moments between. Pure.
import { arrow, Shape } from "./glyphs";
import { colour, Look, Message, Run } from "./recording";

export const PLACES_MAX = 12; // more are no lines any longer
const BURST = 10; // times what a message takes: the silence between two rounds
const ARROWS_MAX = 300;

export interface Member {
  place: number;
  x: number;
  y: number;
  look: Look;
  is: string;
  ballot: number;
}

// The messages since the last silence.
export function burst(run: Run, now: number): Message[] {
  const sent = run.messages.filter((it) => it.sent >= run.begin && it.sent <= now && !it.background).slice(-ARROWS_MAX);
  const takes = Math.max(...sent.map((it) => it.ended - it.sent), 1);
  let first = sent.length - 1;
  while (first > 0 && sent[first].sent - sent[first - 1].sent < BURST * takes) --first;
  return sent.slice(Math.max(first, 0));
}

export function circle(run: Run, now: number, size: number): { members: Member[]; arrows: Shape[] } {
  const radius = size / 2 - 22, spans = new Map(run.spans.filter((it) => it.from <= now).map((it) => [it.place, it]));
  const members = run.places.map((_, place): Member => {
    const angle = (2 * Math.PI * place) / run.places.length - Math.PI / 2, span = spans.get(place);
    const [x, y] = [size / 2 + radius * Math.cos(angle), size / 2 + radius * Math.sin(angle)];
    return { place, x, y, look: span?.look ?? "line", is: span?.is ?? "", ballot: colour(run, span?.ballot ?? "") };
  });
  const arrows = burst(run, now).map((it) => {
    const from = members[it.from], to = members[it.to], fate = it.ended <= now ? it.fate : "under way";
    return arrow(it.refusal ? "no" : `b${colour(run, it.ballot)}`, fate === "blocked" ? "lost" : fate,
      from.x, from.y, to.x, to.y);
  });
  return { members, arrows };
}
