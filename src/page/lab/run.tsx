// A run with its story: played, stepped back and forth, stopped anywhere.
import { Component, h } from "preact";
import { PLACES_MAX } from "../diagram/circle";
import { Crowd } from "../diagram/crowd";
import { Diagram } from "../diagram/diagram";
import { Legend } from "../diagram/legend";
import type { Pick } from "../diagram/pick";
import { Run, stepAt } from "../diagram/recording";
import { Frame } from "../parts/frame";
import { number, visible } from "../parts/words";
import { ALL_ENGINES } from "./address";
import { convert } from "./alignment";
import { Beside } from "./beside";
import { Checks } from "./checks";
import { Controls, Move } from "./controls";
import { lastArrived, stops } from "./moment";
import { Moment } from "./panels";
import { StoryList } from "./story";
import { Bench, Faults, ScriptEditor, Share } from "./tools";

interface Props {
  run: Run;
  engines?: Run[]; // shown side by side; `run` is then all of them together
  bench: Bench | null; // none in a file, where nothing can be run again
}

interface State {
  now: number;
  playing: boolean;
  every: boolean; // message, heartbeats too
  open: "" | "faults" | "share" | "script";
  message?: number; // chosen
  place?: number;
}

export class RunView extends Component<Props, State> {
  state: State = { now: this.props.run.begin, playing: false, every: false, open: "" };
  private timer = 0;

  componentDidMount(): void {
    addEventListener("keydown", this.keys);
    this.componentDidUpdate();
  }

  componentDidUpdate(): void {
    document.title = `${this.props.run.title || "A run"} · Conclave`;
  }

  componentWillUnmount(): void {
    removeEventListener("keydown", this.keys);
    clearTimeout(this.timer);
    document.title = "Conclave";
  }

  // A run that was changed is looked at where it was: it is the same up to the change.
  componentWillReceiveProps({ run }: Props): void {
    const before = this.props.run;
    if (run === before) return;
    const since = run.title === before.title ? this.state.now - before.begin : 0;
    this.setState({ now: Math.min(run.begin + since, run.end), message: undefined, place: undefined });
  }

  private go(now: number, more: Partial<State> = {}): void {
    this.setState({ now, message: undefined, place: undefined, ...more } as State);
  }

  // To the next place where the run stops, or the one before.
  private step(forth: boolean): boolean {
    const { run } = this.props, { now, every } = this.state, all = stops(run, every);
    const next = forth ? all.find((t) => t > now) : all.filter((t) => t < now).pop();
    if (next !== undefined) this.go(next);
    return next !== undefined;
  }

  private play = (): void => {
    const { run } = this.props, playing = !this.state.playing;
    if (playing && this.state.now >= run.end) this.go(run.begin);
    this.setState({ playing });
    clearTimeout(this.timer);
    if (playing) this.timer = setTimeout(this.next, 600);
  };

  // Each step stays for as long as its sentences take to read.
  private next = (): void => {
    if (!this.step(true)) return this.setState({ playing: false });
    const { run } = this.props, step = run.steps[stepAt(run, this.state.now)];
    this.timer = setTimeout(this.next, this.state.every ? 250 : Math.min(1200 + 40 * (step?.text.length ?? 0), 8000));
  };

  private toggle = (open: State["open"]): void => {
    if (this.props.bench) this.setState({ open: this.state.open === open ? "" : open });
  };

