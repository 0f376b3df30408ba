import { deepEqual, equal } from "node:assert/strict";
import { test } from "node:test";
import type { Lock } from "./api";
import { merged, rowsOf } from "./entries";
import { wayTo } from "../parts/paths";
import { services } from "./services";
import { deadlock, ordered } from "./waits";

const lock = (path: string, holder: string, waits: string[] | null): Lock => ({
  path, mode: "exclusive", generation: "1", held_since: null, free_at: null,
  holders: [{ session: holder, client: `at ${holder}` }],
  waiting: waits && waits.map((session) => ({ session, client: null, since: null })) });

test("deadlocks are told by who waits for whom", () => {
  const locks = [lock("/a", "1", ["2"]), lock("/b", "2", ["3"])];
  equal(deadlock(["1", "2"], locks), "at 1 and at 2 wait for each other");
  equal(deadlock(["1", "2", "3"], locks), "at 1 waits for at 2, at 2 for session 3, and session 3 for at 1");
});

test("locks that somebody waits for are first", () => {
  const locks = [lock("/c", "1", null), lock("/b", "1", []), lock("/d", "1", ["2"])];
  deepEqual(ordered({ locks, deadlocks: [], more: false }).map(({ path }) => path), ["/d", "/b", "/c"]);
});

test("entries of the log come once, and what is missing between them is counted", () => {
  const entry = (index: number) => ({ index, ballot: "", zxid: "", at: null, text: `set /${index}`, by: null });
  const entries = merged([entry(1), entry(2)], [entry(2), entry(3), entry(9)]);
  deepEqual(rowsOf(entries, "").map((row) => typeof row === "number" ? -row : row.index), [9, -5, 3, 2, 1]);
  deepEqual(rowsOf(entries, "/9").length, 1);
});

test("services with something wrong are first", () => {
  const machine = (name: string, service: string, well: boolean) => ({ name, address: "", state: "", heard_ms: null,
    services: [{ name: service, port: 1, well, why: well ? "" : "is silent" }] });
  deepEqual(services([machine("x", "a", true), machine("y", "b", true), machine("z", "b", false)]), [
    { name: "b", all: 2, well: 1, ill: "z is silent" }, { name: "a", all: 1, well: 1, ill: "" }]);
});

test("the way to a node", () => {
  deepEqual(wayTo("/"), ["/"]);
  deepEqual(wayTo("/a/b c"), ["/", "/a", "/a/b c"]);
});
