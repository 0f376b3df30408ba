import { deepEqual } from "node:assert/strict";
import { test } from "node:test";
import { parse } from "./parse";
import { Look } from "./recording";

// Returns the events of a replica that has these looks one after the other.
function events(...looks: Look[]): string[] {
  const head = { recording: 1, end: 100, places: [{ name: "1", title: "R" }] };
  const lines = [head, ...looks.map((look, t) => ({ t, at: "1", is: look, look }))];
  return parse(lines.map((line) => JSON.stringify(line)).join("\n")).steps.map(({ title }) => title);
}

test("a leader or holder that resumes is not announced again", () => {
  deepEqual(events("lead", "still", "lead", "line"), ["R: lead", "R is paused", "R resumes", "R steps down"]);
  deepEqual(events("hold", "still", "hold"), ["R: hold", "R is paused", "R resumes"]);
  deepEqual(events("line", "still", "line", "lead"), ["R is paused", "R resumes", "R: lead"]);
});

test("a paused process that crashes or loses its lock does not resume", () => {
  deepEqual(events("line", "still", "off"), ["R is paused"]);
  deepEqual(events("hold", "still", "belief"), ["R: hold", "R is paused"]);
});
