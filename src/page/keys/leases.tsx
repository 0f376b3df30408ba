// The leases of the etcd v3 API, and one lease with its keys.
import { Component, h } from "preact";
import { Card } from "../console/card";
import { List } from "../console/lists";
import { question } from "../parts/paths";
import { Asked } from "../parts/asked";
import { address } from "../parts/route";
import { number, span, visible } from "../parts/words";
import type { Lease, LeaseDetails, Leases } from "./api";
import { KeyLink } from "./keys";
import { Pages } from "./pages";

const seconds = (value: number): string => span(Math.max(value, 0) * 1e6);

const LeaseCard = ({ id }: { key: string; id: string }): JSX.Element =>
  <Card title={`Lease ${visible(id)}`} wide={5} more={<a href="#leases">Close</a>}>
    <Asked<LeaseDetails> path={question("/v1/lease", { id })} show={({ ttl_s, left_s, keys, names }) => <div>
      <dl class="facts"><dt>TTL</dt><dd>{seconds(ttl_s)}</dd>
        <dt>Expires in</dt><dd>{left_s === null ? "unknown" : `${seconds(left_s)}, unless it is renewed`}</dd>
        <dt>Keys</dt><dd>{number(keys)}{names.length < keys && `, of which ${names.length} are shown`}</dd></dl>
      <ul class="lines next">{names.map((name) => <li><KeyLink name={name} /></li>)}</ul>
    </div>} />
  </Card>;

export class LeasesView extends Component<{ chosen: string }, { from: string }> {
  state = { from: "" };

  render({ chosen }: { chosen: string }, { from }: { from: string }): JSX.Element {
    const row = ({ id, ttl_s, keys }: Lease) => <tr key={id} class={id === chosen ? "on" : ""}>
      <td><a class="mono" href={address("leases", id)}>{id}</a></td><td>{seconds(ttl_s)}</td><td>{number(keys)}</td></tr>;
    return <div class="grid chosen-first">
      <Card title="Leases" note="expired ones are in the overview" wide={chosen ? 7 : 12}>
        <Asked<Leases> path={question("/v1/leases", { from })} every={2000} show={({ leases, next }) => <div>
          <List rows={leases} head={["Lease", "TTL", "Keys"]} row={row} empty="There are no leases." />
          <Pages {...{ from, next }} go={(from) => this.setState({ from })} /></div>} />
      </Card>
      {chosen && <LeaseCard key={chosen} id={chosen} />}
    </div>;
  }
}
