// The links below a list that comes in pages.
import { h } from "preact";

interface Props {
  from: string; // "" on the first page
  next: string | null;
  go: (from: string) => void;
}

export const Pages = ({ from, next, go }: Props): JSX.Element => <p class="pages">
  {from && <button class="link" onClick={() => go("")}>First page</button>}
  {next && <button class="link" onClick={() => go(next)}>Next page</button>}
</p>;
