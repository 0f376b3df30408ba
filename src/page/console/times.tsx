// How long writes and the disks took, and how many writes there were, over up to half an hour.
import { Component, h } from "preact";
import { number, span } from "../parts/words";
import type { History, Point } from "./api";
import { Card } from "./card";
import { ceiling, curve } from "../parts/curve";
import { changes, shownMs } from "./lanes";
import { clock } from "./text";

interface Line {
  name: string;
  value: (point: Point) => number | null;
}

interface Props {
  title: string;
  lines: Line[]; // the last one is drawn in ink
  unit: (value: number) => string;
  history: History;
  now: number;
}

// Shows the moment below the pointer; else the last one.
class Chart extends Component<Props, { at: number | null }> {
  state = { at: null };

  private point = (event: MouseEvent): void => {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    this.setState({ at: (event.clientX - box.left) / box.width });
  };

  render({ title, lines, unit, history, now }: Props, { at }: { at: number | null }): JSX.Element {
    const { points } = history, shown = shownMs(points, now), places = points.map((point) => 1 - (now - point.at) / shown);
    const values = lines.map(({ value }) => points.map(value)), top = ceiling(values.flat());
    const nearest = at === null ? points.length - 1
      : places.reduce((best, place, i) => Math.abs(place - at) < Math.abs(places[best] - at) ? i : best, 0);
    const told = points.length === 0 ? "no data yet" : lines.map(({ name }, i) => {
      const value = values[i][nearest];
      return <b class={i === lines.length - 1 ? "" : "other"}>{name} {value === null ? "none" : unit(value)}</b>;
    });
    return <figure class="chart">
      <figcaption>{title} {told}{at !== null && points.length > 0 && `at ${clock(points[nearest].at)}`}
        <span class="faint">{unit(top)}</span></figcaption>
      <svg viewBox="0 0 1000 100" preserveAspectRatio="none" aria-hidden="true" onMouseMove={this.point}
        onMouseLeave={() => this.setState({ at: null })}>
        {changes(history, now).map((change) => <path class="change" d={`M${change.at * 1000} 0V100`} />)}
        {values.map((row, i) => <path class={i === lines.length - 1 ? "main" : "other"} d={curve(row, places, top)} />)}
        {at !== null && points.length > 0 && <path class="pointer" d={`M${places[nearest] * 1000} 0V100`} />}
      </svg>
    </figure>;
  }
}

const ms = (value: number): string => span(value * 1000);

export function TimesCard({ history }: { history: History }): JSX.Element {
  const shared = { history, now: Date.now() };
  return <Card title="Latency and load" note={`last ${span(shownMs(history.points, shared.now) * 1000)}`} wide={4}>
    <Chart {...shared} title="Write" unit={ms} lines={[
      { name: "p50", value: ({ write_ms }) => write_ms && write_ms.p50 },
      { name: "p99", value: ({ write_ms }) => write_ms && write_ms.p99 }]} />
    <Chart {...shared} title="Disk sync" unit={ms} lines={[
      { name: "p99", value: ({ sync_ms }) => sync_ms && sync_ms.p99 }]} />
    <Chart {...shared} title="Writes per second" unit={(value) => number(Math.round(value))}
      lines={[{ name: "", value: ({ writes_s }) => writes_s }]} />
  </Card>;
}
