// Shows what the server answers, and asks again while it is shown. A page that nobody sees asks nothing. With another
// path the old answer stays until the new one is there; with another `key` it goes at once.
import { Component, h } from "preact";
import { askJson, Refused } from "./server";
import { span } from "./words";

interface Props<T> {
  path: string | ((known: T | null) => string); // "/v1/log?after=7" may depend on what is known
  join?: (known: T, next: T) => T; // by default the new answer replaces the old one
  first?: T; // shown until there is an answer; may be null
  every?: number; // ms from an answer to the next question; 0: asked once
  show: (answer: T) => JSX.Element | null;
}

interface State<T> {
  answer: T | null;
  answered: number;
  error: string;
}

export class Asked<T> extends Component<Props<T>, State<T>> {
  state: State<T> = { answer: this.props.first ?? null, answered: 0, error: "" };
  private timer = 0;
  private asking = 0; // answers to earlier questions come too late

  componentDidMount(): void {
    document.addEventListener("visibilitychange", this.seen);
    addEventListener("refresh", this.seen);
    this.ask();
  }

  componentWillUnmount(): void {
    document.removeEventListener("visibilitychange", this.seen);
    removeEventListener("refresh", this.seen);
    this.stop();
  }

  componentDidUpdate(before: Props<T>): void {
    const { path, every } = this.props;
    if (typeof path === "string" && path !== before.path || every !== before.every && before.every === 0) this.ask();
  }

  private stop(): void {
    clearTimeout(this.timer);
    this.timer = 0;
    ++this.asking;
  }

  private seen = (): void => {
    if (document.hidden) clearTimeout(this.timer);
    else if (this.props.every !== 0) this.ask();
  };

  private async ask(): Promise<void> {
    this.stop();
    const question = this.asking, { path, join, every = 1000 } = this.props, known = this.state.answer;
    try {
      const next = await askJson<T>(typeof path === "string" ? path : path(known));
      if (question !== this.asking) return;
      this.setState({ answer: known && join ? join(known, next) : next, answered: Date.now(), error: "" });
    } catch (error) {
      if (question !== this.asking) return;
      // Silence is told once, by parts/silence.tsx.
      this.setState({ error: (error as Refused).status ? (error as Refused).message : "" });
    }
    if ((every || !this.state.answered) && !document.hidden) this.timer = setTimeout(() => this.ask(), every || 1000);
  }

  render({ show, first }: Props<T>, { answer, answered, error }: State<T>): JSX.Element {
    const old = answered > 0 && ` The data shown is ${span((Date.now() - answered) * 1000)} old.`;
    return <div class="asked">
      {error && <p class="notice c12" role="status">{error}{old}</p>}
      {(answer || first === null) && show(answer as T)}
    </div>;
  }
}
