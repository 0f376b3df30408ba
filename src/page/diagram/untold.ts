// Generates the steps of a run without a story from its faults, requests and elections. Pure.
import type { Run, Step } from "./recording";

const WORDS: Record<string, string> = { kill: "crashes", start: "restarts", suspect: "suspects a failure" };
const WITH_TEXT = ["request", "chosen", "refused"];

export function untold(run: Run): Step[] {
  const steps: Step[] = [], name = (place: number) => run.places[place].title;
  const tell = (at: number, title: string, text = "") => { if (at >= run.begin) steps.push({ at, title, text, wrong: false }); };
  for (const { at, place, mark, text } of run.marks) {
    if (WORDS[mark]) tell(at, `${name(place)} ${WORDS[mark]}`, text);
    if (WITH_TEXT.includes(mark) && text) tell(at, `${name(place)}: ${text}`);
  }
  const before = new Map<number, string>();
  for (const it of run.spans) {
    const isNew = before.get(it.place) !== it.look;
    // A process resumes with the role that it had. While it is paused, it can still crash or lose its lock.
    const resumes = before.get(it.place) === "still" && !["still", "off", "belief"].includes(it.look);
    if (resumes) tell(it.from, `${name(it.place)} resumes`);
    else if (it.look === "lead" || (it.look === "hold" && isNew)) tell(it.from, `${name(it.place)}: ${it.is}`, it.why);
    if (it.look === "still" && isNew) tell(it.from, `${name(it.place)} is paused`, it.why);
    if (it.look === "line" && before.get(it.place) === "lead") tell(it.from, `${name(it.place)} steps down`, it.why);
    before.set(it.place, it.look);
  }
  const links = new Map<number, Set<string>>(); // cut at the same moment
  for (const { from, to, since } of run.cuts) {
    links.set(since, (links.get(since) ?? new Set<string>()).add(`${name(Math.min(from, to))} and ${name(Math.max(from, to))}`));
  }
  for (const [at, cut] of links) tell(at, "Network partition", `Messages do not arrive between ${[...cut].join(", ")}.`);
  for (const at of new Set(run.cuts.map(({ until }) => until))) if (at !== Infinity) tell(at, "The partition heals");
  return steps.sort((a, b) => a.at - b.at);
}
