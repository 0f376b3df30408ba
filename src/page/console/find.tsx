// Finds a node by its path, a session or a client by a part of it. "/" leads here from everywhere.
import { Component, h } from "preact";
import { Glass } from "../parts/icons";
import { address } from "../parts/route";
import { askJson } from "../parts/server";
import { visible } from "../parts/words";
import type { Nodes, Sessions } from "./api";
import { typed, VERBATIM } from "./field";
import { below, lastOf, nodeAddress, parentOf, question } from "../parts/paths";

interface Offer {
  name: string;
  note: string;
  to: string;
}

interface State {
  text: string;
  offers: Offer[];
  at: number;
}

const SHOWN = 7;

const few = <T,>(rows: T[]): T[] => rows.slice(0, SHOWN);

async function nodesFor(text: string): Promise<Offer[]> {
  const path = text.startsWith("/") ? text : `/${text}`, parent = parentOf(path);
  const { children } = await askJson<Nodes>(question("/v1/nodes", { path: parent, prefix: lastOf(path) }));
  return few(children).map(({ name }) => below(parent, name)).map((name) =>
    ({ name, note: "node", to: nodeAddress(name) }));
}

async function sessionsFor(text: string): Promise<Offer[]> {
  if (text.startsWith("/")) return [];
  const { sessions } = await askJson<Sessions>(question("/v1/sessions", { find: text }));
  return few(sessions).map(({ id, client }) => ({ name: client ?? id, note: "session", to: address("sessions", id) }));
}

async function offersFor(text: string): Promise<Offer[]> {
  const found = await Promise.allSettled([nodesFor(text), sessionsFor(text)]);
  return few(found.flatMap((one) => one.status === "fulfilled" ? one.value : []));
}

export class Find extends Component<{}, State> {
  state: State = { text: "", offers: [], at: 0 };
  private field?: HTMLInputElement;

  componentDidMount(): void {
    addEventListener("keydown", this.come);
  }

  componentWillUnmount(): void {
    removeEventListener("keydown", this.come);
  }

  private come = (event: KeyboardEvent): void => {
    if (event.key !== "/" || event.ctrlKey || event.metaKey) return;
    if ((event.target as Element).closest("input, textarea")) return;
    event.preventDefault();
    this.field?.focus();
  };

  private type = async (text: string): Promise<void> => {
    this.setState({ text, at: 0, offers: text ? this.state.offers : [] });
    const offers = text ? await offersFor(text) : [];
    if (text === this.state.text) this.setState({ offers });
  };

  private go(to: string): void {
    this.setState({ text: "", offers: [], at: 0 });
    this.field?.blur();
    location.hash = to;
  }

  // An offer may still be one for what was typed before.
  private chosen(): string {
    const { text, offers, at } = this.state, offer = offers[at];
    if (offer && (!text.startsWith("/") || offer.name.startsWith(text))) return offer.to;
    return text.startsWith("/") ? nodeAddress(text) : address("sessions", text);
  }

  private key = (event: KeyboardEvent): void => {
    const { text, offers, at } = this.state, step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === "Escape") this.go(location.hash);
    else if (event.key === "Enter" && text) this.go(this.chosen());
    else if (step && offers.length) this.setState({ at: (at + step + offers.length) % offers.length });
    else return;
    event.preventDefault();
  };

  render(_: {}, { text, offers, at }: State): JSX.Element {
    return <div class="find wide"><Glass />
      <input ref={(field) => (this.field = field as HTMLInputElement)} value={text} {...VERBATIM}
        placeholder="Node, session or client" role="combobox" aria-label="Find a node, a session or a client"
        aria-expanded={String(offers.length > 0)} aria-controls="offers"
        aria-activedescendant={offers.length ? `offer${at}` : null} onInput={typed(this.type)} onKeyDown={this.key}
        onBlur={() => this.setState({ offers: [] })} />
      {!text && <kbd>/</kbd>}
      <ul id="offers" role="listbox" hidden={offers.length === 0}>{offers.map(({ name, note, to }, i) =>
        <li id={`offer${i}`} role="option" aria-selected={String(i === at)} onMouseDown={() => this.go(to)}>
          <span class="cut">{visible(name)}</span><span class="faint">{note}</span></li>)}</ul>
    </div>;
  }
}
