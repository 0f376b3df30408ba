// What is around every view: the bar with both uses of the page.
import { h } from "preact";
import { Keyhole } from "./icons";

export type Use = "console" | "lab";

interface Props {
  use: Use;
  alone?: boolean; // a file, which has nothing else to show
  end?: JSX.Element | string; // at the right of the bar
  views?: JSX.Element; // links to the views of this use
  children?: JSX.Element[];
}

export function Frame({ use, alone, end, views, children }: Props): JSX.Element {
  const link = (to: Use, name: string) => <a href={`#${to}`} aria-current={to === use ? "page" : null}>{name}</a>;
  return <div>
    <header class="bar">
      <a class="brand" href={`#${use}`}><Keyhole />Conclave</a>
      {!alone && <nav aria-label="Sections">{link("console", "Console")}{link("lab", "Laboratory")}</nav>}
      <div class="end wide">{end}</div>
    </header>
    {views}
    <main>{children}</main>
  </div>;
}
