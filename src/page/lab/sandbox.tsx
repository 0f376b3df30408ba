// A cell that runs until it is stopped. Every action is a line of its script, and the server simulates that script from
// the beginning to a little beyond the present. So stepping back and taking another course need nothing more.
import { Component, h } from "preact";
import { Diagram } from "../diagram/diagram";
import { Legend } from "../diagram/legend";
import type { Pick } from "../diagram/pick";
import { parse } from "../diagram/parse";
import { partOf, Run } from "../diagram/recording";
import { Frame } from "../parts/frame";
import { clockText, visible } from "../parts/words";
import { Act, MessageActions, ReplicaActions } from "./actions";
import { addressOf, Wish, wishOf } from "./address";
import { Checks } from "./checks";
import { Controls, Move } from "./controls";
import { stops } from "./moment";
import { Logs } from "./panels";
import { record } from "./recorder";
import { branched } from "./script";

export const SANDBOX = "sandbox";

const ENGINES: Record<string, string> = { raft: "Raft", paxos: "Multi-Paxos", zab: "Zab" };
const SECOND = 1e6, AHEAD = 60 * SECOND, TIME_MAX = 30 * 60 * SECOND;
const FRAME_MS = 100, EVENTS_SHOWN = 50, SPEEDS = [0.1, 0.25, 0.5, 1, 2, 4];

// Much slower than a real network, so that the eye can follow.
const newScript = (replicas: number): string => `cell replicas=${replicas} spares=1 first=none latency-min=60ms ` +
  "latency-max=100ms sync-time-max=20ms heartbeat=500ms promise=1.5s election-timeout-min=1.5s election-timeout-max=3s\n";

interface State {
  wish: Wish | null;
  run: Run | null;
  now: number;
  playing: boolean;
  speed: number; // simulated seconds per real second
  busy: boolean; // the run is not that of the address yet
  every: boolean;
  message?: number; // chosen
  error: string;
}

export class Sandbox extends Component<{ rest: string }, State> {
  state: State = { wish: null, run: null, now: 0, playing: true, speed: 1, busy: true, every: true, error: "" };
  private timer = 0;
  private loads = 0;
  private horizon = 0; // of the last load
  private part: { of: Run; run: Run } | null = null; // that is drawn

  componentDidMount(): void {
    document.title = "Sandbox · Conclave";
    addEventListener("keydown", this.keys);
    this.timer = setInterval(this.tick, FRAME_MS);
    this.load(this.props.rest);
  }

  componentWillUnmount(): void {
    removeEventListener("keydown", this.keys);
    clearInterval(this.timer);
    ++this.loads;
  }

  componentWillReceiveProps({ rest }: { rest: string }): void {
    if (rest === this.props.rest) return;
    this.setState({ busy: true, message: undefined });
    this.load(rest);
  }

  private async load(rest: string): Promise<void> {
    const load = ++this.loads;
    this.horizon = Math.min(Math.ceil(this.state.now / SECOND) * SECOND + AHEAD, TIME_MAX);
    try {
      const asked = await wishOf(rest), wish = { ...asked, script: asked.script || newScript(3), engine: asked.engine || "raft" };
      const run = parse(await record(`${wish.script}\nrun ${this.horizon / SECOND}s\n`, wish.seed, wish.engine), Infinity);
      if (load === this.loads) this.setState({ wish, run, busy: false, error: "" });
    } catch (error) {
      if (load === this.loads) this.setState({ busy: false, playing: false, error: (error as Error).message });
    }
  }

  private tick = (): void => {
    const { run, now, playing, speed, busy } = this.state;
    if (!run || !playing || busy || document.hidden) return;
    this.setState({ now: Math.min(now + FRAME_MS * 1000 * speed, run.end, TIME_MAX), playing: now < TIME_MAX });
    if (now + AHEAD / 3 > this.horizon && this.horizon < TIME_MAX) this.load(this.props.rest);
  };

  private async change(change: Partial<Wish>, now: number): Promise<void> {
    this.setState({ now });
    location.hash = await addressOf({ ...this.state.wish!, ...change });
  }

  private act: Act = (command, at = Math.round(this.state.now)) => {
    if (!this.state.busy) this.change({ script: branched(this.state.wish!.script, at, command) }, at);
  };

  private move = (what: Move): void => {
    const { run, now, every, playing } = this.state;
    if (what === "play" || !run) return this.setState({ playing: !playing, message: undefined });
    const all = stops(run, every);
    const next = what === "first" ? 0 : what === "on" ? all.find((t) => t > now) : all.filter((t) => t < now).pop();
    this.setState({ now: next ?? now, playing: false, message: undefined });
  };

