// What is so at the moment: logs, locks, and what each place is.
import { h } from "preact";
import { PLACES_MAX } from "../diagram/circle";
import { ballotText, colour, LockEvent, Look, Message, Run, Span } from "../diagram/recording";
import { span, visible } from "../parts/words";
import { cutFrom, entryLabel, locks, Log, logs, states } from "./moment";

interface Props {
  run: Run;
  now: number;
  place?: number; // chosen
  message?: number;
}

type Fact = [string, string, string?]; // name, value, look; one without a value is left out

const ENTRIES = 15; // the last ones
const TONES: Partial<Record<Look, string>> = { off: "bad", stuck: "warn", belief: "bad" };

export function Moment({ run, now, place, message }: Props): JSX.Element {
  const chosen = run.messages.find((it) => it.id === message);
  return <div class="moment">
    {chosen && <OneMessage run={run} message={chosen} />}
    <Logs run={run} now={now} />
    <Locks run={run} now={now} />
    <Places {...{ run, now, place }} />
  </div>;
}

const Facts = ({ of }: { of: Fact[] }) => <dl class="facts">
  {of.filter(([, value]) => value).flatMap(([name, value, look]) => [<dt>{name}</dt>, <dd class={look}>{value}</dd>])}
</dl>;

function OneMessage({ run, message }: { run: Run; message: Message }): JSX.Element {
  const { from, to, type, text, sent, ended, fate } = message;
  return <section class="card">
    <header><h2>{type || "A message"}</h2>
      <span class="small faint">from {run.places[from].title} to {run.places[to].title}</span></header>
    <Facts of={[[message.id < 0 ? "Retransmitted" : "Sent", span(sent - run.begin)],
      fate === "got" ? ["Arrives", `${span(ended - run.begin)}, after ${span(ended - sent)}`]
        : ["Status", fate === "lost" ? "lost" : fate === "blocked" ? "blocked by a partition" : "in flight"],
      ["Contents", text]]} />
  </section>;
}

// Who has a lock, and who waits for it.
function Locks({ run, now }: { run: Run; now: number }): JSX.Element | null {
  const all = locks(run, now);
  if (all.length === 0) return null;
  if (all.length > 1) {
    const words = ({ holder, waiting, note }: LockEvent) =>
      [holder || "nobody", waiting.length > 0 && `waiting: ${waiting.join(", ")}`, note].filter(Boolean).join("; ");
    return <section class="card">
      <header><h2>Locks</h2></header><Facts of={all.map((it): Fact => [it.lock, words(it)])} />
    </section>;
  }
  const [{ lock, holder, generation, waiting, note }] = all;
  return <section class="card">
    <header><h2>The lock <code>{lock}</code></h2></header>
    <Facts of={[["Held by", holder || "nobody", "on"], ["Generation", generation], ["Waiting", waiting.join(", ")],
      ["Note", note, "warn"]]} />
  </section>;
}

// All of them, or the chosen one of many.
function Places({ run, now, place }: Props): JSX.Element | null {
  const shown = states(run, now).filter((it): it is Span => !!it && (run.places.length <= PLACES_MAX || it.place === place));
  if (shown.length === 0) return null;
  const cut = (n: number) => {
    const others = cutFrom(run, now, n).map((other) => run.places[other].title);
    return others.length > 0 && <span class="bad">, cut off from {others.join(" and ")}</span>;
  };
  const row = ({ place: n, look, is, ballot, from, why }: Span) => [
    <dt class={n === place ? "on" : ""}>{run.places[n].title}</dt>,
    <dd class={TONES[look] ?? ""}>{is}{ballot && `, ${ballotText(run, ballot)}`}{cut(n)}
      <span class="soft">, since {span(Math.max(from - run.begin, 0))}{why && `: ${why}`}</span></dd>];
  return <section class="card texts">
    <header><h2>Participants</h2><span class="small faint">at {span(now - run.begin)}</span></header>
    <dl class="facts">{shown.flatMap(row)}</dl>
  </section>;
}

const OUTLINE_NOTE = "An outlined entry is not known to be committed.";
export const LOGS_NOTE = `${OUTLINE_NOTE} "start" and "no-op" are internal entries of a new leader.`;

export function Logs({ run, now, compact }: { run: Run; now: number; compact?: boolean }): JSX.Element | null {
  const all = logs(run, now), is = states(run, now);
  if (all.length === 0) return null;
  const last = Math.max(1, ...all.flatMap((log) => [...log.entries.keys()])), first = Math.max(1, last - ENTRIES + 1);
  const shown = Array.from({ length: last - first + 1 }, (_, n) => first + n);
  const seen = all.flatMap((log) => shown.flatMap((index) => log.entries.get(index) ?? []));
  const ballots = [...new Set(seen.map((it) => it.ballot))].filter(Boolean);
  // The entries at one index have the same width in all logs.
  const width = (index: number) => {
    const letters = Math.max(...all.map(({ entries }) => entryLabel(entries.get(index)?.text ?? "").length));
    return letters > 5 ? "long" : letters > 3 || index > 999 ? "medium" : "";
  };
  const entry = ({ entries, applied }: Log, index: number) => {
    const it = entries.get(index);
    if (!it) return <span class={`entry none ${width(index)}`} />;
    const look = (index <= applied ? "k" : "open b") + colour(run, it.ballot);
    return <span class={`entry ${look} ${width(index)}`} title={it.text}>{entryLabel(it.text)}</span>;
  };
  const note = seen.some(({ text }) => entryLabel(text) === "start") ? LOGS_NOTE : OUTLINE_NOTE;
  return <section class="card wider">
    <header class="wraps"><h2>Logs</h2>{!compact && <span class="small faint">{note}</span>}
      {ballots.map((ballot) => <span class="small soft"><i class={`key k${colour(run, ballot)}`} />{ballotText(run, ballot)}</span>)}</header>
    <div class="logs"><span class="small faint">{!compact && "Index"}</span>
      <div class="log indexes faint">{shown.map((index) => <span class={`entry ${width(index)}`}>{index}</span>)}</div><span />
      {all.flatMap((log) => [
      <b>{compact ? visible(run.places[log.place].name) : run.places[log.place].title}</b>,
      <div class={`log${is[log.place]?.look === "off" ? " down-now" : ""}`}>{shown.map((index) => entry(log, index))}</div>,
      <span class="small soft">{is[log.place]?.is}</span>])}</div>
  </section>;
}