  private keys = (event: KeyboardEvent): void => {
    const target = event.target as HTMLElement;
    if (event.ctrlKey || event.altKey || event.metaKey) return;
    if (event.key === "Escape") {
      this.setState({ open: "" });
      return;
    }
    if (/^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName) || (event.key === " " && target.matches("button, a"))) return;
    const actions: Record<string, () => void> = {
      ArrowLeft: () => this.move("back"), ArrowRight: () => this.move("on"), Home: () => this.move("first"),
      End: () => this.go(this.props.run.end), " ": this.play, m: this.toggleEvery, f: () => this.toggle("faults"),
    };
    const action = actions[event.key.length === 1 ? event.key.toLowerCase() : event.key];
    if (!action) return;
    event.preventDefault();
    action();
  };

  private toggleEvery = (): void => this.setState({ every: !this.state.every });

  private move = (what: Move): void => {
    if (what === "play") this.play();
    else if (what === "first") this.go(this.props.run.begin);
    else this.step(what === "on");
  };

  // A line, an arrow and a sentence: each selects the other two.
  private pick = ({ at, message, place }: Pick): void => {
    const chosen = message ?? lastArrived(this.props.run, at, place);
    this.go(at, { message: chosen?.id, place: place ?? chosen?.to, playing: false });
  };

  private tools(): JSX.Element {
    const { bench, engines } = this.props, { open } = this.state, canBreak = this.props.run.places.some((it) => it.may_suffer);
    const opener = (what: State["open"], look: string, text: JSX.Element | string) =>
      <button class={`btn ${look}`} data-opens={what} aria-expanded={String(open === what)} onClick={() => this.toggle(what)}>
        {text}</button>;
    return <div class="tools">
      <a class="btn" href="#lab">Other runs</a>
      {bench!.engines.length > 1 && <button class="btn" aria-pressed={String(!!engines)}
        onClick={() => bench!.go({ engine: engines ? "" : ALL_ENGINES })}>Side by side</button>}
      {opener("share", "", "Share")}{opener("script", "", "Script")}
      {canBreak && opener("faults", "main", <span>Inject a fault <kbd>F</kbd></span>)}
    </div>;
  }

  render({ run, engines, bench }: Props, { now, playing, every, open, message, place }: State): JSX.Element {
    const { engine, seed } = run.head, next = stops(run, every).find((t) => t > now), isCrowd = run.places.length > PLACES_MAX;
    const goIn = (at: number, of: Run) => this.pick({ at: engines ? convert(at, of, engines[0]) : at });
    // Side by side, each column has its own clock.
    const steps = [...new Set(run.steps.map(({ at }) => at))];
    const clock = engines && `Step ${steps.filter((at) => at <= now).length} of ${steps.length}`;
    const wait = next === undefined ? null : engines ? undefined : next - now;
    const controls = <Controls at={now - run.begin} next={wait} {...{ clock, playing, every }}
      move={this.move} toggle={this.toggleEvery} />;
    const about = [!engines && engine, seed && `seed ${seed}`].filter(Boolean).join(" · ");
    return <Frame use="lab" alone={!bench} end={visible(about)}>
      <div class="headline">
        <div><h1>{run.title || "A run"}</h1><p>{run.question}</p></div>
        {bench && this.tools()}
        {bench && open === "faults" && <Faults {...{ run, engines, now, place, bench }} close={() => this.setState({ open: "" })} />}
        {open === "share" && <Share />}
      </div>
      {bench?.error && open !== "script" && <p class="notice bad" role="alert">{visible(bench.error)}</p>}
      <Checks runs={engines ?? [run]} go={goIn} />
      {engines ? <div class={bench?.busy ? "busy" : ""}>
        <Beside runs={engines} {...{ now, every, controls }} go={goIn} />
      </div> : <div class={`run${bench?.busy ? " busy" : ""}${run.steps.length > 0 ? "" : " untold"}`}>
        <section class="card" aria-label="Diagram">
          {isCrowd ? <Crowd {...{ run, now, place }} onPick={this.pick} />
            : <Diagram {...{ run, now, every, message, place }} onPick={this.pick} />}
          {run.leftOut > 0 && <p class="others">The run was too long: {number(run.leftOut)} of its events are missing.</p>}
          {controls}
          {!isCrowd && <Legend run={run} every={every} />}
        </section>
        {run.steps.length > 0 && <StoryList run={run} now={now} go={(at) => this.pick({ at })} />}
      </div>}
      {bench && open === "script" && <ScriptEditor bench={bench} />}
      {!engines && <Moment {...{ run, now, place, message }} />}
    </Frame>;
  }
}
