// From a recording to shapes: places are lines, messages are arrows, and words stand where there is room. Pure: equal
// recordings give equal drawings, whatever moment is looked at.
import { clockText, span as timeText } from "../parts/words";
import { choose, Period } from "./choice";
import { Dot, dotsAbove, dotsBeside } from "./dots";
import { arrow, bar, line, mark, Shape } from "./glyphs";
import { labelMarks, labelMessages, labelSpans, labelWrites, Point } from "./labels";
import { islands } from "./partitions";
import { colour, Message, Run, Span, Write } from "./recording";
import { logarithmic, Scale, trueToScale } from "./time";
import { Box, Measure, Room, Word } from "./words";

export interface Options {
  width: number; // px
  vertical: boolean; // time runs down, the story stands beside it
  linear: boolean; // true to scale, with an axis
  every: boolean; // heartbeats and the like, too
  type: string; // of the messages to draw, if there are too many
  during?: Period; // only its messages are drawn; the scale is that of the whole run
  measure: Measure;
}

export interface Drawing {
  vertical: boolean;
  width: number;
  height: number;
  scale: Scale;
  lanes: number[]; // where the line of each place is
  ground: Shape[]; // folded time, an axis
  lines: Shape[]; // of places
  messages: { shape: Shape; message: Message; ends: Box }[];
  marks: { shape: Shape; when: number }[];
  words: Word[];
  dots: Dot[];
  leftOut: [string, number][]; // types of messages that are not drawn, and how many
}

function middle(values: number[]): number {
  return [...values].sort((a, b) => a - b)[values.length >> 1] ?? 0;
}

// Of all that is drawn.
function momentsOf(run: Run, spans: Span[], messages: Message[], writes: Write[]): number[] {
  const times = [run.begin, run.end];
  for (const it of run.steps) times.push(it.at);
  for (const it of spans) times.push(it.from);
  for (const it of messages) times.push(it.sent, it.ended);
  for (const it of run.marks) times.push(it.at);
  for (const it of run.cuts) times.push(it.since, it.until);
  for (const it of writes) times.push(it.from, it.to);
  return times.filter((t) => t >= run.begin && t <= run.end).sort((a, b) => a - b);
}

function scaleOf(times: number[], messages: Message[], from: number, to: number): Scale {
  const takes = messages.filter((it) => it.fate === "got").map((it) => it.ended - it.sent).filter((time) => time > 0);
  const gaps = times.slice(1).map((t, n) => t - times[n]).filter((gap) => gap > 0);
  return logarithmic(times, middle(takes) || middle(gaps) || 1, from, to);
}

// Lines of another kind stand apart: "Program b", "Replica 1".
const kindOf = (title: string): string => title.split(" ")[0];

function lanesOf({ places }: Run, first: number, { vertical, linear, width }: Options): number[] {
  const [least, most] = vertical ? [28, 56] : linear ? [50, 50] : [48, 92];
  const gap = Math.min(Math.max((vertical ? Math.max(width - 240, 96) : 200) / (places.length - 1), least), most);
  let at = first;
  return places.map(({ title }, n) => {
    if (n > 0) at += gap;
    if (n > 0 && kindOf(title) !== kindOf(places[n - 1].title)) at += vertical ? 5 : 12;
    return at;
  });
}

function axis(run: Run, scale: Scale, high: number, ground: Shape[], room: Room, measure: Measure): void {
  const about = (run.end - run.begin) / 4, ten = 10 ** Math.floor(Math.log10(about || 1));
  const step = [1, 2, 5, 10].map((times) => times * ten).find((each) => each >= about) ?? ten;
  for (let t = 0; run.begin + t <= run.end; t += step) {
    const x = scale.place(run.begin + t), text = run.origin < run.begin ? clockText(run.begin - run.origin + t) : timeText(t);
    ground.push({ tag: "path", at: { class: "axis", d: `M${Math.round(x)}.5 10V${high - 20}` } });
    room.put(text, "faint", -Infinity, [{ x: Math.max(x - measure(text, false) / 2, 4), y: high - 6 }]);
  }
}

const foldText = (us: number): string => (us >= 95e3 && us < 1e6 ? `${(us / 1e6).toFixed(1)} s` : timeText(us));

