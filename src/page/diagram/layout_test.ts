import { deepEqual, equal, ok } from "node:assert/strict";
import { test } from "node:test";
import { choose, periodOf } from "./choice";
import { draw, Options } from "./layout";
import { parse } from "./parse";
import { Run } from "./recording";

const OPTIONS: Options = { width: 770, vertical: false, linear: false, every: true, type: "",
  measure: (text, bold) => text.length * (bold ? 6.6 : 6) };
const LOOKS = ["line", "lead", "seek", "join", "hold", "wait", "belief", "stuck", "still", "off", "done", "undone"];

// A run of some places that send, change, write and crash at random moments, some of them far apart.
function random(seed: number, messages: number): Run {
  const next = (below: number) => (seed = (seed * 48271) % 2147483647) % below;
  const title = (n: number) => `${n % 2 ? "Replica" : "Program"} ${n}`;
  const places = Array.from({ length: 2 + next(6) }, (_, n) => ({ name: `${n}`, title: title(n) }));
  const events: { t: number }[] = places.map(({ name }) => ({ t: 0, at: name, is: "follower", ballot: "1.1" }));
  let t = 1000;
  for (let id = 1; id <= messages; ++id) {
    t += next(9) ? next(800) : next(3000000);
    const at = `${next(places.length)}`, to = `${next(places.length)}`, ballot = `${next(5)}.1`;
    events.push({ t, send: id, from: at, to, type: `Type ${next(9)}`, ballot, background: !next(3) } as never);
    if (next(12)) events.push({ t: t + 200 + next(300), [next(9) ? "got" : "lost"]: id } as never);
    if (!next(4)) events.push({ t, at, is: "a word or two", look: LOOKS[next(LOOKS.length)], ballot } as never);
    if (!next(7)) events.push({ t, at, mark: "kill", text: "crash" } as never);
    if (!next(7)) events.push({ t, say: `Something happens to ${at}`, text: "This explains it." } as never);
  }
  events.sort((a, b) => a.t - b.t);
  const head = { recording: 1, title: "Random", begin: 500, end: t + 1000, places };
  return parse([head, ...events].map((it) => JSON.stringify(it)).join("\n"));
}

const RUNS = Array.from({ length: 60 }, (_, seed) => random(seed + 1, 5 + seed * 2));

test("no words cover each other, and none leaves the drawing", () => {
  let count = 0;
  for (const run of RUNS) for (const linear of [false, true]) {
    const { words, width, height } = draw(run, { ...OPTIONS, linear });
    count += words.length;
    words.forEach(({ box: [left, top, right, bottom], text }, n) => {
      ok(left >= 0 && top >= 0 && right <= width && bottom <= height, text);
      const other = words.slice(n + 1).find(({ box: [x0, y0, x1, y1] }) => left < x1 && x0 < right && top < y1 && y0 < bottom);
      ok(!other, `"${text}" and "${other?.text}"`);
    });
  }
  ok(count > 1000, `${count} words`);
});

test("dots of the story do not cover each other", () => {
  for (const run of [...RUNS, random(1, 600)]) for (const vertical of [false, true]) {
    const { dots } = draw(run, { ...OPTIONS, vertical, width: vertical ? 340 : 770 });
    ok(dots.every(({ x, y }) => x >= 0 && y >= 0));
    dots.slice(1).forEach(({ x, y, step }, n) => ok((vertical ? y - dots[n].y : x - dots[n].x) >= 17, `${step}`));
  }
});

test("time goes one way, and long silence is folded", () => {
  for (const run of RUNS) {
    const { scale } = draw(run, OPTIONS);
    let before = -1;
    for (let t = run.begin; t <= run.end; t += (run.end - run.begin) / 97) {
      const place = scale.place(t);
      ok(place >= before);
      ok(Math.abs(scale.place(scale.time(place)) - place) < 0.01);
      before = place;
    }
    for (const fold of scale.folds) ok(fold.to - fold.from < 40 && fold.time > 5000);
  }
  ok(RUNS.some((run) => draw(run, OPTIONS).scale.folds.length > 3));
});

test("a drawing depends on its recording alone", () => {
  for (const seed of [3, 20]) {
    const [one, other] = [1, 2].map(() => draw(random(seed, 60), OPTIONS));
    deepEqual({ ...one, scale: one.scale.end }, { ...other, scale: other.scale.end });
  }
});

test("at most 500 messages are drawn, the rare types first", () => {
  const run = random(5, 3000), [drawn, leftOut] = choose(run, true, "");
  ok(drawn.length > 0 && drawn.length <= 500, `${drawn.length}`);
  equal(leftOut.reduce((sum, [, count]) => sum + count, drawn.length), run.messages.length);
  const [only] = choose(run, true, leftOut[0][0]);
  ok(only.length > 0 && only.every((it) => it.type === leftOut[0][0]));
});

test("each message is drawn with a step, and no step has them all", () => {
  const run = random(7, 100), [all] = choose(run, false, "");
  const bySteps = [...run.steps.map(({ at }) => at), run.end].map((now) => choose(run, false, "", periodOf(run, now))[0]);
  deepEqual(new Set(bySteps.flat()), new Set(all));
  ok(bySteps.every((some) => some.length < all.length / 2));
});

test("what a later format adds is passed over", () => {
  const run = parse('{"recording":1,"title":"x","begin":0,"end":9,"places":[{"name":"1","title":"One"}],"new":1}\n'
    + '{"t":1,"aside":"?"}\n{"t":2,"at":"gone","is":"x"}\n{"t":3,"at":"1","is":"well","look":"line","new":2}\n');
  deepEqual(run.spans.map((it) => [it.is, it.from, it.to]), [["well", 3, 9]]);
});
