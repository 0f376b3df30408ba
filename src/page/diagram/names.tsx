// Names of the lines: at their left, or above them where time runs down. They stay while the drawing scrolls.
import { h } from "preact";
import { visible } from "../parts/words";
import type { Drawing } from "./layout";
import type { Run } from "./recording";
import { cut, Measure } from "./words";

interface Props {
  run: Run;
  drawing: Drawing;
  width: number;
  measure: Measure;
}

export function widthOfNames({ places }: Run, most: number, measure: Measure): number {
  const widths = places.map(({ title, note }) => Math.max(measure(title, true) * 1.1, measure(note, false)));
  return Math.round(Math.min(Math.max(...widths) + 30, most));
}

export function NamesBeside({ run, drawing, width, measure }: Props): JSX.Element {
  const room = width - 26;
  return <svg class="names" width={width} height={drawing.height}>
    {run.places.map(({ title, note }, n) => <g>
      <title>{title}</title>
      <text x="16" y={drawing.lanes[n] + (note ? -1 : 4)}>{cut(title, room, measure, true)}</text>
      {note && <text class="faint" x="16" y={drawing.lanes[n] + 13}>{cut(note, room, measure)}</text>}
    </g>)}
  </svg>;
}

// A long one may reach over what short neighbours leave.
export function NamesAbove({ run: { places }, drawing: { lanes }, width, measure }: Props): JSX.Element {
  const gap = lanes.length > 1 ? lanes[1] - lanes[0] : 90;
  const takes = (n: number) => (places[n] ? Math.min(measure(visible(places[n].name), true), gap - 4) : 0);
  const short = (n: number) => {
    const { title, name } = places[n];
    if (measure(title, true) <= Math.min(gap - 4, 2 * lanes[0])) return title;
    return cut(visible(name), 2 * gap - Math.max(takes(n - 1), takes(n + 1)) - 8, measure, true);
  };
  return <svg class="names" width={width} height="26">
    {places.map(({ title }, n) => <text x={lanes[n]} y="17" text-anchor="middle"><title>{title}</title>{short(n)}</text>)}
  </svg>;
}
