// What can be done to the cell of the sandbox at one moment.
import { Component, h } from "preact";
import { ballotText, Message, Run, Span } from "../diagram/recording";
import { pressed } from "./controls";
import { cutFrom, states, voters } from "./moment";

// Carries a command out now, or at an earlier moment.
export type Act = (command: string, at?: number) => void;

interface Props {
  run: Run;
  now: number;
  act: Act;
}

const action = (text: string, command: string, act: Act, at?: number): JSX.Element =>
  <button class="act" data-command={command} onClick={pressed(() => act(command, at))}>{text}</button>;

function commandsFor({ look }: Span, isVoter: boolean): [string, string][] {
  const membership: [string, string] = isVoter ? ["Remove", "remove"] : ["Add", "add"];
  if (look === "off") return [["Restart", "start"], membership];
  if (look === "still") return [["Resume", "resume"], ["Crash", "kill"]];
  return [["Write", "write"], ["Crash", "kill"], ["Pause", "pause"], ["Isolate", "isolate"], membership];
}

export class ReplicaActions extends Component<Props, { apart: string[] }> {
  state = { apart: [] as string[] };

  render({ run, now, act }: Props, state: { apart: string[] }): JSX.Element {
    const names = run.places.map(({ name }) => name), members = voters(run, now) ?? names.slice(0, -1);
    const apart = names.filter((name) => state.apart.includes(name)), rest = names.filter((name) => !apart.includes(name));
    const row = (span: Span) => {
      const { name, title } = run.places[span.place], cut = cutFrom(run, now, span.place).map((other) => names[other]);
      const toggle = () => this.setState({ apart: apart.includes(name) ? apart.filter((it) => it !== name) : [...apart, name] });
      return <li key={name}>
        <label><input type="checkbox" checked={apart.includes(name)} onChange={toggle} /> <b>{title}</b></label>
        <span class={span.look === "off" ? "bad" : "soft"}>
          {members.includes(name) || span.look !== "line" ? span.is + (span.ballot && `, ${ballotText(run, span.ballot)}`) : "not a member"}
          {cut.length > 0 && <span class="bad">, cut off from {cut.join(", ")}</span>}</span>
        <span>{commandsFor(span, members.includes(name)).map(([text, command]) => action(text, `${command} ${name}`, act))}</span>
      </li>;
    };
    return <section class="card wider" aria-label="Replicas">
      <header><h2>Replicas</h2></header>
      <ul class="lines actions">{states(run, now).map((span) => span && row(span))}
        <li><b>Network</b>
          <span class="soft">{apart.length > 0 && rest.length > 0 ? `${apart.join(", ")} apart from ${rest.join(", ")}`
            : "Tick some replicas to partition them."}</span>
          <span>{apart.length > 0 && rest.length > 0 && action("Partition", `cut ${apart}-${rest}`, act)}
            {run.cuts.some((it) => it.since <= now && now < it.until) && action("Heal", "heal", act)}</span></li>
      </ul>
    </section>;
  }
}

const SHOWN = 6;

// A message is lost or delayed from the moment at which it was sent.
export function MessageActions({ run, messages, act }: { run: Run; messages: Message[]; act: Act }): JSX.Element {
  const row = ({ id, from, to, type, text, sent }: Message) => {
    const link = `${run.places[from].name}->${run.places[to].name}`;
    return <li key={String(id)}><b title={text}>{type}</b><span class="soft">{link.replace("->", " to ")}</span>
      <span>{action("Drop", `drop ${link} 1us`, act, sent)}{action("Delay 1 s", `clog ${link} 1s`, act, sent)}</span></li>;
  };
  return <section class="card texts" aria-label="Messages in flight">
    <header><h2>Messages in flight</h2></header>
    {messages.length === 0 && <p class="soft">To drop or delay a message, click its arrow, or stop and step to it.</p>}
    <ul class="lines actions">{messages.slice(0, SHOWN).map(row)}</ul>
  </section>;
}
