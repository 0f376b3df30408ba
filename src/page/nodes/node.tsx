// One node: its data, its Stat, who may do what with it, and changes of it.
import { Component, h } from "preact";
import { Asked } from "../parts/asked";
import { bytes, number, visible } from "../parts/words";
import type { Node } from "../console/api";
import { Card } from "../console/card";
import { ChangeForm, What } from "./change";
import { asText, dump, fromBase64, readable } from "./data";
import { nodeAddress, parentOf, question } from "../parts/paths";
import { ago } from "../console/text";

class Data extends Component<{ node: Node }, { hex: boolean }> {
  state = { hex: false };

  render({ node }: { node: Node }, { hex }: { hex: boolean }): JSX.Element {
    if (node.data === null) return <p class="soft">You do not have permission to read this node's data.</p>;
    if (node.bytes === 0) return <p class="soft">This node has no data.</p>;
    const data = fromBase64(node.data), text = asText(data);
    return <div>
      <pre class="data" tabIndex={0} aria-label="Data">{text === null || hex ? dump(data) : readable(text)}</pre>
      <p class="small soft">{bytes(node.bytes)}
        {data.length < node.bytes && `, of which the first ${bytes(data.length)} are shown`}
        {text !== null && <button class="link aside" onClick={() => this.setState({ hex: !hex })}>
          {hex ? "As text" : "As hex"}</button>}</p>
    </div>;
  }
}

function Facts({ node }: { node: Node }): JSX.Element {
  const facts: [string, JSX.Element | string | null][] = [
    ["Version", number(node.version)], ["Modified", `${ago(node.modified)} (zxid ${node.modified_zxid})`],
    ["Created", `${ago(node.created)} (zxid ${node.created_zxid})`], ["Children", number(node.children)],
    ["Ephemeral", node.ephemeral_owner && <span>owned by session <a href={`#sessions/${node.ephemeral_owner}`}>
      {node.ephemeral_owner}</a></span>],
    ["Watchers", node.watchers === null ? null : `${number(node.watchers)} on this server`]];
  const rights = (node.rights ?? []).map(({ who, may }): [string, string] =>
    [visible(who), `may ${may.replace("all", "do everything").replace("nothing", "do nothing")}`]);
  return <dl class="facts">{[...facts, ...rights].filter(([, fact]) => fact !== null).map(([name, fact]) =>
    [<dt>{name}</dt>, <dd>{fact}</dd>])}</dl>;
}

interface Props {
  path: string;
  user: string;
}

export class NodeCard extends Component<Props, { doing: What | null }> {
  state = { doing: null };

  private begin = (doing: What | null) => (): void => this.setState({ doing });

  private done = (path: string): void => {
    this.setState({ doing: null });
    location.hash = nodeAddress(path);
  };

  render({ path, user }: Props, { doing }: { doing: What | null }): JSX.Element {
    const button = (what: What, name: string) => <button class="btn" aria-pressed={String(doing === what)}
      onClick={this.begin(doing === what ? null : what)}>{name}</button>;
    const up = path === "/" ? null : <a href={nodeAddress(parentOf(path))}>Up</a>;
    return <Card title={visible(path)} wide={5} more={up}>
      <Asked<Node> path={question("/v1/node", { path })} show={(node) => <div>
        {user.startsWith("etcd:") ? <p class="small soft">Users of the etcd API cannot change nodes.</p> : user ? <p class="buttons">{button("set", "Change")}{button("create", "New child")}
          {path !== "/" && button("remove", "Remove")}</p>
          : <p class="small soft"><a href="#login">Log in</a> to change this node.</p>}
        {doing && <ChangeForm key={doing} what={doing} node={node} done={this.done} cancel={this.begin(null)} />}
        {doing !== "set" && <Data node={node} />}
        <Facts node={node} />
      </div>} />
    </Card>;
  }
}
