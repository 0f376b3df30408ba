// Scripts of runs (src/sim/scenario/interpreter.h), as far as the page changes them. Pure.
import type { Run } from "../diagram/recording";

// As scripts write it, exact to the microsecond: "1.3s", "300us".
export function timeInScript(us: number): string {
  if (us < 1000) return `${us}us`;
  return us < 1e6 ? `${us / 1e3}ms` : `${us / 1e6}s`;
}

const BEFORE_THE_STAGE = /^\s*($|#|(title|engines)\s)/;

// A line `at TIME COMMAND` stands right below the one that begins the stage: times count from there.
export function withFault(script: string, line: string): string {
  const lines = script.split("\n");
  let stage = lines.findIndex((each) => !BEFORE_THE_STAGE.test(each));
  if (stage < 0) stage = lines.length - 1;
  while (/^\s*(at|with-engine)\s/.test(lines[stage + 1] ?? "")) ++stage;
  lines.splice(stage + 1, 0, line);
  return lines.join("\n");
}

const timeOf = (line: string): number => {
  const [, amount, unit] = /^\s*at\s+([\d.]+)(us|ms|s)\s/.exec(line) ?? [];
  return amount ? Math.round(Number(amount) * ({ us: 1, ms: 1e3, s: 1e6 }[unit] ?? 0)) : -1;
};

// Branches the script at `us`, and drops all later actions.
export function branched(script: string, us: number, command: string): string {
  const kept = script.split("\n").filter((line) => timeOf(line) <= us).join("\n");
  return withFault(kept, `at ${timeInScript(us)} ${command}`);
}

// Commands that end what another one began.
const ENDS: Record<string, string> = { kill: "start", "power-cut": "start", pause: "resume" };

// What can be done to a place at a moment, as commands.
export function faults(run: Run, place: number, now: number): string[] {
  const { name, may_suffer = "" } = run.places[place], words = may_suffer.split(" ").filter(Boolean);
  const look = run.spans.filter((it) => it.place === place && it.from <= now).pop()?.look;
  const isCut = run.cuts.some((it) => (it.from === place || it.to === place) && it.since <= now && now < it.until);
  const offered = words.flatMap((word) => {
    const end = ENDS[word];
    if (look === "off") return end === "start" ? [end] : [];
    if (look === "still" && end === "resume") return [end];
    return [word];
  });
  return [...new Set(offered)].map((word) => `${word} ${name}`).concat(isCut ? ["heal"] : []);
}
