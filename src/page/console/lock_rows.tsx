// Locks as rows: who holds it, and who waits behind.
import { h } from "preact";
import { address } from "../parts/route";
import { Caution } from "../parts/icons";
import { Slashed } from "../parts/slashed";
import { moment, visible } from "../parts/words";
import type { Lock, Locks } from "./api";
import { deadlock, nameOf } from "./waits";

export const Queue = ({ lock }: { lock: Lock }): JSX.Element => <span class="queue">
  {lock.holders.length === 0 && <span class="soft">
    {lock.free_at === null ? "free" : `free at ${moment(lock.free_at)}`}</span>}
  {lock.holders.map((who) => <span class="holds" title={[who.client, who.session].filter(Boolean).join(", ")}>{visible(nameOf(who))}</span>)}
  {lock.waiting?.map((who) => <span><span class="faint">← </span>
    <span class="waits" title={who.since === null ? who.session : `${who.session}, since ${moment(who.since)}`}>
      {visible(nameOf(who))}</span></span>)}
</span>;

export const Path = ({ path }: { path: string }): JSX.Element => path.startsWith("/")
  ? <a class="path" href={address("tree", path.slice(1))}><Slashed text={path} /></a>
  : <span class="path faint" title="Hidden: you lack permission to list a parent directory.">{visible(path)}</span>;

export const Deadlocks = ({ locks: { deadlocks, locks } }: { locks: Locks }): JSX.Element => <div>
  {locks.some(({ waiting }) => waiting === null) && <p class="small soft">
    Waiters will be shown when the master responds.</p>}
  {deadlocks.map(({ sessions, since }) => <p class="notice" role="status"><Caution /> <b class="warn">Deadlock.</b>
    {` ${visible(deadlock(sessions, locks))}${since === null ? "" : ` since ${moment(since)}`}. `}
    To resolve it, one of these clients must release its lock.</p>)}
</div>;
