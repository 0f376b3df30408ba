// The drawing of a run: a card's width of it, the rest by scrolling. What is after `now` is pale.
import { Component, h } from "preact";
import { number } from "../parts/words";
import { periodOf } from "./choice";
import type { Dot } from "./dots";
import type { Shape } from "./glyphs";
import { draw, Drawing } from "./layout";
import { NamesAbove, NamesBeside, widthOfNames } from "./names";
import { Pick, pick } from "./pick";
import { Run, stepAt } from "./recording";
import type { Measure } from "./words";

interface Props {
  run: Run;
  now?: number; // by default all of it has happened
  linear?: boolean; // true to scale
  every?: boolean; // heartbeats, too; otherwise, a story shows only the messages of the current step
  beside?: boolean; // there are other diagrams, so this one does not scroll the window
  message?: number; // these are chosen
  place?: number;
  onPick?: (what: Pick) => void;
}

interface State {
  width: number;
  type: string; // of the messages that are drawn, where there are too many
}

const NARROW = 520; // px; below, time runs down

// Text as wide as the style sheet shows it.
function measureIn(element: Element): Measure {
  const pen = document.createElement("canvas").getContext("2d")!, family = getComputedStyle(element).fontFamily;
  const known = new Map<string, number>();
  return (text, bold) => {
    const key = `${bold} ${text}`;
    if (!known.has(key)) {
      pen.font = `${bold ? 600 : 400} 11px ${family}`;
      known.set(key, pen.measureText(text).width);
    }
    return known.get(key)!;
  };
}

const drawn = (shape: Shape, more = "") => h(shape.tag, { ...shape.at, class: shape.at.class + more });

// Most of a drawing. It stays as it is while time goes on.
class Lines extends Component<{ drawing: Drawing; message?: number }, {}> {
  shouldComponentUpdate(next: { drawing: Drawing; message?: number }): boolean {
    return next.drawing !== this.props.drawing || next.message !== this.props.message;
  }

  render({ drawing, message }: { drawing: Drawing; message?: number }): JSX.Element {
    return <g>
      {drawing.lines.map((shape) => drawn(shape))}
      {drawing.messages.map((it) => drawn(it.shape, it.message.id === message ? " on" : ""))}
    </g>;
  }
}

const Patterns = () => <defs>
  <pattern id="bad-lines" width="5" height="5" patternUnits="userSpaceOnUse"><path d="M-1 6L6 -1" /></pattern>
  <pattern id="warn-lines" width="6" height="6" patternUnits="userSpaceOnUse"><path d="M-1 7L7 -1" /></pattern>
</defs>;

// A step of the story: its number, and its title if time runs down.
function StepDot({ dot, look, vertical }: { dot: Dot; look: string; vertical: boolean }): JSX.Element {
  const { x, y, at } = dot;
  return <g class={`dot ${look}`}>
    <path d={vertical ? `M${x - 21} ${at}h4L${x - 9} ${y}` : `M${x} 24L${at} 32`} />
    <circle cx={x} cy={y} r="8.5" />
    <text x={x} y={y + 3.8} text-anchor="middle">{dot.step + 1}</text>
    {dot.lines.map((line, n) => <text class="title" x={x + 15} y={y + 4 + 16 * n}>{line}</text>)}
  </g>;
}

let diagrams = 0;

export class Diagram extends Component<Props, State> {
  state = { width: 0, type: "" };
  private readonly mask = `past-${++diagrams}`; // An ID must be unique among the diagrams of a page.
  private measure!: Measure;
  private drawing: Drawing | null = null;
  private made: unknown[] = []; // what the drawing was made of
  private isClicked = false; // the window does not move under the pointer
  private shown: unknown[] = []; // the moment that was scrolled to, in its drawing
  private observer = new ResizeObserver(([entry]) => this.setState({ width: Math.floor(entry.contentRect.width) }));

  componentDidMount(): void {
    this.measure = measureIn(this.base);
    this.observer.observe(this.base);
  }

  componentWillUnmount(): void {
    this.observer.disconnect();
  }

