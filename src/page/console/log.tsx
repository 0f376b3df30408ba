// What the cell agreed on, entry by entry, as it comes.
import { Component, h } from "preact";
import { Asked } from "../parts/asked";
import { moment, number, visible } from "../parts/words";
import type { LogEntry } from "./api";
import { Card } from "./card";
import { typed } from "./field";
import { merged, rowsOf } from "./entries";

const Row = ({ index, at, text, by, ballot, zxid }: LogEntry): JSX.Element => <tr key={`${index} ${zxid}`}>
  <td class="faint">{number(index)}</td><td>{at !== null && moment(at)}</td><td class="any">{visible(text)}</td>
  <td>{visible(by ?? "")}</td><td class="wide">{ballot}</td><td class="wide mono">{zxid}</td></tr>;

export class LogView extends Component<{}, { find: string; stopped: boolean }> {
  state = { find: "", stopped: false };

  render(_: {}, { find, stopped }: { find: string; stopped: boolean }): JSX.Element {
    const turn = <button class="link" onClick={() => this.setState({ stopped: !stopped })}>
      {stopped ? "Resume" : "Pause"}</button>;
    return <Card title="Log" note="newest first" wide={12} more={turn}>
      <input class="field" type="search" placeholder="Filter entries" aria-label="Filter entries by text"
        value={find} onInput={typed((find) => this.setState({ find }))} />
      <Asked<LogEntry[]> path="/v1/log" every={stopped ? 0 : 1000} join={merged} show={(entries) =>
        <div class="scrolls"><table>
          <thead><tr><th>Index</th><th>Time</th><th>Change</th><th>Client</th><th class="wide">Ballot</th>
            <th class="wide">zxid</th></tr></thead>
          <tbody>{rowsOf(entries, find).map((row) => typeof row === "number"
            ? <tr key={`gap${row}`}><td colSpan={6} class="faint">{number(row)} entries not shown</td></tr>
            : Row(row))}</tbody></table>
          {entries.length === 0 && <p class="soft">Nothing has been written yet.</p>}</div>} />
    </Card>;
  }
}
