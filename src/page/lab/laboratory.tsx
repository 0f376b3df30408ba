// The laboratory: runs of the shipped code in the simulator.
import { Component, h } from "preact";
import { parse } from "../diagram/parse";
import { Run } from "../diagram/recording";
import { Asked } from "../parts/asked";
import { Frame } from "../parts/frame";
import { address, Route } from "../parts/route";
import { visible } from "../parts/words";
import { addressOf, ALL_ENGINES, Wish, wishOf } from "./address";
import { together } from "./alignment";
import type { Story } from "./api";
import { record, WrongScript } from "./recorder";
import { RunView } from "./run";
import { Sandbox, SANDBOX } from "./sandbox";
import { Bench, ScriptEditor } from "./tools";

const SIDE_BY_SIDE = "One fault on three engines"; // a group of tests/scenarios/lab/index

export function Laboratory({ route }: { route: Route }): JSX.Element {
  return <Asked<Story[]> path="/v1/runs" every={0} show={(stories) =>
    route.rest.split("/")[0] === SANDBOX ? <Sandbox rest={route.rest} /> : route.rest ? <Recorded stories={stories} rest={route.rest} /> : <Index stories={stories} />} />;
}

function Index({ stories }: { stories: Story[] }): JSX.Element {
  const groups = [...new Set(stories.map((story) => story.group))];
  return <Frame use="lab" end="conclave lab">
    <div class="headline"><div><h1>Laboratory</h1>
      <p>Conclave's real code runs here on simulated machines, networks and clocks. Pause a run at any moment, step
        back, inject a fault, and see what happens. New to consensus? Begin with a first lesson.</p></div>
      <div class="tools"><a class="btn main" href={address("lab", SANDBOX)}>Open the sandbox</a></div></div>
    <div class="gallery">{groups.map((group) => <section>
      <h2>{visible(group)}</h2>
      <ul class="lines">{stories.filter((story) => story.group === group).map((story) => <li>
        <a href={address("lab", story.id) + (group === SIDE_BY_SIDE ? `/engine=${ALL_ENGINES}` : "")}><b>{visible(story.title)}</b></a><br />
        <span class="soft">{visible(story.question)}</span>
      </li>)}</ul>
    </section>)}</div>
  </Frame>;
}

interface State {
  run: Run | null;
  engines?: Run[];
  bench: Bench | null;
  error: string;
}

// The run that an address asks for. The one before stays until it is there.
class Recorded extends Component<{ stories: Story[]; rest: string }, State> {
  state: State = { run: null, bench: null, error: "" };
  private loads = 0;

  componentDidMount(): void {
    this.load(this.props.rest);
  }

  componentWillReceiveProps({ rest }: { rest: string }): void {
    if (rest !== this.props.rest) this.load(rest);
  }

  private async load(rest: string): Promise<void> {
    const load = ++this.loads;
    let bench: Bench | null = null, { run, engines } = this.state, error = "", line: number | null = null;
    try {
      const wish = await wishOf(rest), story = this.props.stories.find(({ id }) => id === wish.story);
      const script = wish.script || story?.script;
      if (!script) throw new Error(`There is no run called "${visible(wish.story)}".`);
      const go = async (change: Partial<Wish>) => { location.hash = await addressOf({ ...wish, ...change }); };
      bench = { wish, script, engines: story?.engines ?? [], busy: true, error, line, go };
      if (load === this.loads) this.setState({ bench });
      const isBeside = wish.engine === ALL_ENGINES && bench.engines.length > 1;
      const names = isBeside ? bench.engines : [wish.engine === ALL_ENGINES ? "" : wish.engine];
      const runs = await Promise.all(names.map(async (engine) => parse(await record(script, wish.seed, engine))));
      [run, engines] = isBeside ? [together(runs), runs] : [runs[0], undefined];
    } catch (caught) {
      error = (caught as Error).message;
      if (caught instanceof WrongScript) line = caught.line;
    }
    if (load === this.loads) this.setState({ run, engines, error, bench: bench && { ...bench, busy: false, error, line } });
  }

  render(_: unknown, { run, engines, bench, error }: State): JSX.Element {
    if (run && bench) return <RunView {...{ run, engines, bench }} />;
    return <Frame use="lab" end="conclave lab">
      <h1>{error ? "This run cannot be shown" : "The run is being recorded"}</h1>
      {error && (bench ? <ScriptEditor bench={bench} /> : <p>{error} <a href="#lab">All runs</a></p>)}
    </Frame>;
  }
}