  // The moment that is looked at stays in sight.
  componentDidUpdate(): void {
    const { now } = this.props, { drawing } = this, scroller = this.base.querySelector(".scroll");
    if (now === undefined || !drawing || !scroller) return;
    const [shownNow, shownDrawing] = this.shown, at = drawing.scale.place(now);
    const { isClicked } = this;
    this.shown = [now, drawing];
    this.isClicked = false;
    if (shownNow === now && shownDrawing === drawing) return;
    if (drawing.vertical) {
      const y = scroller.getBoundingClientRect().top + scrollY + at, page = innerHeight * 0.5;
      const follows = shownDrawing && shownNow !== now && !isClicked && !this.props.beside;
      if (follows) scrollTo(0, page * Math.max(Math.ceil((y - innerHeight * 0.85) / page), 0));
    } else {
      const room = scroller.clientWidth, page = room * 0.7; // from page to page: the same moment, the same picture
      scroller.scrollLeft = page * Math.max(Math.ceil((at - room + 80) / page), 0);
    }
  }

  private make(width: number, vertical: boolean): Drawing {
    const { run, now, linear = false, every = false } = this.props, { type } = this.state;
    const during = every || linear || now === undefined || run.steps.length === 0 ? undefined : periodOf(run, now);
    const made = [run, width, vertical, linear, every, type, String(during)];
    if (!this.drawing || made.some((it, n) => it !== this.made[n])) {
      this.drawing = draw(run, { width, vertical, linear, every, type, during, measure: this.measure });
      this.made = made;
    }
    return this.drawing;
  }

  private click = (event: MouseEvent): void => {
    const { left, top } = (event.currentTarget as Element).getBoundingClientRect();
    this.isClicked = true;
    this.props.onPick?.(pick(this.drawing!, event.clientX - left, event.clientY - top));
  };

  render({ run, linear, now = Infinity, message, place }: Props, { width }: State): JSX.Element {
    if (!width || run.places.length === 0) return <div class="diagram" />;
    const vertical = width < NARROW && !linear;
    const beside = vertical ? 0 : widthOfNames(run, width * 0.3, this.measure);
    const drawing = this.make(width - beside, vertical), { width: wide, height: high, scale, lanes, dots } = drawing;
    const step = stepAt(run, now), at = Math.min(scale.place(now), scale.end);
    const later = (when: number) => (when > now ? " later" : "");
    // A band of the drawing, at a moment or along a line.
    const band = (look: string, from: number, size: number, acrossTime: boolean, to = Infinity) => (acrossTime === vertical
      ? <rect class={look} y={from} width={Math.min(wide, to)} height={size} />
      : <rect class={look} x={from} y={acrossTime ? 24 : 0} width={size} height={high - (acrossTime ? 42 : 0)} />);
    return <div class={`diagram ${vertical ? "down" : ""}`}>
      {vertical ? <NamesAbove {...{ run, drawing, width, measure: this.measure }} />
        : <NamesBeside {...{ run, drawing, width: beside, measure: this.measure }} />}
      <div class="scroll">
        <svg width={wide} height={high} role="img" aria-label={run.title} onClick={this.click}>
          <Patterns />
          <mask id={this.mask} maskUnits="userSpaceOnUse" x="0" y="0" width={wide} height={high}>
            <rect width={wide} height={high} fill="#fff" fill-opacity=".2" />
            <rect width={vertical ? wide : at} height={vertical ? at : high} fill="#fff" />
          </mask>
          {drawing.ground.map((shape) => drawn(shape))}
          {place !== undefined && band("chosen", lanes[place] - 11, 22, false)}
          <g mask={now < run.end ? `url(#${this.mask})` : undefined}><Lines drawing={drawing} message={message} /></g>
          {now < run.end && band("now", at, 1, true, dots.find((dot) => dot.step === step)?.x)}
          {drawing.marks.map(({ shape, when }) => drawn(shape, later(when)))}
          {drawing.words.map((it) => <text class={`word ${it.look}${later(it.when)}`} x={it.x} y={it.y}>{it.text}</text>)}
          {dots.map((dot) => <StepDot dot={dot} vertical={vertical}
            look={dot.step === step ? "is" : later(run.steps[dot.step].at)} />)}
        </svg>
      </div>
      {drawing.leftOut.length > 0 && this.others(drawing.leftOut)}
    </div>;
  }

  private others(types: Drawing["leftOut"]): JSX.Element {
    const button = (type: string, text: string) => <button class="link" onClick={() => this.setState({ type })}>{text}</button>;
    return <p class="others">There are too many messages to draw. Show instead:{" "}
      {types.map(([type, count]) => button(type, `${type || "unnamed"} ${number(count)}`))}
      {this.state.type && button("", "least frequent types")}</p>;
  }
}
