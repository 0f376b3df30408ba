// The story of a run that nobody has written one for: its faults, and who leads. Pure.
import type { Run, Step } from "./recording";

const WORDS: Record<string, string> = { kill: "crashes", start: "restarts", suspect: "suspects a failure" };
const STEPS_MAX = 200;

export function untold(run: Run): Step[] {
  const steps: Step[] = [], name = (place: number) => run.places[place].title;
  const tell = (at: number, title: string, text = "") => { if (at > run.begin) steps.push({ at, title, text, wrong: false }); };
  for (const { at, place, mark, text } of run.marks) if (WORDS[mark]) tell(at, `${name(place)} ${WORDS[mark]}`, text);
  for (const it of run.spans) {
    if (it.look === "lead") tell(it.from, `${name(it.place)}: ${it.is}`, it.why);
    if (it.look === "still") tell(it.from, `${name(it.place)} is paused`, it.why);
  }
  const links = new Map<number, string[]>(); // cut at the same moment
  for (const { from, to, since } of run.cuts) links.set(since, [...(links.get(since) ?? []), `${name(from)} to ${name(to)}`]);
  for (const [at, cut] of links) tell(at, "Network partition", `Messages are dropped from ${cut.join(", from ")}.`);
  return steps.sort((a, b) => a.at - b.at).slice(0, STEPS_MAX);
}
