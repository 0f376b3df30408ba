// One script on several engines, side by side and on one clock.
import { h } from "preact";
import { choose, periodOf } from "../diagram/choice";
import { Diagram } from "../diagram/diagram";
import { Run, stepAt } from "../diagram/recording";
import { span, visible } from "../parts/words";
import { Logs } from "./panels";

// For the controls: it lasts as long as the longest, and has the steps of all.
export function together(runs: Run[]): Run {
  const [first] = runs, moved = (run: Run, at: number) => at - run.begin + first.begin;
  const steps = runs.flatMap((run) => run.steps.map((step) => ({ ...step, at: moved(run, step.at) })));
  return { ...first, end: Math.max(...runs.map((run) => moved(run, run.end))), steps: steps.sort((a, b) => a.at - b.at) };
}

function Engine({ run, since, every, go }: { run: Run; since: number; every: boolean; go: (since: number) => void }): JSX.Element {
  const now = Math.min(run.begin + since, run.end), step = run.steps[stepAt(run, now)], counts = new Map<string, number>();
  for (const { type } of choose(run, false, "", periodOf(run, now))[0]) counts.set(type, (counts.get(type) ?? 0) + 1);
  return <div>
    <section class="card" aria-label={visible(run.head.engine)}>
      <header><h2>{visible(run.head.engine)}</h2>
        {step && <span class="small soft">{step.title}, at {span(step.at - run.begin)}</span>}</header>
      <p class="small types"><span class="faint">Messages: </span>
        {[...counts].map(([type, count]) => `${count} ${type}`).join(", ") || "none"}</p>
      <Diagram {...{ run, now, every }} beside onPick={({ at }) => go(at - run.begin)} />
    </section>
    <Logs run={run} now={now} />
  </div>;
}

export function Beside({ runs, since, every, go }: {
  runs: Run[]; since: number; every: boolean; go: (since: number) => void;
}): JSX.Element {
  return <div class="beside">{runs.map((run) => <Engine {...{ run, since, every, go }} />)}</div>;
}
