// Recent elections with their causes, and the sessions, locks and leases that were lost.
import { h } from "preact";
import { Slashed } from "../parts/slashed";
import { moment, span, visible } from "../parts/words";
import type { History } from "./api";
import { Card } from "./card";
import { count } from "./text";

const SHOWN = 3, LONG_OUTAGE_MS = 2000;

export function Reasons({ history: { masters, incidents } }: { history: History }): JSX.Element {
  const shown = masters.slice(-SHOWN), longest = [...masters].sort((a, b) => (b.silent_ms ?? 0) - (a.silent_ms ?? 0))[0];
  const isForgotten = !!longest?.silent_ms && !shown.includes(longest);
  return <Card title="Why the master changed" wide={4}>
    {masters.length === 0 && <p class="soft">The master has not changed since this replica started.</p>}
    <ul class="lines">{[...(isForgotten ? [longest] : []), ...shown].reverse().map(({ n, at, from, to, why, outage_at, silent_ms }) => <li key={`m${n}`}>
      {silent_ms !== null && <span class="badge aside">{span(silent_ms * 1000)} without writes</span>}
      {isForgotten && n === longest.n && <span class="warn">Longest outage: </span>}
      <b>{moment(at)}</b> {from === null ? `replica ${to} elected` : from === to ? `replica ${to} elected again`
        : `replica ${from} to ${to}`}<br />
      <span class="soft">{outage_at !== null && `The outage began at ${moment(outage_at)}. `}
        {visible(why)}{(silent_ms ?? 0) > LONG_OUTAGE_MS && !why.includes("majority")
        && " An election takes this long while no majority of the voters is connected."}</span></li>)}</ul>
    {incidents.length > 0 && <h2 class="next">
      {count(incidents.length, "session, lock or lease", "sessions, locks and leases")} lost</h2>}
    <ul class="lines">{incidents.slice(-SHOWN).reverse().map(({ n, at, what, name, why }) => <li key={`i${n}`}>
      <b>{moment(at)}</b> {what} <Slashed text={name} /><br /><span class="soft">{visible(why)}</span></li>)}</ul>
  </Card>;
}
