// The console: a cell that runs.
import { Component, h } from "preact";
import { Asked } from "../parts/asked";
import { Frame } from "../parts/frame";
import type { Route } from "../parts/route";
import { ask } from "../parts/server";
import { number, visible } from "../parts/words";
import type { Cell, Page } from "../console/api";
import { Find } from "../console/find";
import { LocksView, RegistryView, SessionsView, TransactionsView } from "../console/lists";
import { LogView } from "../console/log";
import { LoginView, logOut } from "../console/login";
import { Overview } from "../console/overview";
import { KeysView } from "../keys/keys";
import { LeasesView } from "../keys/leases";
import { Tree } from "../nodes/tree";

type Figures = Cell["figures"];

// If `isUsed` is false, the view has no link, but its URL still works.
const VIEWS: {
  view: string; name: string; count?: (figures: Figures) => number | null; isUsed?: (figures: Figures) => boolean;
}[] = [
  { view: "console", name: "Overview" },
  { view: "tree", name: "Tree", count: ({ nodes }) => nodes },
  { view: "keys", name: "Keys", count: ({ keys }) => keys, isUsed: ({ keys }) => keys !== null },
  { view: "leases", name: "Leases", count: ({ leases }) => leases, isUsed: ({ keys }) => keys !== null },
  { view: "sessions", name: "Sessions", count: ({ sessions }) => sessions },
  { view: "locks", name: "Locks", count: ({ locks }) => locks, isUsed: ({ locks }) => locks !== 0 },
  { view: "log", name: "Log" },
  { view: "registry", name: "Registry", count: ({ machines }) => machines, isUsed: ({ machines }) => machines !== null },
  { view: "transactions", name: "Transactions", count: ({ transactions }) => transactions,
    isUsed: ({ transactions }) => !!transactions }];

function Views({ view, figures }: { view: string; figures?: Figures }): JSX.Element {
  const linked = VIEWS.filter((one) => one.view === view || !one.isUsed || (figures && one.isUsed(figures)));
  return <nav class="sub" aria-label="Views">{linked.map((one) => {
    const value = figures && one.count?.(figures);
    return <a href={`#${one.view}`} aria-current={one.view === view ? "page" : null}>{one.name}
      {typeof value === "number" && <span class="n">{number(value)}</span>}</a>;
  })}</nav>;
}

function End({ page }: { page: Page }): JSX.Element {
  return <div class="end">{!page.figures_only && <Find />}
    <span class="wide">cell <b>{visible(page.cell)}</b></span>
    {page.figures_only ? <span>metrics only</span> : page.user
      ? <span><b>{visible(page.user)}</b> · <button class="link" onClick={logOut}>Log out</button></span>
      : <span><span class="wide">read only · </span><a href="#login">Log in</a></span>}</div>;
}

// Other machines see figures alone. The server's refusal of anything else names the way in.
class WayIn extends Component<{}, { text: string }> {
  state = { text: "" };

  componentDidMount(): void {
    ask("/v1/nodes?path=/").catch((refused: Error) => this.setState({ text: refused.message }));
  }

  render(_: {}, { text }: { text: string }): JSX.Element {
    return <p class="notice">{text.split("`").map((part, i) => i % 2 ? <code>{part}</code> : part)}</p>;
  }
}

interface Props {
  page: Page;
  route: Route;
  cell: Cell;
}

class View extends Component<Props, {}> {
  componentDidMount(): void {
    this.componentDidUpdate();
  }

  // The tab of the browser tells whether all is well, too.
  componentDidUpdate(): void {
    const { page, cell } = this.props;
    document.title = `${cell.verdict.ok ? "" : "⚠ "}${visible(page.cell)} · Conclave`;
  }

  render({ page, route: { view, rest }, cell }: Props): JSX.Element {
    if (page.figures_only) return <div><WayIn /><Overview page={page} cell={cell} /></div>;
    switch (view) {
      case "tree": return <Tree path={`/${rest}`} user={page.user} />;
      case "keys": return <KeysView key={page.user} chosen={rest} />;
      case "leases": return <LeasesView key={page.user} chosen={rest} />;
      case "sessions": return <SessionsView find={rest} />;
      case "locks": return <LocksView />;
      case "log": return <LogView />;
      case "registry": return <RegistryView isOn={cell.figures.machines !== null} />;
      case "transactions": return <TransactionsView />;
      case "login": return <LoginView page={page} />;
      default: return <Overview page={page} cell={cell} />;
    }
  }
}

export const Console = ({ page, route }: { page: Page; route: Route }): JSX.Element => page.needs_login
  ? <Frame use="console"><LoginView page={page} /></Frame>
  : <Asked<Cell | null> path="/v1/cell" first={null} show={(cell) => <Frame use="console" end={<End page={page} />}
    views={page.figures_only ? undefined : <Views view={route.view || "console"} figures={cell?.figures} />}>
    {cell && <View page={page} route={route} cell={cell} />}
  </Frame>} />;
