// The results of the checkers for a run.
import { h } from "preact";
import type { Run } from "../diagram/recording";
import { Caution, Tick } from "../parts/icons";

export function Checks({ runs, go }: { runs: Run[]; go: (at: number, run: Run) => void }): JSX.Element {
  const run = runs.find(({ steps }) => steps.some(({ wrong }) => wrong)), found = run?.steps.find(({ wrong }) => wrong);
  return <p class="checks small" role="status">{run && found
    ? <span><Caution /> A check failed: <button class="link" onClick={() => go(found.at, run)}>{found.title}</button></span>
    : <span class="soft"><Tick /> The checkers find no violation in this run.</span>}</p>;
}
