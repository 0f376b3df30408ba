import { deepEqual, equal, ok } from "node:assert/strict";
import { test } from "node:test";
import type { History, Point } from "./api";
import { changes, Colours, joined, lane, losses, SHOWN_MS } from "./lanes";

const NOW = 10 * SHOWN_MS;
const point = (ago: number, part: Point["replicas"][0]["part"], ballot = "1.1"): Point => ({
  n: ago, at: NOW - ago * 1000, writes_s: 0, reads_s: 0, write_ms: null, sync_ms: null,
  replicas: [{ id: "1", part, ballot }] });
const history = (points: Point[], next: number): History => ({ points, masters: [], incidents: [], next });

test("equal points are one stretch, and each begins where the one before ends", () => {
  const stretches = lane([point(60, "master"), point(50, "master"), point(40, "unreachable"),
    point(30, "follower", "2.2"), point(20, "follower", "2.2"), point(10, "follower", "2.2")], "1", NOW);
  deepEqual(stretches.map(({ part, ballot }) => `${part} ${ballot}`),
    ["master 1.1", "unreachable 1.1", "follower 2.2"]);
  equal(stretches[1].from, stretches[0].to);
  equal(stretches[2].to, 1);
  deepEqual(losses(stretches), [stretches[0].to]);
});

test("a time that nobody saw is no stretch", () => {
  const [before, after] = lane([point(900, "master"), point(300, "master")], "1", NOW);
  ok(after.from - before.to > 0.3 && after.to < 1);
  deepEqual(lane([point(60, "master")], "2", NOW), []);
});

test("only the last half hour is shown", () => {
  equal(lane([point(1850, "master"), point(1840, "master")], "1", NOW).length, 0);
  const masters = [NOW - SHOWN_MS - 1, NOW - SHOWN_MS / 4].map((at) => ({ at }) as History["masters"][0]);
  deepEqual(changes({ ...history([point(1800, "master")], 0), masters }, NOW).map(({ at }) => at), [0.75]);
});

test("the axis fits the data", () => {
  deepEqual(lane([point(120, "master"), point(60, "follower")], "1", NOW).map(({ from }) => from), [0, 0.5]);
});

test("new points join the known ones, and a server that begins anew is asked for all", () => {
  const known = joined(history([point(1900, "master"), point(90, "master")], 7), history([point(80, "master")], 8));
  deepEqual(known.points.map(({ n }) => n), [90, 80]);
  equal(joined(known, history([], 2)).next, 0);
});

test("a ballot keeps its colour", () => {
  const colours = new Colours();
  deepEqual(["1.1", "2.2", "3.1", "4.1", "1.1", ""].map((ballot) => colours.of(ballot)), [1, 2, 3, 1, 1, 0]);
});
