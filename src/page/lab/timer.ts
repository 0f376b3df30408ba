// Derives a follower's election timer from its messages. A recording does not contain the random timeout. Pure.
import { roundOf, Run } from "../diagram/recording";

export interface Timer {
  elapsed: number; // since the replica started, entered a ballot or heard from its leader
  expired: boolean; // it has asked for pre-votes since then
}

const PRE_VOTES = ["PreVote", "Notification"];

// Returns nothing unless the replica is a running follower.
export function electionTimer(run: Run, now: number, place: number): Timer | undefined {
  const spans = run.spans.filter((it) => it.place === place && it.from <= now), current = spans[spans.length - 1];
  if (current?.look !== "line") return undefined;
  const round = roundOf(current.ballot);
  let reset = spans.filter((it) => it.look !== "line" || roundOf(it.ballot) !== round).pop()?.to ?? run.begin;
  let asked = -1;
  const leaders = run.spans.filter((it) => (it.look === "lead" || it.look === "join") && roundOf(it.ballot) === round);
  for (const { from, to, sent, ended, fate, type, ballot, id } of run.messages) {
    if (sent > now) break;
    if (from === place && id > 0 && PRE_VOTES.includes(type)) asked = sent;
    if (to !== place || fate !== "got" || ended > now) continue;
    if (leaders.some((it) => it.place === from && it.ballot === ballot)) reset = Math.max(reset, ended);
  }
  return { elapsed: now - reset, expired: asked > reset };
}
