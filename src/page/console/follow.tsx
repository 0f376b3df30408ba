// The next write, on its way through the replicas.
import { Component, h } from "preact";
import { Diagram } from "../diagram/diagram";
import { parse } from "../diagram/parse";
import { Run } from "../diagram/recording";
import { ask, askJson } from "../parts/server";
import { visible } from "../parts/words";
import type { Following } from "./api";
import { Card } from "./card";
import type { Colours } from "./lanes";

interface State {
  run: Run | null;
  waits: boolean;
  error: string;
}

export class Follow extends Component<{ colours: Colours }, State> {
  state: State = { run: null, waits: false, error: "" };
  private timer = 0;

  componentDidMount(): void {
    this.begin();
  }

  componentWillUnmount(): void {
    clearTimeout(this.timer);
    document.removeEventListener("visibilitychange", this.begin);
  }

  private begin = async (): Promise<void> => {
    this.setState({ waits: true, error: "" });
    try {
      const { follow } = await askJson<Following>("/v1/follow", {});
      this.look(follow);
    } catch (error) {
      this.setState({ waits: false, error: (error as Error).message });
    }
  };

  // A page that nobody sees asks nothing, and the server gives it up: it begins anew when it is seen.
  private look = async (follow: number): Promise<void> => {
    if (document.hidden) return document.addEventListener("visibilitychange", this.begin, { once: true });
    try {
      const answer = await ask(`/v1/follow?follow=${follow}`);
      if (answer.status === 200) return this.show(parse(await answer.text()));
      this.timer = setTimeout(() => this.look(follow), 500);
    } catch (error) {
      this.setState({ waits: false, error: (error as Error).message });
    }
  };

  // Ballots have the colours that they have above.
  private show(run: Run): void {
    run.rounds.forEach((round) => this.props.colours.of(round));
    this.setState({ waits: false, run: { ...run, rounds: this.props.colours.seen } });
  }

  render(_: { colours: Colours }, { run, waits, error }: State): JSX.Element {
    const more = <button class="link" disabled={waits} onClick={this.begin}>
      {waits ? "Waiting for a write" : "Trace the next write"}</button>;
    return <Card title="Write trace" note={run ? visible(run.title) : ""} wide={8} more={more}>
      {error && <p class="notice">{error}</p>}
      {!run && waits && <p class="soft">The path of the next write through the replicas will be shown here.</p>}
      {run && <Diagram run={run} linear />}
    </Card>;
  }
}
