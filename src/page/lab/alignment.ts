// Aligns the runs of one script on several engines, which reach the steps of its story at different times. Pure.
import type { Run } from "../diagram/recording";

const anchors = (run: Run): number[] => [run.begin, ...run.steps.filter(({ told }) => told).map(({ at }) => at)];

// Time is stretched between the steps that both runs have. After the last one, it passes equally fast in both.
export function convert(time: number, from: Run, to: Run): number {
  const target = anchors(to), source = anchors(from).slice(0, target.length);
  const n = Math.max(source.filter((at) => at <= time).length - 1, 0);
  const rate = n + 1 < source.length ? (target[n + 1] - target[n]) / (source[n + 1] - source[n] || 1) : 1;
  return target[n] + (time - source[n]) * rate;
}

// Returns the moment that each run shows when the first one is at `now`.
export function moments(runs: Run[], now: number): number[] {
  const ROUNDING_ERROR = 1e-3;
  return runs.map((run) => Math.min(Math.floor(convert(now, runs[0], run) + ROUNDING_ERROR), run.end));
}

// Returns the run that the controls move through. It has the clock of the first run, and the steps of all.
export function together(runs: Run[]): Run {
  const [first] = runs;
  const steps = runs.flatMap((run) => run.steps.map((step) => ({ ...step, at: convert(step.at, run, first) })));
  const end = Math.max(...runs.map((run) => convert(run.end, run, first)));
  return { ...first, end, steps: steps.sort((a, b) => a.at - b.at) };
}
