// Says that the server does not answer, for all that is shown.
import { Component, h } from "preact";
import { silentSince } from "./server";
import { moment } from "./words";

export class Silence extends Component<{}, {}> {
  private changed = (): void => this.setState({});

  componentDidMount(): void {
    addEventListener("silence", this.changed);
  }

  componentWillUnmount(): void {
    removeEventListener("silence", this.changed);
  }

  render(): JSX.Element {
    return <p class="silence" role="status">{silentSince > 0 && `The server has not answered since ${moment(silentSince)}. `
      + "This page shows the last data received and keeps retrying."}</p>;
  }
}
