// Changes of a node. Each names the command that does the same. What is written takes the place of the version that the
// reader saw, and of no other.
import { Component, h } from "preact";
import { askJson, refresh } from "../parts/server";
import { bytes, number, visible } from "../parts/words";
import type { Change, Node } from "../console/api";
import { createCommand, removeCommand, setCommand } from "./commands";
import { asHex, asText, fromBase64, fromHex, lineEnd, readable, toBase64, toBytes } from "./data";
import { focusFirst, typed, VERBATIM } from "../console/field";
import { below, parentOf } from "../parts/paths";
import { count } from "../console/text";

export type What = "create" | "set" | "remove";

const BYTES_MAX = 48_000; // what a question to the server has room for

interface Props {
  what: What;
  node: Node;
  done: (path: string) => void; // which node to look at now
  cancel: () => void;
}

interface State {
  name: string;
  text: string;
  end: "\n" | "\r\n" | null; // of lines; null: the text is bytes in hexadecimal
  base: Node; // what the reader saw
  error: string;
  busy: boolean;
}

interface Planned {
  sent: Change;
  command: string;
}

function begun({ what, node }: Props): Pick<State, "text" | "end" | "base" | "error"> {
  const data = what === "set" ? fromBase64(node.data ?? "") : new Uint8Array(), text = asText(data);
  const end = text === null ? null : lineEnd(text);
  return { text: end ? text!.replaceAll("\r", "") : asHex(data), end, base: node, error: "" };
}

export class ChangeForm extends Component<Props, State> {
  state: State = { ...begun(this.props), name: "", busy: false };

  componentDidMount(): void {
    focusFirst(this.base);
  }

  // Or why there is nothing to send yet.
  private plan(): Planned | string {
    const { what, node } = this.props, { name, text, end, base: { version } } = this.state;
    if (what === "remove") {
      if (node.children > 0) return `Remove this node's ${count(node.children, "child", "children")} first.`;
      return { sent: { what, path: node.path, version }, command: removeCommand(node.path, version) };
    }
    const data = end ? toBytes(text.replaceAll("\n", end)) : fromHex(text);
    if (!data) return "The data is not valid hexadecimal: use two digits per byte.";
    if (data.length > BYTES_MAX) return `The console can write at most ${bytes(BYTES_MAX)}.`;
    if (what === "set") {
      return { sent: { what, path: node.path, version, data: toBase64(data) },
        command: setCommand(node.path, data, version) };
    }
    const path = below(node.path, name);
    return name ? { sent: { what, path, data: toBase64(data) }, command: createCommand(path, data) } : "";
  }

  private send = async (event: Event): Promise<void> => {
    event.preventDefault();
    const plan = this.plan();
    if (typeof plan === "string" || this.state.busy) return;
    this.setState({ busy: true, error: "" });
    try {
      await askJson("/v1/change", plan.sent);
      refresh();
      this.props.done(plan.sent.what === "remove" ? parentOf(plan.sent.path) : plan.sent.path);
    } catch (error) {
      this.setState({ busy: false, error: (error as Error).message });
    }
  };

  private conflict(): JSX.Element | null {
    const { what, node } = this.props;
    if (what === "create" || node.version === this.state.base.version) return null;
    const data = fromBase64(node.data ?? ""), text = asText(data);
    return <div class="notice" role="alert">
      <b class="warn">Another client has changed this node.</b> Version {number(node.version)} is:
      <pre class="data">{text === null ? asHex(data) : readable(text)}</pre>
      <p class="buttons">
        {what === "set" && <button type="button" class="btn" onClick={() => this.setState(begun(this.props))}>
          Edit the new version</button>}
        <button type="button" class="btn" onClick={() => this.setState({ base: node, error: "" })}>
          {what === "set" ? "Keep my changes" : "Remove anyway"}</button></p></div>;
  }

  private fields(): JSX.Element | null {
    const { what, node } = this.props, { name, text, end, base } = this.state;
    if (what === "remove") return <p>Remove <code>{visible(node.path)}</code>, version {number(base.version)}?</p>;
    return <div>
      {what === "create" && <label>Name<input class="field mono" value={name} data-first required {...VERBATIM}
        onInput={typed((name) => this.setState({ name }))} /></label>}
      <label>{end ? "Data" : "Data, in hexadecimal"}<textarea class="field mono" rows={6} value={text} {...VERBATIM}
        data-first={what === "set"} onInput={typed((text) => this.setState({ text }))} /></label>
    </div>;
  }

  render({ what, node, cancel }: Props, { base, error, busy }: State): JSX.Element {
    if (what === "set" && node.bytes > BYTES_MAX) {
      return <p class="notice">The console can write at most {bytes(BYTES_MAX)}.
        Use <code>conclave shell set</code>.</p>;
    }
    const plan = this.plan(), wrong = typeof plan === "string" ? plan : "", conflict = this.conflict();
    const does = { create: "Create", set: `Write version ${number(base.version + 1)}`, remove: "Remove" }[what];
    return <form class="change" onSubmit={this.send}>
      {this.fields()}
      {conflict}
      {(error || wrong) && <p class="notice" role="alert">{error || wrong}</p>}
      <p class="buttons">
        <button class="btn main" data-first={what === "remove"}
          disabled={typeof plan === "string" || busy || !!conflict}>{does}</button>
        <button type="button" class="btn" onClick={cancel}>Cancel</button></p>
      {typeof plan !== "string" && <p class="small soft">Equivalent command:
        <code class="command">{plan.command}</code></p>}
    </form>;
  }
}
