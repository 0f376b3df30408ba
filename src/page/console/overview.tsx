// Is all well? Then what the cell did and does, each in short.
import { Component, h } from "preact";
import { Asked } from "../parts/asked";
import { Caution, Tick } from "../parts/icons";
import { bytes, moment, number, span } from "../parts/words";
import type { Cell, History, Page, Times } from "./api";
import { Follow } from "./follow";
import { Backups, Findings, Memory, Repair, Stalls } from "./health";
import { Colours, joined } from "./lanes";
import { Reasons } from "./reasons";
import { Replicas } from "./replicas";
import { ShortLocks, ShortLog, ShortRegistry, ShortTransactions, ShortTree } from "./short";
import { TimesCard } from "./times";

const NOTHING: History = { points: [], masters: [], incidents: [], next: 0 };

function Figure({ value, name }: { value: string; name: string }): JSX.Element {
  const [amount, unit] = value.split(" ");
  return <div class="figure"><b>{amount} <i>{unit}</i></b><span>{name}</span></div>;
}

function Verdict({ cell: { verdict, figures, replicas, no_master_since } }: { cell: Cell }): JSX.Element {
  const slowest = (which: "write_ms" | "sync_ms"): string | null => {
    const known = replicas.map((one) => one[which]).filter((times): times is Times => times !== null);
    return known.length ? span(Math.max(...known.map(({ p99 }) => p99)) * 1000) : null;
  };
  const write = slowest("write_ms"), sync = slowest("sync_ms");
  return <div class="verdict">
    <div class="say" role="status">{verdict.ok ? <Tick /> : <Caution />}
      <div><h1>{verdict.text}</h1><p class="soft">{verdict.more}</p>
        {no_master_since !== null && <p class="warn">This replica has had no master since {moment(no_master_since)}.</p>}</div></div>
    <div class="figures">
      <Figure value={`${number(Math.round(figures.writes_s))} /s`} name="writes" />
      <Figure value={`${number(Math.round(figures.reads_s))} /s`} name="reads" />
      {write && <Figure value={write} name="write, p99" />}
      {sync && <Figure value={sync} name="disk sync, p99" />}
      <Figure value={bytes(figures.tree_bytes)}
        name={figures.tree_bytes_max ? `of ${bytes(figures.tree_bytes_max)} for data` : "data in memory"} />
    </div>
  </div>;
}

export class Overview extends Component<{ cell: Cell; page: Page }, {}> {
  private readonly colours = new Colours();

  render({ cell, page }: { cell: Cell; page: Page }): JSX.Element {
    const all = !page.figures_only, { figures, stalls, backups, repair } = cell;
    return <div><Verdict cell={cell} />
      <Asked<History> first={NOTHING} path={(known) => `/v1/history?after=${known!.next}`} join={joined}
        show={(history) => <div class="grid overview">
          <Replicas cell={cell} history={history} colours={this.colours} page={page} />
          <Reasons history={history} />
          {all && <Findings />}
          <Memory memory={cell.memory} self={page.self} />
          {all && <Follow colours={this.colours} />}
          <TimesCard history={history} />
          {stalls.latest.length > 0 && <Stalls stalls={stalls} self={page.self} />}
          {backups && <Backups backups={backups} />}
          {repair && <Repair repair={repair} />}
          {all && figures.locks !== 0 && <ShortLocks figures={figures} />}
          {all && <ShortTree />}
          {all && figures.machines !== null && <ShortRegistry machines={figures.machines} />}
          {all && !!figures.transactions && <ShortTransactions open={figures.transactions} />}
          {all && <ShortLog />}
        </div>} />
    </div>;
  }
}
