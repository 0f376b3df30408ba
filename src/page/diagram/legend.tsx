// What the lines of a drawing mean, in the words of its recording.
import { Component, h } from "preact";
import { arrow, bar, line, mark, Shape } from "./glyphs";
import { colour, Look, Run } from "./recording";

const MARKS: Record<string, string> = {
  kill: "crash", chosen: "decided", refused: "refused", saved: "checkpoint", suspect: "suspects a failure",
  request: "request",
};

interface Props {
  run: Run;
  every: boolean; // heartbeats and writes to disk are drawn
  linear?: boolean; // no time is skipped
}

export class Legend extends Component<Props, {}> {
  shouldComponentUpdate({ run, every }: Props): boolean {
    return run !== this.props.run || every !== this.props.every;
  }

  render({ run, every, linear }: Props): JSX.Element {
    return <div class="legend">{rowsOf(run, every).slice(0, linear ? -1 : undefined).map(([shape, text]) => <span>
      <svg class="swatch" width="24" height="14" aria-hidden="true">{h(shape.tag, shape.at)}</svg>{text}
    </span>)}</div>;
  }
}

function rowsOf(run: Run, every: boolean): [Shape, string][] {
  const looks = new Map<Look, { words: Set<string>; ballot: number }>();
  for (const it of run.spans) {
    if (it.to <= run.begin || it.look === "off") continue;
    const known = looks.get(it.look) ?? { words: new Set(), ballot: colour(run, it.ballot) };
    looks.set(it.look, known);
    known.words.add(it.is);
  }
  const rows: [Shape, string][] = [];
  for (const [look, { words, ballot }] of looks) {
    if (words.size < 4) rows.push([line(look, ballot, 0, 24, 7, false)!, [...words].join(", ")]);
  }
  for (const kind of new Set(run.marks.map((it) => it.mark))) {
    if (MARKS[kind]) rows.push([mark(kind, 12, 7), MARKS[kind]]);
  }
  if (every && run.writes.length > 0) rows.push([bar("disk b0", 1, 3, 22, 8), "writes to disk"]);
  const seen = run.messages.filter((it) => it.sent >= run.begin && !it.background);
  if (seen.some((it) => it.refusal)) rows.push([arrow("no", "got", 0, 7, 24, 7), "refusal"]);
  if (seen.some((it) => it.fate === "lost")) rows.push([arrow("", "lost", 0, 7, 36, 7), "lost"]);
  if (run.cuts.some((it) => it.since < run.end && it.until > run.begin)) {
    rows.push([bar("partition", 1, 1, 22, 12), "cut off by a partition"], [arrow("", "stopped", 0, 7, 20, 7), "blocked"]);
  }
  rows.push([{ tag: "rect", at: { class: "fold", width: 24, height: 14, rx: 3 } }, "time skipped"]);
  return rows;
}
