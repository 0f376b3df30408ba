// Buttons that move the time of a run. Each has a key, too.
import { h } from "preact";
import { Button } from "../parts/icons";
import { span } from "../parts/words";

export type Move = "first" | "back" | "play" | "on";

interface Props {
  at: number; // since the run began
  clock?: string; // replaces that time
  next?: number | null; // µs until it stops again; null at its end
  speed?: JSX.Element; // a control for the playback speed
  playing: boolean;
  every: boolean;
  move: (what: Move) => void;
  toggle: () => void; // every message
}

// The mouse leaves no focus on a button, where the space bar would press it again.
export const pressed = (act: () => void) => (event: MouseEvent): void => {
  act();
  if (event.detail > 0) (event.currentTarget as HTMLElement).blur();
};

export function Controls({ at, clock, next, speed, playing, every, move, toggle }: Props): JSX.Element {
  const button = (what: Move, name: string) => {
    const kind = what === "play" && playing ? "pause" : what;
    return <button class={what} aria-label={name} title={name} onClick={pressed(() => move(what))}><Button kind={kind} /></button>;
  };
  return <div class="controls">
    {button("first", "To the start")}{button("back", "Step back")}
    {button("play", playing ? "Pause" : "Play")}{button("on", "Step forward")}
    <span class="clock">{clock ?? span(at)}</span>
    {speed}
    {next !== undefined && <span class="small soft">{next === null ? "end of run" : `next step in ${span(next)}`}</span>}
    <span class="hints">
      <span><kbd>←</kbd> <kbd>→</kbd> step</span><span><kbd>Space</kbd> play</span>
      <button aria-pressed={String(every)} onClick={pressed(toggle)}><kbd>M</kbd> all messages</button>
    </span>
  </div>;
}
