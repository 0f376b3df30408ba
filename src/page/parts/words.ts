// Numbers, times and users' text as words.

export const number = (value: number): string => value.toLocaleString("en");

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

export function bytes(value: number): string {
  let unit = 0;
  for (; value >= 1024 && unit < UNITS.length - 1; ++unit) value /= 1024;
  return `${unit === 0 || value >= 9.95 ? number(Math.round(value)) : value.toFixed(1)} ${UNITS[unit]}`;
}

// A time that something takes, from microseconds to days.
export function span(us: number): string {
  const seconds = us / 1e6;
  if (us === 0) return "0";
  if (us < 9950) return `${(us / 1e3).toFixed(us < 100 ? 2 : 1)} ms`;
  if (us < 950e3) return `${Math.round(us / 1e3)} ms`;
  if (seconds < 120) return `${seconds.toFixed(seconds < 9.95 ? 1 : 0)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

// The time of a simulation that runs for long: "12.50 s".
export const clockText = (us: number): string => `${(us / 1e6).toFixed(2)} s`;

const pad = (value: number): string => String(value).padStart(2, "0");

// A moment, in milliseconds since 1970, on the reader's clock: "14:02:11", with the date if it is of another day.
export function moment(ms: number): string {
  const at = new Date(ms);
  const time = `${pad(at.getHours())}:${pad(at.getMinutes())}:${pad(at.getSeconds())}`;
  if (at.toDateString() === new Date().toDateString()) return time;
  return `${at.getFullYear()}-${pad(at.getMonth() + 1)}-${pad(at.getDate())} ${time}`;
}

// Characters that cannot be seen, or that turn the direction of text, as escapes: two names that differ look different.
export function visible(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, (c) => `\\u${c.codePointAt(0)!.toString(16).padStart(4, "0")}`);
}
