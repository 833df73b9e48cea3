/** A call that the suite `calls` does not time can become slow without anyone noticing. */

import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { ROWS } from "../../../bench/calls/rows.ts";
import { Lane } from "../../../src/features/lane/lane.ts";
import { Archiver, acrossQueues, FlowProducer, Limiter, Queue } from "../../../src/index.ts";
import { ROUTES } from "../../../src/integrations/http/routes.ts";
import { Outbox } from "../../../src/integrations/outbox/index.ts";
import { commandPaths } from "../cli/reference-page.ts";

/** The first two handle the same connection as those of `Queue`, and the third is protected. */
const UNTIMED = ["waitUntilReady", "close", "onFlowAdded"];

const UNTIMED_COMMANDS = {
  "run until they are stopped": ["work", "relay", "dashboard", "http", "metrics", "events", "stream tail", "serve"],
  "read no queue": ["ping", "fence", "conformance", "key", "id mint", "native", "completion"],
  "work on a folder's files": ["file check", "file repair", "file compact"],
  "has its own suite": ["migrate bullmq"],
};

/** What the rows need of a scene to name their calls. */
const SCENE = { ids: ["{id}"], root: { id: "{id}" }, size: 1 };

/** The arguments with which each row makes its first call through an interface. */
function callsOf(side: string): string[][] {
  const makers = ROWS.map((row) => Reflect.get(row, side) as ((scene: object, at: number) => string[]) | undefined);
  return makers.flatMap((make) => (make === undefined ? [] : [make(SCENE, 0)]));
}

function methodsOf(prototype: object): string[] {
  if (prototype === Object.prototype) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(prototype))
    .filter(([name, { value }]) => name !== "constructor" && typeof value === "function")
    .map(([name]) => name);
  return [...own, ...methodsOf(Object.getPrototypeOf(prototype) as object)];
}

const timed = ROWS.filter(({ echomq }) => echomq !== undefined).flatMap(({ name, covers }) => [name, ...covers]);

it("every public method of Queue has a row", () => {
  const methods = methodsOf(Queue.prototype);
  expect(methods).toEqual(expect.arrayContaining(["add", "getOverview"]));
  expect(methods.filter((method) => !timed.includes(method))).toEqual([]);
});

it.each(Object.entries({ Lane, FlowProducer, Limiter, Outbox, Archiver }))(
  "every call of %s has a row",
  (name, { prototype }) => {
    const methods = methodsOf(prototype).filter((method) => !UNTIMED.includes(method));
    expect(methods.filter((method) => !timed.includes(`${name}.${method}`))).toEqual([]);
  },
);

it("every call of acrossQueues has a row", () => {
  const methods = Object.keys(acrossQueues({ tag: "user:1" }));
  expect(methods).toContain("erase");
  expect(methods.filter((method) => !timed.includes(`acrossQueues.${method}`))).toEqual([]);
});

it("every command of the CLI has a row, or a reason to have none", () => {
  const paths = commandPaths();
  const commands = paths.filter((path) => !paths.some((other) => other.startsWith(`${path} `)));
  const lines = callsOf("cli").map((args) => `${args.join(" ")} `);
  const untimed = commands.filter((command) => !lines.some((line) => line.startsWith(`${command} `)));
  expect(untimed.sort()).toEqual(Object.values(UNTIMED_COMMANDS).flat().sort());
});

it("every route of the HTTP API has a row", () => {
  expect(new Set(callsOf("http").map(([path]) => path))).toEqual(new Set(ROUTES.map(({ path }) => path)));
});

it.each(["queue.py", "async_queue.py"])("every method in Python's %s has a row", (file) => {
  const source = readFileSync(new URL(`../../../clients/python/echomq/${file}`, import.meta.url), "utf8");
  const methods = source.match(/(?<=^ {4}(?:async )?def )[a-z]\w*/gm)!.filter((name) => !UNTIMED.includes(name));
  expect(new Set(callsOf("python").map(([method]) => method))).toEqual(new Set(methods));
});

it("every row has two sizes and a check", () => {
  expect(ROWS.filter(({ sizes, check }) => new Set(sizes).size !== 2 || typeof check !== "function")).toEqual([]);
});