  private keys = (event: KeyboardEvent): void => {
    const target = event.target as HTMLElement;
    const move = ({ ArrowLeft: "back", ArrowRight: "on", Home: "first", " ": "play" } as Record<string, Move>)[event.key];
    if (event.ctrlKey || event.altKey || event.metaKey || target.matches("select")) return;
    if (event.key.toLowerCase() === "m") this.toggleEvery();
    if (!move || (move === "play" && target.matches("button, a, input"))) return;
    event.preventDefault();
    this.move(move);
  };

  private toggleEvery = (): void => this.setState({ every: !this.state.every });

  private pick = ({ at, message }: Pick): void =>
    this.setState({ now: message?.sent ?? at, message: message?.id, playing: false });

  // A few seconds around the present. The window moves by half its length at a time.
  private window(run: Run, now: number): Run {
    const half = innerWidth < 760 ? SECOND : 2 * SECOND, begin = Math.max(Math.floor(now / half - 0.8), 0) * half;
    if (this.part?.of !== run || this.part.run.begin !== begin) this.part = { of: run, run: partOf(run, begin, begin + 2 * half) };
    return this.part.run;
  }

  private settings(wish: Wish, run: Run): JSX.Element {
    const voters = run.places.length - 1, chosen = (event: Event) => (event.target as HTMLSelectElement).value;
    return <div class="tools">
      <a class="btn" href="#lab">Other runs</a>
      <select class="field" aria-label="Engine" value={wish.engine} onChange={(event: Event) => this.change({ engine: chosen(event) }, 0)}>
        {Object.entries(ENGINES).map(([name, title]) => <option value={name}>{title}</option>)}</select>
      <select class="field" aria-label="Replicas" value={String(voters)}
        onChange={(event: Event) => this.change({ script: newScript(Number(chosen(event))) }, 0)}>
        {[3, 5].map((count) => <option value={String(count)}>{count} voters</option>)}</select>
      <button class="btn" onClick={() => this.change({ script: newScript(voters) }, 0)}>Start over</button>
    </div>;
  }

  private speedControl(): JSX.Element {
    const choose = (event: Event) => this.setState({ speed: Number((event.target as HTMLSelectElement).value) });
    return <select class="field speed" aria-label="Speed" value={String(this.state.speed)} onChange={choose}>
      {SPEEDS.map((speed) => <option value={String(speed)}>{speed}× speed</option>)}</select>;
  }

  private events(run: Run, now: number): JSX.Element {
    const past = run.steps.filter(({ at }) => at <= now).slice(-EVENTS_SHOWN).reverse();
    return <section class="card tale events" aria-label="Events"><ol class="story">
      {past.length === 0 && <li class="soft small">The replicas wait for an election timeout.</li>}
      {past.map(({ at, title, text, wrong }, index) => <li class={index === 0 ? "is" : ""}>
        <button class={wrong ? "wrong" : ""} onClick={() => this.pick({ at })}>
          <b>{title}</b><span class="t">{clockText(at)}</span>{text && <p>{text}</p>}</button></li>)}
    </ol></section>;
  }

  render(_: unknown, { wish, run, now, playing, busy, every, message, error }: State): JSX.Element {
    const part = run && this.window(run, now);
    const inFlight = playing || !part ? [] : part.messages.filter((it) => it.sent <= now && now < it.ended && (every || !it.background))
      .filter((it) => it.fate !== "blocked" && it.id > 0) // A retransmission cannot be dropped.
      .sort((a, b) => Number(b.id === message) - Number(a.id === message) || b.sent - a.sent);
    return <Frame use="lab" end="conclave lab">
      <div class="headline"><div><h1>Sandbox</h1>
        <p>Write, break something, and watch. To try something else, step back and act again.</p></div>
        {wish && run && this.settings(wish, run)}</div>
      {error && <p class="notice bad" role="alert">{visible(error)} <a href={`#lab/${SANDBOX}`}>Start over</a></p>}
      {now >= TIME_MAX && <p class="notice">The sandbox runs for at most 30 minutes. Step back, or start over.</p>}
      {run && part && <div class={`sandbox${busy ? " busy" : ""}`}>
        <Checks runs={[run]} go={(at) => this.pick({ at })} />
        <div class="run">
          <section class="card" aria-label="Diagram">
            <Diagram run={part} linear {...{ now, every, message }} onPick={this.pick} />
            <Controls at={now} clock={clockText(now)} speed={this.speedControl()} {...{ playing, every }}
              move={this.move} toggle={this.toggleEvery} />
            <Legend run={part} every={false} linear />
          </section>
          {this.events(run, now)}
        </div>
        <div class="moment">
          <ReplicaActions run={run} now={now} act={this.act} />
          <MessageActions run={run} messages={inFlight} act={this.act} />
          <Logs run={run} now={now} />
        </div>
      </div>}
    </Frame>;
  }
}
