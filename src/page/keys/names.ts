// Keys of the etcd v3 API, which may be any bytes, as text. Pure.
import { asText, fromBase64 } from "../nodes/data";

// A key that is not text has escapes for all bytes beyond ASCII's printable ones.
export function keyText(base64: string): string {
  const key = fromBase64(base64), escaped = (byte: number) => `\\x${byte.toString(16).padStart(2, "0")}`;
  return asText(key) ?? Array.from(key, (byte) => (byte > 0x1f && byte < 0x7f ? String.fromCharCode(byte) : escaped(byte))).join("");
}

// "/a", "prefix /a/", "/a to /c" or "from /a".
export function rangeText(key: string, rangeEnd: string): string {
  const first = atob(key), end = atob(rangeEnd), last = first.length - 1;
  if (end === "") return keyText(key);
  if (end === "\0") return first === "\0" || first === "" ? "all keys" : `from ${keyText(key)}`;
  const isPrefix = end === first.slice(0, last) + String.fromCharCode(first.charCodeAt(last) + 1);
  return isPrefix ? `prefix ${keyText(key)}` : `${keyText(key)} to ${keyText(rangeEnd)}`;
}

// In an address, base64 has neither slashes nor plus signs.
export const keyAddress = (base64: string): string => `#keys/${base64.replace(/\+/g, "-").replace(/\//g, "_").replace(/=/g, "")}`;

// Returns null for what is not the rest of such an address.
export function keyOf(rest: string): string | null {
  try {
    return btoa(atob(rest.replace(/-/g, "+").replace(/_/g, "/"))) || null;
  } catch {
    return null;
  }
}
