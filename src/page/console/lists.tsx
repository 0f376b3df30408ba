// Sessions, locks, machines and transactions, each as a table.
import { Component, h } from "preact";
import { Asked } from "../parts/asked";
import { address } from "../parts/route";
import { moment, number, span, visible } from "../parts/words";
import type { Lock, Locks, Machine, Session, Sessions, Transaction } from "./api";
import { Card } from "./card";
import { typed, VERBATIM } from "./field";
import { Deadlocks, Path, Queue } from "./lock_rows";
import { question } from "../parts/paths";
import { ordered } from "./waits";

const ROWS = 200; // drawn at once

interface ListProps<T> {
  rows: T[];
  head: string[];
  empty: string;
  row: (one: T) => JSX.Element;
}

// Draws more rows when they are asked for: thousands would make the browser slow.
export class List<T> extends Component<ListProps<T>, { shown: number }> {
  state = { shown: ROWS };

  render({ rows, head, empty, row }: ListProps<T>, { shown }: { shown: number }): JSX.Element {
    if (rows.length === 0) return <p class="soft">{empty}</p>;
    return <div class="scrolls">
      <table><thead><tr>{head.map((name) => <th>{name}</th>)}</tr></thead>
        <tbody>{rows.slice(0, shown).map(row)}</tbody></table>
      {rows.length > shown && <button class="link" onClick={() => this.setState({ shown: shown + ROWS })}>
        {number(rows.length - shown)} more</button>}
    </div>;
  }
}

const SessionRow = (one: Session): JSX.Element => <tr key={one.id}><td class="mono">{one.id}</td>
  <td>{one.client === null ? <span class="faint">not available</span> : visible(one.client)}</td>
  <td>{visible(one.user ?? "")}</td><td>{span(one.timeout_ms * 1000)}</td><td>{number(one.ephemerals)}</td>
  <td>{one.locks.map((path) => <Path path={path} />)}</td></tr>;

export const SessionsView = ({ find }: { find: string }): JSX.Element => <Card title="Sessions" wide={12}>
  <input class="field" type="search" placeholder="ID, client, user or lock" aria-label="Find sessions" {...VERBATIM}
    value={find} onInput={typed((text) => location.replace(address("sessions", text)))} />
  <Asked<Sessions> path={question("/v1/sessions", { find })} every={2000} show={({ sessions, more }) => <div>
    <List rows={sessions} empty={find ? "No sessions match." : "There are no sessions."} row={SessionRow}
      head={["Session", "Client", "User", "Timeout", "Ephemeral nodes", "Locks"]} />
    {more && <p class="notice">Only {number(sessions.length)} sessions are shown. Search for others.</p>}</div>} />
</Card>;

const LockRow = (lock: Lock): JSX.Element => <tr key={lock.path + lock.generation}><td><Path path={lock.path} /></td>
  <td><Queue lock={lock} /></td>
  <td>{lock.held_since !== null ? moment(lock.held_since)
    : lock.holders.length > 0 && lock.free_at === null && <span class="faint">unknown</span>}</td>
  <td>{lock.mode}</td><td>{lock.generation}</td></tr>;

export const LocksView = (): JSX.Element => <Card title="Locks" note="holders and waiters" wide={12}>
  <Asked<Locks> path="/v1/locks" show={(locks) => <div>
    <Deadlocks locks={locks} />
    <List rows={ordered(locks)} empty="No locks are held." row={LockRow}
      head={["Lock", "Holders and waiters", "Held since", "Mode", "Generation"]} />
    {locks.more && <p class="notice">Only {number(locks.locks.length)} locks are shown:
      <code> conclave locks</code> lists all of them.</p>}</div>} />
</Card>;

const MachineRow = (one: Machine): JSX.Element => <tr key={one.name}><td><b>{visible(one.name)}</b></td>
  <td>{visible(one.address)}</td><td>{visible(one.state)}</td>
  <td>{one.heard_ms !== null && `${span(one.heard_ms * 1000)} ago`}</td>
  <td>{one.services.map(({ name, port, well, why }) => <span class={`badge ${well ? "" : "bad"}`}>
    {visible(name)}:{port}{!well && `, ${visible(why)}`}</span>)}</td></tr>;

export const RegistryView = ({ isOn }: { isOn: boolean }): JSX.Element =>
  <Card title="Registry" note="machines and their services" wide={12}>
    {isOn ? <Asked<Machine[]> path="/v1/registry" show={(machines) => <List rows={machines} empty="No machines found."
      head={["Machine", "Address", "State", "Last seen", "Services"]} row={MachineRow} />} />
      : <p class="soft">The registry is disabled on this server. Set <code>registry.enabled</code> to turn it on.</p>}
  </Card>;

const TransactionRow = (one: Transaction): JSX.Element => <tr key={one.name}><td class="mono">{visible(one.name)}</td>
  <td>{visible(one.databases.join(", "))}</td><td>{visible(one.state)}</td>
  <td>{one.since !== null && moment(one.since)}</td></tr>;

export const TransactionsView = (): JSX.Element => <Card title="Transactions" note="across databases" wide={12}>
  <Asked<Transaction[]> path="/v1/transactions" show={(rows) => <List rows={rows} empty="No open transactions."
    head={["Transaction", "Databases", "State", "Since"]} row={TransactionRow} />} />
</Card>;
