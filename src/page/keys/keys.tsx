// The keys of the etcd v3 API: a search, and one key with its history and its watchers.
import { Component, h } from "preact";
import { Card } from "../console/card";
import { typed, VERBATIM } from "../console/field";
import { List } from "../console/lists";
import { asText, dump, fromBase64, readable } from "../nodes/data";
import { question } from "../parts/paths";
import { Asked } from "../parts/asked";
import { Slashed } from "../parts/slashed";
import { bytes, number, visible } from "../parts/words";
import type { KeyHistory, Keys, Watches } from "./api";
import { keyAddress, keyOf, keyText, rangeText } from "./names";
import { Pages } from "./pages";

export const KeyLink = ({ name }: { name: string }): JSX.Element =>
  <a class="path" href={keyAddress(name)}><Slashed text={keyText(name)} /></a>;

const LeaseLink = ({ id }: { id: string }): JSX.Element => <a class="mono" href={`#leases/${id}`}>{id}</a>;

function Watchers({ name }: { name: string }): JSX.Element {
  return <Asked<Watches> path={question("/v1/watches", { key: name })} every={2000} show={({ watches, more }) => <ul class="lines">
    {watches.length === 0 && <li class="soft">No client of this replica watches {name ? "this key" : "a key that you may read"}.</li>}
    {watches.map(({ key, range_end, client, user, behind }) => <li>
      {behind && <span class="badge warn aside">catching up</span>}
      <span class="path"><Slashed text={rangeText(key, range_end)} /></span>{" "}
      <span class="soft">{visible([user, client].filter(Boolean).join(" at "))}</span></li>)}
    {more && <li class="soft">Only the first {watches.length} watchers are shown.</li>}
  </ul>} />;
}

function Version({ one, isNewest }: { one: KeyHistory["versions"][0]; isNewest: boolean }): JSX.Element {
  const value = fromBase64(one.value), text = asText(value);
  const facts = <span><b>Revision {one.revision}</b> <span class="soft">{one.version === 0 ? "deleted"
    : `version ${number(one.version)}, ${bytes(one.bytes)}`}{one.lease && <span>, lease <LeaseLink id={one.lease} /></span>}</span></span>;
  return <li key={one.revision}>{one.bytes === 0 ? facts : <details open={isNewest}><summary>{facts}</summary>
    <pre class="data" tabIndex={0}>{text === null ? dump(value) : readable(text)}</pre>
    {value.length < one.bytes && <p class="small soft">The first {bytes(value.length)} are shown.</p>}
  </details>}</li>;
}

const KeyCard = ({ name }: { key: string; name: string }): JSX.Element => <Card title="Key" wide={5} more={<a href="#keys">Close</a>}>
  <p class="path"><Slashed text={keyText(name)} /></p>
  <h2 class="next">History</h2>
  <Asked<KeyHistory> path={question("/v1/key", { key: name })} every={2000} show={({ versions, more, compacted }) => <ul class="lines">
    {versions.map((one, index) => <Version one={one} isNewest={index === 0} />)}
    {(more || compacted) && <li class="small soft">
      {more ? "Older versions are not shown." : `The history before revision ${compacted} is compacted.`}</li>}
  </ul>} />
  <h2 class="next">Watchers on this replica</h2>
  <Watchers name={name} />
</Card>;

interface State {
  prefix: string;
  find: string;
  from: string;
}

export class KeysView extends Component<{ chosen: string }, State> {
  state = { prefix: "", find: "", from: "" };

  render({ chosen }: { chosen: string }, { prefix, find, from }: State): JSX.Element {
    const name = keyOf(chosen);
    const row = (one: Keys["keys"][0]) => <tr key={one.key} class={one.key === name ? "on" : ""}>
      <td><KeyLink name={one.key} /></td><td class="cut">{bytes(one.bytes)}</td><td>{one.revision}</td>
      <td>{one.lease && <a href={`#leases/${one.lease}`} title={one.lease}>yes</a>}</td></tr>;
    // A text search may scan every key, so the page does not refresh it automatically.
    return <div class={`grid${name ? " chosen-first" : ""}`}>
      <Card title="Keys" note="of the etcd API" wide={7}>
        <p class="buttons">
          <input class="field" type="search" placeholder="Begins with" aria-label="Prefix" {...VERBATIM} value={prefix}
            onInput={typed((prefix) => this.setState({ prefix, from: "" }))} />
          <input class="field" type="search" placeholder="Contains, then Enter" aria-label="Text in the key" {...VERBATIM}
            onChange={typed((find) => this.setState({ find, from: "" }))} /></p>
        <Asked<Keys> path={question("/v1/keys", { prefix, find, from })} every={find ? 0 : 2000} show={({ keys, next }) => <div>
          <List rows={keys} head={["Key", "Size", "Revision", "Lease"]} row={row}
            empty={next ? "No key matches so far." : "No key that you may read matches."} />
          <Pages {...{ from, next }} go={(from) => this.setState({ from })} /></div>} />
      </Card>
      {name ? <KeyCard key={name} name={name} />
        : <Card title="Watchers" note="on this replica" wide={5}><Watchers name="" /></Card>}
    </div>;
  }
}
