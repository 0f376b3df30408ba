// Why the master changed, and what else ended though nobody asked for it.
import { h } from "preact";
import { moment, span, visible } from "../parts/words";
import type { History } from "./api";
import { Card } from "./card";
import { count } from "./text";

const SHOWN = 3;

export function Reasons({ history: { masters, incidents } }: { history: History }): JSX.Element {
  return <Card title="Why the master changed" wide={4}>
    {masters.length === 0 && <p class="soft">The master has not changed since this replica started.</p>}
    <ul class="lines">{masters.slice(-SHOWN).reverse().map(({ n, at, from, to, why, silent_ms }) => <li key={`m${n}`}>
      {silent_ms !== null && <span class="badge aside">{span(silent_ms * 1000)} without writes</span>}
      <b>{moment(at)}</b> {from === null ? `replica ${to} elected` : `replica ${from} to ${to}`}<br />
      <span class="soft">{visible(why)}</span></li>)}</ul>
    {incidents.length > 0 && <h2 class="next">
      {count(incidents.length, "session or lock", "sessions and locks")} lost</h2>}
    <ul class="lines">{incidents.slice(-SHOWN).reverse().map(({ n, at, what, name, why }) => <li key={`i${n}`}>
      <b>{moment(at)}</b> {what} <code>{visible(name)}</code><br /><span class="soft">{visible(why)}</span></li>)}</ul>
  </Card>;
}