export function draw(run: Run, options: Options): Drawing {
  const { width, vertical, linear, every, measure } = options;
  const [all] = choose(run, every, options.type), [messages, leftOut] = choose(run, every, options.type, options.during);
  const spans = run.spans.filter((it) => it.to > run.begin && it.from < run.end);
  const writes = linear || every ? run.writes.filter((it) => it.to >= run.begin) : [];
  const steps = linear ? [] : run.steps;

  // Where everything is: `along` time, and across it.
  const top = vertical ? 12 : steps.length > 0 ? 64 : 24;
  const lanes = lanesOf(run, vertical ? 24 : top, options), last = lanes[lanes.length - 1] ?? top;
  const [from, to] = vertical ? [top, top + Math.max(400, 56 * steps.length)] : [10, width - 16];
  const scale = linear ? trueToScale(run.begin, run.end, from, to)
    : scaleOf(momentsOf(run, spans, all, writes), all, from, to);
  const dots = vertical ? dotsBeside(steps, scale, last + 33, width, measure) : dotsAbove(steps, scale);
  const below = Math.max(scale.end, dots[dots.length - 1]?.y ?? 0);
  const [wide, high] = vertical ? [width, below + 24] : [scale.end + 16, last + 40];
  const point: Point = (t, place) => (vertical ? [lanes[place], scale.place(t)] : [scale.place(t), lanes[place]]);
  const room = new Room(measure, [2, 24, wide, high]);

  const ground = scale.folds.map((fold) => {
    const long = fold.to - fold.from - 6, text = foldText(fold.time);
    if (vertical) return bar("fold", 4, fold.from + 3, last + 10, long);
    room.put(text, "faint", -Infinity, [{ x: (fold.from + fold.to - measure(text, false)) / 2, y: high - 6 }]);
    return bar("fold", fold.from + 3, 34, long, high - 54);
  });
  if (linear) axis(run, scale, high, ground, room, measure);

  const lines: Shape[] = [];
  const cutOff = islands(run.cuts, run.begin, run.end), margin = Math.min((lanes[1] - lanes[0]) / 2 - 1, 23);
  for (const it of cutOff) {
    const begin = scale.place(it.since), long = scale.place(it.until) - begin;
    const side = lanes[it.first] - margin, thick = lanes[it.last] + margin - side;
    lines.push(vertical ? bar("partition", side, begin, thick, long) : bar("partition", begin, side, long, thick));
  }
  // A blocked message ends where it would leave the island of its sender, or else enter that of its receiver.
  const border = ({ from, to, ended }: Message): number => {
    const around = (place: number) =>
      cutOff.find((it) => it.first <= place && place <= it.last && it.since <= ended && Math.min(ended, run.end) <= it.until);
    const own = around(from), island = own ?? around(to);
    if (!island) return (lanes[from] + lanes[to]) / 2;
    return (own ? from < to : to < from) ? lanes[island.last] + margin : lanes[island.first] - margin;
  };
  for (const it of spans) {
    const begin = scale.place(it.from), end = scale.place(it.to), lane = lanes[it.place];
    const shape = line(it.look, colour(run, it.ballot), begin, end, lane, vertical);
    if (shape) lines.push(shape);
    if (shape) room.take([begin, lane - 5, end, lane + 5]); // words keep off the lines
  }
  for (const it of writes) {
    const begin = scale.place(it.from), long = Math.max(scale.place(it.to) - begin, 1), side = lanes[it.place] - 4;
    const during = spans.find((each) => each.place === it.place && each.from <= it.from && it.from < each.to);
    const look = `${linear ? "lead" : "disk"} b${colour(run, during?.ballot ?? "")}`;
    lines.push(vertical ? bar(look, side, begin, 8, long) : bar(look, begin, side, long, 8));
  }
  const seen = run.marks.filter((it) => it.at >= run.begin);
  const marks = seen.map((it) => {
    const [x, y] = point(it.at, it.place);
    room.take([x - 6, y - 6, x + 6, y + 6]);
    return { shape: mark(it.mark, x, y), when: it.at };
  });
  const arrows = messages.map((message) => {
    const ends: Box = [...point(message.sent, message.from), ...point(message.ended, message.to)];
    const look = message.refusal ? "no" : message.background ? "b0 thin" : `b${colour(run, message.ballot)}`;
    const isBlocked = message.fate === "blocked";
    if (isBlocked) ends[vertical ? 2 : 3] = border(message);
    return { shape: arrow(look, isBlocked ? "stopped" : message.fate, ...ends), message, ends };
  });
  if (!vertical) {
    labelMarks(seen, point, room);
    labelSpans(run, spans, point, room);
    if (linear) labelWrites(writes, point, room);
    labelMessages(arrows, room, measure);
  }
  const { words } = room;
  return { vertical, width: wide, height: high, scale, lanes, ground, lines, messages: arrows, marks, words, dots, leftOut };
}
