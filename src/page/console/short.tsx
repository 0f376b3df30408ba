// What the other views show, in short, for the overview.
import { h } from "preact";
import { Caution } from "../parts/icons";
import { Asked } from "../parts/asked";
import { address } from "../parts/route";
import { bytes, number, visible } from "../parts/words";
import type { Cell, Locks, LogEntry, Machine, Nodes, Transaction } from "./api";
import { Card } from "./card";
import { Deadlocks, Path, Queue } from "./lock_rows";
import { services } from "./services";
import { ordered } from "./waits";

type Figures = Cell["figures"];

export const ShortLocks = ({ figures }: { figures: Figures }): JSX.Element =>
  <Card title="Lock holders and waiters" wide={5}
    more={<a href="#locks">All{figures.locks !== null && ` ${number(figures.locks)}`}</a>}>
    <Asked<Locks> path="/v1/locks" every={2000} show={(locks) => <div>
      {locks.locks.length === 0 && <p class="soft">No locks are held.</p>}
      <table>{ordered(locks).slice(0, 4).map((lock) => <tr key={lock.path + lock.generation}><td><Path path={lock.path} /></td>
        <td><Queue lock={lock} /></td></tr>)}</table>
      <Deadlocks locks={locks} /></div>} />
  </Card>;

export const ShortTree = (): JSX.Element =>
  <Card title="Tree" note="nodes and permissions" wide={7} more={<a href="#tree">Browse</a>}>
    <Asked<Nodes> path="/v1/nodes?path=/" every={5000} show={({ children }) => <div class="tree">
      {children.length === 0 && <p class="soft">The tree is empty. To create a node, run
        <code> conclave shell create /hello world</code></p>}
      {children.slice(0, 7).map((node) => <a class="row" key={node.name} href={address("tree", node.name)}>
        <span class="cut mono">/{visible(node.name)}</span>
        <span class="rights">{node.lock ?? visible(node.rights ?? "")}</span>
        <span class="num faint small">
          {node.children ? number(node.children) : node.bytes !== undefined && bytes(node.bytes)}</span></a>)}</div>} />
  </Card>;

export const ShortRegistry = ({ machines }: { machines: number }): JSX.Element =>
  <Card title="Registry" wide={4} more={<a href="#registry">{number(machines)} machines</a>}>
    <Asked<Machine[]> path="/v1/registry" every={2000} show={(all) => <ul class="lines">
      {services(all).slice(0, 4).map(({ name, well, all, ill }) => <li key={name}>
        {ill && <Caution />} <b>{visible(name)} </b>
        <span class="soft">{well} of {all} healthy{ill && `: ${visible(ill)}`}</span>
      </li>)}</ul>} />
  </Card>;

export const ShortTransactions = ({ open }: { open: number }): JSX.Element =>
  <Card title="Transactions" wide={4} more={<a href="#transactions">{number(open)} open</a>}>
    <Asked<Transaction[]> path="/v1/transactions" every={2000} show={(rows) => <ul class="lines">
      {rows.length === 0 && <li class="soft">No open transactions.</li>}
      {rows.slice(0, 3).map(({ name, databases, state }) => <li key={name}><code>{visible(name)}</code>{" "}
        <span class="soft">{visible(databases.join(", "))}: {visible(state)}</span></li>)}</ul>} />
  </Card>;

export const ShortLog = (): JSX.Element =>
  <Card title="Log" wide={4} more={<a href="#log">Follow</a>}>
    <Asked<LogEntry[]> path="/v1/log" show={(entries) => <ul class="lines">
      {entries.slice(-3).reverse().map(({ index, zxid, text, by }) => <li key={`${index} ${zxid}`} class="cut">
        <span class="faint">{number(index)} </span>{visible(text)}{by && <span class="soft"> by {visible(by)}</span>}
      </li>)}</ul>} />
  </Card>;
