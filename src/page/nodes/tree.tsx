// The tree, opened where the reader wants, and the node that is looked at beside it. Arrow keys walk through it.
import { Component, h } from "preact";
import { Asked } from "../parts/asked";
import { bytes, number, visible } from "../parts/words";
import type { Nodes } from "../console/api";
import { Card } from "../console/card";
import { typed, VERBATIM } from "../console/field";
import { NodeCard } from "./node";
import { below, lastOf, nodeAddress, parentOf, question, wayTo } from "../parts/paths";

type Child = Nodes["children"][0];


interface Seen {
  path: string; // the node that is looked at
  open: Set<string>;
  turn: (path: string) => void; // opens or closes
}

interface RowProps {
  node: Child;
  path: string;
  depth: number;
  seen: Seen;
}

function Row({ node, path, depth, seen }: RowProps): JSX.Element {
  const parent = path === "/" || !!node.children, open = parent && seen.open.has(path);
  const turn = (event: Event): void => {
    if (!parent) return;
    event.preventDefault();
    seen.turn(path);
  };
  return <a class={`row d${Math.min(depth, 12)}`} role="treeitem" href={nodeAddress(path)} data-path={path}
    tabIndex={path === seen.path || path === "/" ? 0 : -1} aria-level={depth + 1}
    aria-expanded={parent ? String(open) : null} aria-selected={String(path === seen.path)}>
    <span class="cut mono"><span class="turn" onClick={turn}>{parent ? open ? "▾" : "▸" : ""}</span>
      {visible(node.name)}</span>
    <span class="rights">{node.lock ?? visible(node.rights ?? "")}</span>
    <span class="num faint small">
      {node.children ? number(node.children) : node.bytes !== undefined && bytes(node.bytes)}</span>
  </a>;
}

interface LevelProps {
  path: string;
  depth: number;
  seen: Seen;
}

interface LevelState {
  prefix: string;
  starts: string[]; // the names after which the pages up to this one begin
}

// Children of one node, 200 at a time.
class Level extends Component<LevelProps, LevelState> {
  state: LevelState = { prefix: "", starts: [""] };

  private pages({ children, more }: Nodes): JSX.Element | null {
    const { path, depth } = this.props, { prefix, starts } = this.state;
    if (!more && !prefix && starts.length === 1) return null;
    return <div class={`pages d${depth}`}>
      <input class="field" type="search" placeholder="Filter by prefix" {...VERBATIM} value={prefix}
        aria-label={`Filter the children of ${path} by prefix`} onInput={typed((prefix) =>
          this.setState({ prefix, starts: [""] }))} />
      <button class="link" disabled={starts.length === 1} onClick={() =>
        this.setState({ starts: starts.slice(0, -1) })}>Back</button>
      <button class="link" disabled={!more} onClick={() =>
        this.setState({ starts: [...starts, children[children.length - 1].name] })}>Next 200</button>
    </div>;
  }

  // The node that is looked at is among them, though it stands on another page.
  private rows({ children, more }: Nodes): Child[] {
    const { path, seen } = this.props, { prefix, starts } = this.state;
    const inside = seen.path !== "/" && parentOf(seen.path) === path ? lastOf(seen.path) : "";
    const hidden = inside && (more || prefix || starts.length > 1) && !children.some(({ name }) => name === inside);
    return hidden ? [...children, { name: inside }] : children;
  }

  render({ path, depth, seen }: LevelProps, { prefix, starts }: LevelState): JSX.Element {
    const asked = question("/v1/nodes", { path, prefix, after: starts[starts.length - 1] });
    return <Asked<Nodes> path={asked} every={1000 * seen.open.size} show={(nodes) => <div role="group">
      {this.pages(nodes)}
      {this.rows(nodes).map((node) => {
        const full = below(path, node.name);
        return <div role="none" key={node.name}><Row node={node} path={full} depth={depth} seen={seen} />
          {!!node.children && seen.open.has(full) && <Level path={full} depth={depth + 1} seen={seen} />}</div>;
      })}
    </div>} />;
  }
}

interface Props {
  path: string;
  user: string;
}

export class Tree extends Component<Props, { open: Set<string> }> {
  state = { open: new Set(wayTo(this.props.path)) };

  componentWillReceiveProps({ path }: Props): void {
    if (path !== this.props.path) this.setState({ open: new Set([...this.state.open, ...wayTo(path)]) });
  }

  private turn = (path: string): void => {
    const open = new Set(this.state.open);
    if (!open.delete(path)) open.add(path);
    this.setState({ open });
  };

  private walk = (event: KeyboardEvent): void => {
    const row = event.target as HTMLElement, path = row.dataset.path;
    if (!path || event.altKey || event.ctrlKey || event.metaKey) return;
    const rows = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>("[data-path]")];
    const go = (to?: HTMLElement) => to?.focus(), at = rows.indexOf(row), open = row.getAttribute("aria-expanded");
    if (event.key === "ArrowDown") go(rows[at + 1]);
    else if (event.key === "ArrowUp") go(rows[at - 1]);
    else if (event.key === "Home") go(rows[0]);
    else if (event.key === "End") go(rows[rows.length - 1]);
    else if (event.key === "ArrowRight") open === "false" ? this.turn(path) : open && go(rows[at + 1]);
    else if (event.key === "ArrowLeft") open === "true" ? this.turn(path)
      : go(rows.find((one) => one.dataset.path === parentOf(path)));
    else return;
    event.preventDefault();
  };

  render({ path, user }: Props, { open }: { open: Set<string> }): JSX.Element {
    const seen = { path, open, turn: this.turn };
    return <div class="grid">
      <Card title="Tree" note="nodes and permissions" wide={7}>
        <div class="tree" role="tree" aria-label="Nodes" onKeyDown={this.walk}>
          <Row node={{ name: "/" }} path="/" depth={0} seen={seen} />
          {open.has("/") && <Level path="/" depth={1} seen={seen} />}
        </div>
      </Card>
      <NodeCard key={path} path={path} user={user} />
    </div>;
  }
}
