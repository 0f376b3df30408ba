// Shows one script on several engines, side by side and at the same step of its story.
import { h } from "preact";
import { choose, periodOf } from "../diagram/choice";
import { Diagram } from "../diagram/diagram";
import { Legend } from "../diagram/legend";
import { Run, stepAt } from "../diagram/recording";
import { span, visible } from "../parts/words";
import { moments } from "./alignment";
import { Logs, LOGS_NOTE } from "./panels";

interface Props {
  now: number;
  every: boolean;
  go: (at: number, run: Run) => void;
}

function Engine({ run, now, every, go, caption }: Props & { run: Run; caption: string }): JSX.Element {
  const step = run.steps[stepAt(run, now)], counts = new Map<string, number>();
  const messages = step ? choose(run, false, "", periodOf(run, now))[0] : [];
  for (const { type } of messages) counts.set(type, (counts.get(type) ?? 0) + 1);
  const blocked = messages.filter(({ fate }) => fate === "blocked").length;
  return <div>
    <section class="card" aria-label={visible(run.head.engine)}>
      <header><h2>{visible(run.head.engine)}</h2><span class="small soft">at {span(now - run.begin)}</span></header>
      <p class="step">{step?.title ?? "Start"}</p>
      {caption && <p class="small soft">{caption}</p>}
      <p class="small types"><span class="faint">Messages: </span>
        {[...counts].map(([type, count]) => `${count}\u00a0${type}`).join(", ") || "none"}
        {blocked > 0 && <span class="bad"> ({blocked}{"\u00a0"}blocked)</span>}</p>
      <Diagram {...{ run, now, every }} beside onPick={({ at }) => go(at, run)} />
    </section>
    <Logs run={run} now={now} compact />
  </div>;
}

// `now` is on the clock of the first run. The columns share a caption only if it is the same for all of them.
export function Beside({ runs, now, every, go, controls }: Props & { runs: Run[]; controls: JSX.Element }): JSX.Element {
  const times = moments(runs, now);
  const captions = runs.map((run, n) => run.steps[stepAt(run, times[n])]?.text ?? "Step forward to begin.");
  const isShared = captions.every((caption) => caption === captions[0]);
  return <div>
    <section class="card shared">{controls}
      <p aria-live="polite">{isShared ? captions[0] : "The engines differ here, so each column has its own caption."}</p>
    </section>
    <div class="beside">{runs.map((run, n) =>
      <Engine {...{ run, every, go }} now={times[n]} caption={isShared ? "" : captions[n]} />)}</div>
    <section class="card symbols"><Legend run={runs[runs.length - 1]} every={every} /><p class="legend">{LOGS_NOTE}</p></section>
  </div>;
}
