// Reads the text of a recording (docs/internals/formats/recording.md).

import { visible } from "../parts/words";
import { withBlocked } from "./partitions";
import { Cut, Message, Place, roundOf, Run, Span, Step, Write } from "./recording";
import { untold } from "./untold";

const UNTOLD_MAX = 200;

export function parse(text: string, untoldMax = UNTOLD_MAX): Run {
  const lines = text.split("\n").filter((line) => line.trim());
  const head = JSON.parse(lines[0] ?? "null");
  if (head?.recording !== 1) throw new Error("The format of this recording is not supported.");
  const shown = (value?: string) => visible(value ?? "");
  const { begin = 0, end = 0, places = [] } = head;
  const run: Run = {
    title: shown(head.title), question: shown(head.question), head, origin: begin, begin, end, leftOut: head.left_out ?? 0,
    places: places.map((it: Place) => ({ ...it, title: shown(it.title), note: shown(it.note) })),
    messages: [], spans: [], marks: [], writes: [], steps: [], log: [], locks: [], cuts: [], curves: new Map(), rounds: [],
  };
  const ballotOf = (event: { ballot?: string }) => (event.ballot === "0.0" ? "" : shown(event.ballot)); // 0.0: none yet
  const names = new Map<string, number>(run.places.map((place, index) => [place.name, index]));
  const underWay = new Map<number, Message>();
  const now = new Map<number, Span>(); // of each place
  const writing = new Map<number, (Write & { number: number })[]>();
  const cut = new Map<string, Cut>();
  const notes: Step[] = [];
  let storyEnds = false;

  for (const line of lines.slice(1)) {
    const event = JSON.parse(line), t: number = event.t;
    const place = names.get(event.at), from = names.get(event.from), to = names.get(event.to);
    if ("send" in event) {
      if (from === undefined || to === undefined) continue;
      const message: Message = {
        id: event.send, from, to, sent: t, ended: end, fate: "under way", type: shown(event.type), text: shown(event.text),
        ballot: ballotOf(event), background: !!event.background, refusal: !!event.refusal,
      };
      underWay.set(event.send, message);
      run.messages.push(message);
    } else if ("got" in event || "lost" in event) {
      const fate = "got" in event ? "got" : "lost", message = underWay.get(event[fate]);
      if (message) Object.assign(message, { fate, ended: t });
      underWay.delete(event[fate]);
    } else if ("link" in event) {
      if (from === undefined || to === undefined) continue;
      const key = `${from} ${to}`, open = cut.get(key);
      if (open) open.until = t;
      cut.delete(key);
      if (event.link !== "cut") continue;
      cut.set(key, { from, to, since: t, until: Infinity });
      run.cuts.push(cut.get(key)!);
    } else if ("say" in event || "found" in event) {
      const wrong = "found" in event, title = shown(event.say ?? event.found);
      run.steps.push({ at: Math.max(t, begin), title, text: shown(event.text), wrong, told: !wrong });
    } else if ("note_title" in event) {
      notes.push({ at: Math.max(t, begin), title: shown(event.note_title), text: shown(event.text), wrong: false });
    } else if ("story_ends" in event) {
      storyEnds = true;
      if (event.story_ends) notes.push({ at: t, title: "The story ends here", text: shown(event.story_ends), wrong: false });
    } else if ("lock" in event) {
      run.locks.push({ at: t, lock: shown(event.lock), holder: shown(event.holder), waiting: (event.waiting ?? []).map(shown),
        generation: shown(event.generation), note: shown(event.note) });
    } else if ("point" in event) {
      const name = shown(event.point);
      if (!run.curves.has(name)) run.curves.set(name, []);
      run.curves.get(name)!.push([t, event.value]);
    } else if (place === undefined) {
      continue; // of a later format
    } else if ("is" in event) {
      const before = now.get(place);
      if (before) before.to = t;
      const span: Span = {
        place, from: t, to: end, is: shown(event.is), look: event.look ?? "line", ballot: ballotOf(event), why: shown(event.why),
      };
      now.set(place, span);
      run.spans.push(span);
    } else if ("mark" in event) {
      run.marks.push({ place, at: t, mark: event.mark, text: shown(event.text) });
    } else if ("writes" in event) {
      const write = { place, from: t, to: end, number: event.writes };
      run.writes.push(write);
      writing.set(place, [...(writing.get(place) ?? []), write]);
    } else if ("durable" in event) {
      const open = writing.get(place) ?? [];
      for (const write of open) if (write.number <= event.durable) write.to = t;
      writing.set(place, open.filter((write) => write.number > event.durable));
    } else if ("entry" in event || "cut_log" in event || "applied" in event) {
      run.log.push({ ...event, text: shown(event.text), ballot: ballotOf(event), at: t, place });
    }
  }
  run.messages = withBlocked(run.messages, run.cuts);
  const lastTold = run.steps.filter((step) => !step.wrong).pop()?.at;
  const after = lastTold === undefined || storyEnds ? untold(run).filter(({ at }) => at >= (lastTold ?? 0)) : [];
  run.steps = [...run.steps, ...after.slice(0, untoldMax), ...notes].sort((a, b) => a.at - b.at);
  // Those of lines come first, since there are three colours. What is over before the story begins is not drawn.
  const seen = [...run.spans.filter((span) => span.to > begin), ...run.log, ...run.messages];
  run.rounds = [...new Set(seen.map((each) => ("ballot" in each ? roundOf(each.ballot) : "")))].filter(Boolean);
  return run;
}
