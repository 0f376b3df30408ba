// What can be done to a run: break something, change its script, send it to somebody.
import { Component, h } from "preact";
import { Run } from "../diagram/recording";
import { span, visible } from "../parts/words";
import { ALL_ENGINES, Wish } from "./address";
import { moments } from "./alignment";
import { faults, timeInScript, withFault } from "./script";

// Where a run comes from, and the way to another one.
export interface Bench {
  wish: Wish;
  script: string;
  engines: string[];
  busy: boolean;
  error: string;
  line: number | null;
  go: (change: Partial<Wish>) => void;
}

interface FaultsProps {
  run: Run;
  engines?: Run[]; // shown side by side; each gets the fault at the moment that its column shows
  now: number;
  place?: number; // chosen: the first one
  bench: Bench;
  close: () => void;
}

// A fault made by hand is a line of the script. The run begins anew, and is the same up to there.
export class Faults extends Component<FaultsProps, { line: string }> {
  state = { line: "" };

  componentDidMount(): void {
    this.base.querySelector("button")?.focus();
  }

  private keys = (event: KeyboardEvent): void => {
    const step = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[event.key];
    if (!step) return;
    event.preventDefault();
    event.stopPropagation();
    const rows = [...this.base.querySelectorAll("tr")].map((row) => [...row.querySelectorAll("button")]);
    const all = rows.flat(), focused = document.activeElement as HTMLButtonElement;
    const isSideways = event.key === "ArrowLeft" || event.key === "ArrowRight";
    const next = isSideways ? all[all.indexOf(focused) + step] : rows[rows.findIndex((row) => row.includes(focused)) + step]?.[0];
    next?.focus();
  };

  render({ run, engines, now, place: chosen, bench, close }: FaultsProps, { line }: { line: string }): JSX.Element {
    const at = (time: number, { begin }: Run) => `at ${timeInScript(Math.round(time - begin))}`;
    const times = engines ? moments(engines, now).map((time, n) => `with-engine ${bench.engines[n]} ${at(time, engines[n])}`)
      : [at(now, run)];
    const button = (command: string) => {
      const text = times.map((time) => `${time} ${command}`).join("\n"), show = () => this.setState({ line: text });
      const strike = () => {
        bench.go({ script: withFault(bench.script, text) });
        close();
      };
      return <button onFocus={show} onMouseEnter={show} onClick={strike}>{command.split(" ")[0]}</button>;
    };
    const rows = run.places.map((place, index) => ({ place, is: index === chosen, commands: faults(run, index, now) }))
      .filter((row) => row.commands.length > 0).sort((a, b) => Number(b.is) - Number(a.is));
    return <div class="menu" role="dialog" aria-label="Inject a fault" onKeyDown={this.keys}>
      <h2>Inject a fault at {engines ? "this step" : span(now - run.begin)}</h2>
      <table>{rows.map(({ place, commands }) => <tr><td>{place.title}</td><td>{commands.map(button)}</td></tr>)}</table>
      <code>{line || "\u00a0"}</code>
      <p class="small soft">This adds the fault to the script and runs it again. The run stays the same up to this
        point. To undo the change, use your browser's Back button.</p>
    </div>;
  }
}

export class Share extends Component<{}, { copied: boolean }> {
  state = { copied: false };

  componentDidMount(): void {
    this.base.querySelector("input")!.select();
  }

  private copy = async (): Promise<void> => {
    const field = this.base.querySelector("input")!;
    field.select();
    await navigator.clipboard?.writeText(field.value).catch(() => document.execCommand("copy"));
    this.setState({ copied: true });
  };

  render(_: {}, { copied }: { copied: boolean }): JSX.Element {
    return <div class="menu" role="dialog" aria-label="Share">
      <h2>Link to this run</h2>
      <input class="field mono" aria-label="Link" readOnly value={location.href} />
      <button class="btn" onClick={this.copy}>{copied ? "Copied" : "Copy"}</button>
      <p class="small soft">The link contains the edited script. A <code>conclave lab</code> of the same build shows
        the same run, event by event.</p>
    </div>;
  }
}

export class ScriptEditor extends Component<{ bench: Bench }, {}> {
  componentDidMount(): void {
    this.mark();
    this.text.focus();
  }

  componentDidUpdate({ bench }: { bench: Bench }): void {
    if (bench.error !== this.props.bench.error) this.mark();
  }

  private get text(): HTMLTextAreaElement {
    return this.base.querySelector("textarea")!;
  }

  // The line that is wrong.
  private mark(): void {
    const { line } = this.props.bench;
    if (!line) return;
    const lines = this.text.value.split("\n"), from = lines.slice(0, line - 1).join("\n").length + (line > 1 ? 1 : 0);
    this.text.focus();
    this.text.setSelectionRange(from, from + (lines[line - 1] ?? "").length);
  }

  private run = (event?: Event): void => {
    event?.preventDefault();
    const value = (name: string) => (this.base.querySelector(`[name=${name}]`) as HTMLInputElement | null)?.value ?? "";
    this.props.bench.go({ script: this.text.value, seed: Number(value("seed")) || 0, engine: value("engine") });
  };

  render({ bench: { script, wish, engines, busy, error, line } }: { bench: Bench }): JSX.Element {
    return <section class="card script" aria-label="Script">
      {error && <p class="notice bad" role="alert">{line ? `Line ${line}: ` : ""}{visible(error.replace(/^line \d+: /, ""))}</p>}
      <textarea aria-label="Script" spellCheck={false} value={script}
        onKeyDown={(event: KeyboardEvent) => { if (event.key === "Enter" && event.ctrlKey) this.run(event); }} />
      <div class="tools">
        <button class="btn main" disabled={busy} onClick={this.run}>Run <kbd>Ctrl Enter</kbd></button>
        <label class="small soft">seed <input class="field" name="seed" inputMode="numeric" value={String(wish.seed)} /></label>
        {engines.length > 1 && <label class="small soft">engine <select class="field" name="engine" value={wish.engine}>
          {engines.map((engine, index) => <option value={index ? engine : ""}>{engine}</option>)}
          <option value={ALL_ENGINES}>side by side</option></select></label>}
      </div>
    </section>;
  }
}
