import { deepEqual, equal } from "node:assert/strict";
import { test } from "node:test";
import { parse } from "../diagram/parse";
import { Run, stepAt } from "../diagram/recording";
import { moments, together } from "./alignment";
import { stops } from "./moment";

function story(begin: number, steps: number[], end: number, ...more: object[]): Run {
  const lines = [{ recording: 1, begin, end }, ...steps.map((t) => ({ t, say: "A step" })), ...more];
  return parse(lines.map((line) => JSON.stringify(line)).join("\n"));
}

test("all engines are at the same step at every moment", () => {
  const runs = [story(5, [10, 300, 330], 400), story(9, [14, 700, 707], 720), story(0, [20, 23, 500], 600)];
  const all = together(runs);
  deepEqual(stops(all, false).map((now) => moments(runs, now)),
    [[5, 9, 0], [10, 14, 20], [300, 700, 23], [330, 707, 500], [400, 720, 600]]);
  for (let now = all.begin; now <= all.end; ++now) {
    equal(new Set(moments(runs, now).map((at, n) => stepAt(runs[n], at))).size, 1, `at ${now}`);
  }
});

test("every step can be reached if one story ends early or has a finding", () => {
  const short = story(0, [10], 90, { t: 3, found: "Wrong" }, { t: 50, story_ends: "Why." });
  const long = story(0, [17, 30, 200], 210);
  for (const runs of [[short, long], [long, short]]) {
    runs.forEach((run, n) => {
      const reached = stops(together(runs), false).map((now) => stepAt(run, moments(runs, now)[n]));
      deepEqual([...new Set(reached)], [-1, 0, 1, 2]);
    });
  }
});
