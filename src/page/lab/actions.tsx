// What can be done to the cell of the sandbox at one moment.
import { Component, h } from "preact";
import { ballotText, Message, Run, Span } from "../diagram/recording";
import { pressed } from "./controls";
import { cutFrom, states, voters } from "./moment";
import { electionTimer, Timer } from "./timer";

// Carries a command out now, or at an earlier moment.
export type Act = (command: string, at?: number) => void;

interface Props {
  run: Run;
  now: number;
  act: Act;
}

const action = (text: string, command: string, act: Act, enabled = true, at?: number): JSX.Element =>
  <button class="act" data-command={command} disabled={!enabled} onClick={pressed(() => act(command, at))}>{text}</button>;

// Every replica always has five buttons, so that none moves under the pointer.
function commandsFor({ look }: Span, isVoter: boolean): [text: string, command: string, enabled: boolean][] {
  const isDown = look === "off", isPaused = look === "still", runs = !isDown && !isPaused;
  return [["Write", "write", runs], isDown ? ["Restart", "start", true] : ["Crash", "kill", true],
    isPaused ? ["Resume", "resume", true] : ["Pause", "pause", runs], ["Isolate", "isolate", runs],
    isVoter ? ["Remove", "remove", !isPaused] : ["Add", "add", !isPaused]];
}

const TIMER_FULL = 3.4e6; // µs: the longest election timeout of the sandbox, plus two round trips

function TimerBar({ timer }: { timer?: Timer }): JSX.Element {
  if (!timer) return <span class="timer" />;
  const { elapsed, expired } = timer;
  return <span class={`timer small ${expired ? "warn" : "soft"}`} title="Election timer">
    <svg width="56" height="8" aria-hidden="true"><rect width="56" height="8" rx="2" opacity=".2" />
      <rect width={56 * (expired ? 1 : Math.min(elapsed / TIMER_FULL, 1))} height="8" rx="2" /></svg>
    {expired ? "timed out" : `${(elapsed / 1e6).toFixed(1)} s`}</span>;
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
          {cut.length > 0 && <span class="bad">, {cut.length === names.length - 1 ? "isolated" : `cut off from ${cut.join(", ")}`}</span>}</span>
        <TimerBar timer={members.includes(name) ? electionTimer(run, now, span.place) : undefined} />
        <span>{commandsFor(span, members.includes(name))
          .map(([text, command, enabled]) => action(text, `${command} ${name}`, act, enabled))}</span>
      </li>;
    };
    return <section class="card members" aria-label="Replicas">
      <header><h2>Replicas</h2></header>
      <ul class="lines actions">{states(run, now).map((span) => span && row(span))}
        <li><b>Network</b>
          <span class="soft">{apart.length > 0 && rest.length > 0 ? `${apart.join(", ")} apart from ${rest.join(", ")}`
            : "Tick some replicas to partition them."}</span>
          <span />
          <span>{action("Partition", `cut ${apart}-${rest}`, act, apart.length > 0 && rest.length > 0)}
            {action("Heal", "heal", act, run.cuts.some((it) => it.since <= now && now < it.until))}</span></li>
      </ul>
      <p class="small faint">A bar is a follower's election timer: the time since it heard from its leader or voted. It
        expires at a random time, after about 1.5 to 3 s, or sooner after a step-down or a failed election.</p>
    </section>;
  }
}

const SHOWN = 6;

// A message is lost or delayed from the moment at which it was sent.
export function MessageActions({ run, messages, act }: { run: Run; messages: Message[]; act: Act }): JSX.Element {
  const row = ({ id, from, to, type, text, sent }: Message) => {
    const link = `${run.places[from].name}->${run.places[to].name}`;
    return <li key={String(id)}><b title={text}>{type}</b><span class="soft">{link.replace("->", " to ")}</span>
      <span>{action("Drop", `drop ${link} 1us`, act, true, sent)}{action("Delay 1 s", `clog ${link} 1s`, act, true, sent)}</span></li>;
  };
  return <section class="card texts" aria-label="Messages in flight">
    <header><h2>Messages in flight</h2></header>
    {messages.length === 0 && <p class="soft">To drop or delay a message, click its arrow, or stop and step to it.</p>}
    <ul class="lines actions">{messages.slice(0, SHOWN).map(row)}</ul>
  </section>;
}
