// The replicas, each with its last half hour as a line: thick while it led, a gap while it was down.
import { h } from "preact";
import { number, span, visible } from "../parts/words";
import type { Cell, History, Page, Replica } from "./api";
import { Card } from "./card";
import { HandOver } from "./hand_over";
import { changes, Colours, lane, losses, shownMs } from "./lanes";
import { clock } from "./text";

const percent = (share: number): string => `${Math.round(share * 1000) / 10}%`;

function Lane({ replica, history, now, colours }: {
  replica: Replica; history: History; now: number; colours: Colours;
}): JSX.Element {
  const stretches = lane(history.points, replica.id, now);
  const told = stretches.map(({ part, from }) => `${part} since ${clock(now - (1 - from) * shownMs(history.points, now))}`).join(", ");
  return <svg class="lane" height="20" width="100%" role="img" aria-label={told || "no data yet"}>
    {stretches.map(({ part, ballot, from, to }) => <line class={`${part} s${colours.of(ballot)}`} y1="10" y2="10"
      x1={percent(from)} x2={percent(to)}><title>{`${part}${ballot && `, ballot ${ballot}`}`}</title></line>)}
    {losses(stretches).map((at) => <svg x={percent(at)} class="lost"><path d="M-4 6l8 8m0-8l-8 8" /></svg>)}
  </svg>;
}

// When the axis begins, when the master changed last, and now: without those that would cover it.
function Axis({ history, now }: { history: History; now: number }): JSX.Element {
  const last = changes(history, now).pop(), at = last ? last.at : 0.5;
  const side = at < 0.2 ? "start" : at > 0.75 ? "end" : "";
  return <svg class="axis" height="16" width="100%">
    {at > 0.35 && <text x="0" y="12">{clock(now - shownMs(history.points, now))}</text>}
    {last && <text class={`change ${side}`} x={percent(at)} y="12">{clock(last.ms)}
      <tspan class="wide"> new master</tspan></text>}
    {at < 0.7 && <text class="now" x="100%" y="12">now</text>}
  </svg>;
}

function Position({ replica, cell }: { replica: Replica; cell: Cell }): JSX.Element {
  if (replica.part === "unreachable") {
    const silence = replica.heard_ms === null ? "no contact" : `no contact for ${span(replica.heard_ms * 1000)}`;
    return <span class="bad">{silence}</span>;
  }
  if (replica.applied === null) return <span class="faint">unknown</span>;
  const behind = Math.max(...cell.replicas.map(({ applied }) => applied ?? 0)) - replica.applied;
  // What other replicas tell is some moments old: they have more by now.
  const since = cell.figures.entries_s * (replica.age_ms ?? 0) / 1000;
  return <span>{number(replica.applied)}
    {behind > 2 * since && <span class="faint small"> −{number(behind)}</span>}</span>;
}

const PROTOCOLS: Record<string, string> = { zookeeper: "ZooKeeper", locks: "locks", etcd: "etcd" };

function Clients({ replica: { connections, clients } }: { replica: Replica }): JSX.Element {
  const used = Object.entries(clients ?? {}).filter(([, count]) => count > 0);
  return <span>{used.length === 0 ? connections !== null && number(connections) : used.map(([protocol, count]) =>
    <span class="build">{number(count)} <span class="small faint">{PROTOCOLS[protocol]}</span></span>)}</span>;
}

interface Props {
  cell: Cell;
  history: History;
  colours: Colours;
  page: Page;
}

export function Replicas({ cell, history, colours, page }: Props): JSX.Element {
  const now = Date.now();
  return <Card title="Replicas" note={`last ${span(shownMs(history.points, now) * 1000)}`} wide={8}>
    <table class="replicas">
      <thead><tr><th>Replica</th><th class="time"><Axis history={history} now={now} /></th>
        <th class="num">Log index</th><th class="num wide">Sync, p99</th><th class="num wide">Clients</th></tr></thead>
      <tbody>{cell.replicas.map((replica) => <tr key={replica.id}>
        <td><b>{replica.id}</b> <span class="soft wide">{visible(replica.host)}</span>
          {replica.part === "master" ? <span class={`badge k${colours.of(cell.ballot)}`}>master</span>
            : replica.part === "unreachable" ? <span class="badge bad">down</span>
            : replica.part !== "follower" && <span class="badge">{replica.part}</span>}
          {replica.problem && replica.part !== "unreachable"
            && <span class="badge bad" title={visible(replica.problem)}>problem</span>}
          {replica.mark && <span class="badge">{replica.mark}</span>}
          {replica.build && replica.build !== page.build
            && <span class="small faint build">build {visible(replica.build)}</span>}</td>
        <td><Lane replica={replica} history={history} now={now} colours={colours} /></td>
        <td class="num"><Position replica={replica} cell={cell} /></td>
        <td class="num wide">{replica.sync_ms && span(replica.sync_ms.p99 * 1000)}</td>
        <td class="num wide"><Clients replica={replica} /></td>
      </tr>)}</tbody>
    </table>
    {page.user && cell.master && <HandOver cell={cell} />}
  </Card>;
}
