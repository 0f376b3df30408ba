import { deepEqual, ok } from "node:assert/strict";
import { test } from "node:test";
import { draw } from "./layout";
import { islands } from "./partitions";
import { parse } from "./parse";
import { Cut } from "./recording";

const apart = (some: number[], others: number[]): Cut[] =>
  some.flatMap((a) => others.flatMap((b) => [[a, b], [b, a]])).map(([from, to]) => ({ from, to, since: 10, until: 50 }));

test("the smaller side of a partition is marked", () => {
  const marked = (cuts: Cut[]) => islands(cuts, 0, 99).map(({ first, last }) => [first, last]);
  deepEqual(islands(apart([0, 2], [1]), 20, 99), [{ first: 1, last: 1, since: 20, until: 50 }]);
  deepEqual(marked(apart([0, 1, 2], [3, 4])), [[3, 4]]);
  deepEqual(marked(apart([0, 3], [1, 2, 4])), [[0, 0], [3, 3]]);
  deepEqual(marked([...apart([0], [1, 2, 3]), ...apart([1], [2, 3])]), [[0, 0], [1, 1]]);
});

test("an arrow stops at a partition, and is drawn again if the message arrives after it heals", () => {
  const send = (id: number, from: string, to: string, sent: number, got: number) =>
    [{ t: sent, send: id, from, to }, { t: got, got: id }];
  const links = (t: number, link: string) => ["ab", "ba", "ac", "ca"].map(([from, to]) => ({ t, link, from, to }));
  const events = [...links(10, "cut"), ...links(50, "healed"), ...send(1, "a", "c", 1, 5), ...send(2, "a", "c", 20, 54),
    ...send(3, "b", "c", 21, 25), ...send(4, "c", "a", 30, 54), ...send(5, "a", "b", 60, 64)].sort((a, b) => a.t - b.t);
  const head = { recording: 1, end: 99, places: [..."abc"].map((name) => ({ name, title: "Replica" })) };
  const run = parse([head, ...events].map((line) => JSON.stringify(line)).join("\n"));
  deepEqual(run.messages.map(({ id, sent, fate }) => `${id} ${sent} ${fate}`),
    ["1 1 got", "2 20 blocked", "3 21 got", "4 30 blocked", "-2 50 got", "-4 50 got", "5 60 got"]);
  for (const vertical of [false, true]) {
    const { messages, lanes } = draw(run, { width: 400, vertical, linear: false, every: true, type: "", measure: () => 9 });
    const [out, back] = messages.filter(({ message }) => message.fate === "blocked").map(({ ends }) => ends[vertical ? 2 : 3]);
    ok(out === back && lanes[0] < out && out < lanes[1]);
  }
});
