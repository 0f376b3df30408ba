// Makes another replica the master.
import { Component, h } from "preact";
import { askJson, refresh } from "../parts/server";
import type { Cell, Change } from "./api";

interface State {
  open: boolean;
  busy: boolean;
  error: string;
}

export class HandOver extends Component<{ cell: Cell }, State> {
  state: State = { open: false, busy: false, error: "" };

  private hand = async (path: string): Promise<void> => {
    const change: Change = { what: "hand_over", path };
    this.setState({ busy: true, error: "" });
    try {
      await askJson("/v1/change", change);
      refresh();
      this.setState({ busy: false, open: false });
    } catch (error) {
      this.setState({ busy: false, error: (error as Error).message });
    }
  };

  render({ cell: { replicas, master } }: { cell: Cell }, { open, busy, error }: State): JSX.Element {
    const turn = (open: boolean) => (): void => this.setState({ open, error: "" });
    if (!open) return <p class="buttons"><button class="btn" onClick={turn(true)}>Transfer leadership</button></p>;
    const able = replicas.filter((one) => one.id !== master && one.voter && !one.witness && one.part === "follower");
    return <div role="group" aria-label="Transfer leadership">
      <p class="buttons">{able.map(({ id }) => <button class="btn main" disabled={busy} onClick={() => this.hand(id)}>
        To replica {id}</button>)}<button class="btn" onClick={turn(false)}>Cancel</button></p>
      {able.length === 0 && <p class="notice">No other replica can become master now.</p>}
      {error && <p class="notice" role="alert">{error}</p>}
      <p class="small soft">Writes pause for a few milliseconds. Restarting the master also transfers leadership: run
        <code> systemctl restart conclave</code> on its machine.</p>
    </div>;
  }
}
