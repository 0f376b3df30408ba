// A run as an address, so that it can be sent: "#lab/failover", "#lab/failover/seed=2&script=..." (packed).

export interface Wish {
  story: string; // id
  script: string; // "": that of the story
  seed: number;
  engine: string; // "": as the script says
}

export const ALL_ENGINES = "all";

// Not yet known to TypeScript 4.8.
declare const CompressionStream: new (format: string) => GenericTransformStream;
declare const DecompressionStream: new (format: string) => GenericTransformStream;

const SCRIPT_MAX = 64 << 10; // an address may unpack to anything

async function through(bytes: Uint8Array, stream: GenericTransformStream): Promise<Uint8Array> {
  const reader = new Blob([bytes]).stream().pipeThrough(stream).getReader(), out: number[] = [];
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    for (const byte of piece.value) out.push(byte);
    if (out.length > SCRIPT_MAX) throw new Error("The script in this URL is too long.");
  }
  return new Uint8Array(out);
}

async function packed(text: string): Promise<string> {
  const bytes = await through(new TextEncoder().encode(text), new CompressionStream("deflate-raw"));
  return btoa(String.fromCharCode(...bytes)).replace(/\+/g, "-").replace(/\//g, "_").replace(/=+$/, "");
}

async function unpacked(text: string): Promise<string> {
  const bytes = Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (c) => c.charCodeAt(0));
  return new TextDecoder().decode(await through(bytes, new DecompressionStream("deflate-raw")));
}

export async function addressOf({ story, script, seed, engine }: Wish): Promise<string> {
  const settings = [];
  if (seed) settings.push(`seed=${seed}`);
  if (engine) settings.push(`engine=${engine}`);
  if (script) settings.push(`script=${await packed(script)}`);
  return ["#lab", story, settings.join("&")].filter(Boolean).join("/");
}

// Of what follows "#lab/".
export async function wishOf(rest: string): Promise<Wish> {
  const [story, settings = ""] = rest.split("/"), values = new URLSearchParams(settings);
  const value = (name: string) => values.get(name) ?? "";
  const script = value("script") && (await unpacked(value("script")));
  return { story, script, seed: Number(value("seed")) || 0, engine: value("engine") };
}
