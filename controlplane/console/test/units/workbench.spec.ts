import { expect, test } from "@playwright/test";
import { BYTES_MAX, ENTRIES_MAX, MessageLog, search } from "../../app/pages/workbench/log";
import type { Message } from "../../app/parts/message/message";
import { webSocketEndpoints } from "../../app/parts/mqtt/connect";
import { filterFault, filterLevels, matches } from "../../app/parts/mqtt/topics";

function message(topic: string, payload: Uint8Array = new Uint8Array()): Message {
  return { topic, payload, qos: 0, retain: false, properties: {} };
}

test("the log drops its oldest messages above either bound", () => {
  const log = new MessageLog();
  const topics = () => log.newestFirst().map((entry) => entry.message.topic);
  for (let number = 0; number <= ENTRIES_MAX; number++) log.add("received", message(String(number)));
  expect([topics().length, topics()[0], topics().at(-1)]).toEqual([ENTRIES_MAX, "1000", "1"]);
  log.markFailed(0, "Its place belongs to another message by now.");
  expect(log.newestFirst().filter(({ failure }) => failure)).toEqual([]);

  const large = new Uint8Array(BYTES_MAX * 0.375);
  for (const topic of "abc") log.add("received", message(topic, large));
  expect(topics()).toEqual(["c", "b"]);
  log.clear();
  for (const topic of "de") log.add("sent", message(topic, large));
  expect(topics()).toEqual(["e", "d"]);
});

test("a search takes a text or a topic filter", () => {
  const log = new MessageLog();
  log.add("received", message("a/b", new TextEncoder().encode("Open +49")));
  log.add("received", message("open/c"));
  const found = (text: string) => search(log.newestFirst(), text).map((entry) => entry.message.topic);
  expect(["OPEN", "+/c", "+49", "x"].map(found)).toEqual([["open/c", "a/b"], ["open/c"], ["a/b"], []]);
});

test("filters match topics as in MQTT", () => {
  const topics = ["a", "a/", "a/b", "a/b/c", "/a", "$SYS/a"];
  const matched = (filter: string) => topics.filter((topic) => matches(filterLevels(filter), topic.split("/")));
  expect(matched("a/#")).toEqual(["a", "a/", "a/b", "a/b/c"]);
  expect(matched("+/+")).toEqual(["a/", "a/b", "/a"]);
  expect(matched("#")).not.toContain("$SYS/a");
  expect(matched("$SYS/#")).toEqual(["$SYS/a"]);
  for (const shared of ["$share/g/", "$oshare/g/", "$queue/"]) expect(matched(`${shared}+`)).toEqual(["a"]);
  expect(["", "a#", "#/a", "a/+b", "+/#", "/"].filter((filter) => !filterFault(filter))).toEqual(["+/#", "/"]);
});

test("a page on HTTPS uses only WebSockets with TLS", () => {
  const all = ["mqtt", "ws", "wss"].map((scheme) => ({ scheme, host: "h", port: 1, url: `${scheme}://h:1` }));
  const schemes = (count: number, protocol: string) =>
    webSocketEndpoints(all.slice(0, count), protocol).map(({ scheme }) => scheme);
  expect([schemes(3, "https:"), schemes(2, "https:"), schemes(3, "http:")]).toEqual([["wss"], [], ["ws"]]);
});
