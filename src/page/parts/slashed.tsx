// A path or key of a user, which wraps after its slashes.
import { h } from "preact";
import { visible } from "./words";

export const Slashed = ({ text }: { text: string }): JSX.Element =>
  <code>{visible(text).split(/(?<=.\/)/).flatMap((part, index) => (index === 0 ? [part] : [<wbr />, part]))}</code>;
