// Begins the page: the console of a server, the laboratory, or a recording. `/v1/page` tells what a server is good for.
import { Component, h, render } from "preact";
import { Console } from "./console";
import type { Page } from "../console/api";
import { parse } from "../diagram/parse";
import { Laboratory } from "../lab/laboratory";
import { RunView } from "../lab/run";
import { Asked } from "../parts/asked";
import { Silence } from "../parts/silence";
import { Route, route } from "../parts/route";
import { Elsewhere } from "./elsewhere";
import { followTheme } from "./theme";

class App extends Component<{}, { route: Route }> {
  state = { route: route() };

  componentDidMount(): void {
    addEventListener("hashchange", () => this.setState({ route: route() }));
  }

  render(_: {}, { route }: { route: Route }): JSX.Element {
    return <div><Silence /><Asked<Page> path="/v1/page" every={10000} show={(page) => {
      const use = route.view === "lab" ? "lab" : route.view === "" ? page.uses[0] : "console";
      if (!page.uses.includes(use)) return <Elsewhere use={use} at={page.elsewhere} />;
      return use === "lab" ? <Laboratory route={route} /> : <Console page={page} route={route} />;
    }} /></div>;
  }
}

// A file that somebody saved or was sent has its recording inside.
const recording = document.getElementById("recording")?.textContent;
followTheme();
render(recording ? <RunView run={parse(recording)} bench={null} /> : <App />, document.body);
