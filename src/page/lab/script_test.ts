import { deepEqual, equal, rejects } from "node:assert/strict";
import { test } from "node:test";
import { parse } from "../diagram/parse";
import { addressOf, wishOf } from "./address";
import { branched, faults, timeInScript, withFault } from "./script";

test("a fault stands below the line that begins the stage, in order", () => {
  const script = "title A lock\n# Who has it?\n\nengines paxos\ncell replicas=3\nuntil serving\n";
  const once = withFault(script, "at 1s kill 2");
  equal(once, "title A lock\n# Who has it?\n\nengines paxos\ncell replicas=3\nat 1s kill 2\nuntil serving\n");
  equal(withFault(once, "at 2s start 2"), once.replace("kill 2\n", "kill 2\nat 2s start 2\n"));
});

test("another course replaces what came later", () => {
  const script = "cell\nat 900ms kill 1\nat 1.1s write 2\nat 12s start 1\n";
  equal(branched(script, 1100000, "pause 3"), "cell\nat 900ms kill 1\nat 1.1s write 2\nat 1.1s pause 3\n");
});

test("after its story, a run is told by its events", () => {
  const run = parse(`{"recording":1,"begin":0,"end":99,"places":[{"name":"1","title":"One"}]}
{"t":1,"at":"1","mark":"kill"}
{"t":2,"say":"Told"}
{"t":5,"at":"1","mark":"start"}
{"t":9,"story_ends":"Why."}`);
  deepEqual(run.steps.map(({ title }) => title), ["Told", "One restarts", "The story ends here"]);
});

test("times in scripts are exact", () => {
  deepEqual([0, 300, 1300, 250000, 1300000, 8276315].map(timeInScript), ["0us", "300us", "1.3ms", "250ms", "1.3s", "8.276315s"]);
});

test("what is down can only be started", () => {
  const run = parse(`{"recording":1,"begin":0,"end":99,"places":[{"name":"1","title":"One","may_suffer":"kill pause"}]}
{"t":0,"at":"1","is":"follower","look":"line"}
{"t":10,"at":"1","is":"down","look":"off"}
{"t":20,"at":"1","is":"paused","look":"still"}`);
  deepEqual([5, 15, 25].map((now) => faults(run, 0, now)), [["kill 1", "pause 1"], ["start 1"], ["kill 1", "resume 1"]]);
});

test("an address brings the same script back", async () => {
  const wish = { story: "failover", script: "title Ä ≤ / + &\ncell replicas=3\n".repeat(40), seed: 7, engine: "raft" };
  const address = await addressOf(wish);
  deepEqual(await wishOf(address.slice("#lab/".length)), wish);
  equal(await addressOf({ story: "failover", script: "", seed: 0, engine: "" }), "#lab/failover");
});

test("an address that unpacks to too much is refused", async () => {
  const address = await addressOf({ story: "x", script: "a".repeat(60000), seed: 0, engine: "" });
  equal((await wishOf(address.slice(5))).script.length, 60000);
  const large = await packed("a".repeat(1 << 20));
  await rejects(wishOf(`x/script=${large}`), /too long/);
});

async function packed(text: string): Promise<string> {
  const bytes = await new Response(new Blob([text]).stream().pipeThrough(new CompressionStream("deflate-raw"))).arrayBuffer();
  return btoa(String.fromCharCode(...new Uint8Array(bytes))).replace(/\+/g, "-").replace(/\//g, "_");
}
declare const CompressionStream: new (format: string) => GenericTransformStream;
