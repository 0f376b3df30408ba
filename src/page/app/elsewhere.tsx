// A use of the page that another program serves.
import { h } from "preact";
import { Frame, Use } from "../parts/frame";

const PROGRAMS = {
  console: { title: "The console runs on the cell's servers", port: 8080, command: "conclave server",
    why: "It shows a running cell. Every server serves it on its HTTP port, by default at" },
  lab: { title: "The laboratory is a separate program", port: 8090, command: "conclave lab",
    why: "It runs simulated cells. Start it with the command below, and open" },
};

export function Elsewhere({ use, at }: { use: Use; at?: string }): JSX.Element {
  const { title, port, command, why } = PROGRAMS[use], url = `${at || `http://127.0.0.1:${port}/`}${location.hash}`;
  return <Frame use={use}>
    <h1>{title}</h1>
    <p class="soft">{why} <a href={url}>{url}</a>.</p>
    <p><code>{command}</code></p>
  </Frame>;
}
