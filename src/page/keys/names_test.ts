import { deepEqual, equal } from "node:assert/strict";
import { test } from "node:test";
import { keyAddress, keyOf, keyText, rangeText } from "./names";

test("a key of any bytes has a name and an address", () => {
  const key = btoa("a\xff\xfe?>\0");
  equal(keyText(key), "a\\xff\\xfe?>\\x00");
  equal(keyOf(keyAddress(key).slice("#keys/".length)), key);
  deepEqual(["", "no key!"].map(keyOf), [null, null]);
});

test("ranges are named as clients give them", () => {
  const ranges = [["/a", ""], ["/a/", "/a0"], ["/a", "/c"], ["/a", "\0"], ["\0", "\0"]];
  deepEqual(ranges.map(([key, end]) => rangeText(btoa(key), btoa(end))), ["/a", "prefix /a/", "/a to /c", "from /a", "all keys"]);
});
