// The cards of the overview about the cell's health: doctor's findings, memory, stalls, backups and repair.
import { h } from "preact";
import { Asked } from "../parts/asked";
import { bytes, moment, number, span, visible } from "../parts/words";
import type { Cell, Doctor } from "./api";
import { Card } from "./card";
import { ago, count } from "./text";

const withCode = (text: string): (JSX.Element | string)[] =>
  visible(text).split("`").map((part, index) => (index % 2 ? <code>{part}</code> : part));

export const Findings = (): JSX.Element => <Card title="Findings" note="as conclave doctor reports them" wide={8}>
  <Asked<Doctor> path="/v1/doctor" every={2000} show={({ findings }) => <ul class="lines findings">
    {!findings?.length && <li class="soft">{findings ? "Nothing is wrong." : "Asking the replicas …"}</li>}
    {findings?.map(({ check, severity, problem, fix }) => <li>
      <span class={`badge ${severity === "critical" ? "bad" : "warn"}`} title={severity}>{check}</span>{" "}
      {withCode(problem[0].toUpperCase() + problem.slice(1))}.<br /><span class="soft">{withCode(fix)}</span></li>)}
  </ul>} />
</Card>;

function Use({ name, used, limit, parts = {} }: { name: string; used: number; limit: number; parts?: Record<string, number> }): JSX.Element {
  const share = limit ? used / limit : 0, known = Object.entries(parts).filter(([, size]) => size > 0);
  return <li>
    <span class="aside">{bytes(used)}{limit > 0 && <span class="soft"> of {bytes(limit)}</span>}</span><b>{name}</b>
    {limit > 0 && <svg class="meter" height="6" width="100%" role="img" aria-label={`${Math.round(share * 100)} % used`}>
      <rect width="100%" height="6" rx="3" />
      <rect class={share >= 0.95 ? "full" : share >= 0.8 ? "near" : "used"} width={`${Math.min(share, 1) * 100}%`} height="6" rx="3" />
    </svg>}
    <span class="small soft">{known.map(([part, size]) => `${part} ${bytes(size)}`).join(", ")}</span>
  </li>;
}

const sum = (parts: Record<string, number>): number => Object.values(parts).reduce((all, size) => all + size, 0);

export const Memory = ({ memory, self }: { memory: Cell["memory"]; self: string }): JSX.Element =>
  <Card title="Memory" note={`of replica ${self}`} wide={4}>
    <ul class="lines">
      <Use name="Data" used={sum(memory.data)} limit={memory.data_max} parts={memory.data} />
      <Use name="Buffers" used={sum(memory.buffers)} limit={memory.buffers_max} parts={memory.buffers} />
      <Use name="Process" used={memory.resident} limit={memory.resident_max} />
    </ul>
    {memory.refusals > 0 && <p class="notice">Since it started, this replica has refused {count(memory.refusals, "write")} as
      the master, because the data had reached its limit, or the key history half of it.</p>}
  </Card>;

export const Stalls = ({ stalls, self }: { stalls: Cell["stalls"]; self: string }): JSX.Element =>
  <Card title="Stalls" note={`of replica ${self}: ${number(stalls.count)} above 25 ms`} wide={4}>
    <ul class="lines">{stalls.latest.slice(-3).reverse().map(({ at, ms, cpu_ms, job }) => <li>
      <span class="badge aside">{span(ms * 1000)}</span><b>{moment(at)}</b> {job}<br />
      <span class="soft">{cpu_ms < ms / 2 ? "It was mostly waiting for a CPU, memory or a disk." : "It was mostly computing."}</span>
    </li>)}</ul>
  </Card>;

export const Backups = ({ backups }: { backups: NonNullable<Cell["backups"]> }): JSX.Element =>
  <Card title="Backups" note={`every ${span(backups.interval_ms * 1000)}`} wide={4}>
    <dl class="facts">
      <dt>Last verified</dt><dd>{backups.backup_at ? ago(backups.backup_at) : <span class="warn">none yet</span>}</dd>
      <dt>Log archived</dt><dd>{backups.archived_at ? ago(backups.archived_at) : <span class="warn">not yet</span>}</dd>
      <dt>Failed attempts</dt><dd>{number(backups.failures)}</dd>
    </dl>
  </Card>;

export const Repair = ({ repair }: { repair: NonNullable<Cell["repair"]> }): JSX.Element =>
  <Card title="Automatic repair" wide={4}>
    <ul class="lines"><li>{visible(repair.summary)}</li>
      {repair.events.map(({ at, text }) => <li><b>{moment(at)}</b> <span class="soft">{visible(text)}</span></li>)}</ul>
  </Card>;
