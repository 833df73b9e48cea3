/** The Jest set-ups that NestJS and Next.js give a new project, each with a test that runs jobs. */

import { readText } from "../tidy/repository.ts";
import { NEXT_CONFIG } from "./next-app.ts";

/** The arguments of `node` in the testing guide. */
export const JEST = /"test": "node (.+jest\.js)"/.exec(readText("docs/guide/testing.md"))![1]!.split(" ");

const NESTJS_TEST = `
import { Inject, Injectable } from "@nestjs/common";
import { Test } from "@nestjs/testing";
import { type ConnectionInput, Queue, Worker } from "echomq";
import { createTestWorld } from "echomq/testing";

@Injectable()
class Signups {
  constructor(@Inject(Queue) readonly queue: Queue) {}
}

async function signUp(connection: ConnectionInput) {
  const providers = [Signups, { provide: Queue, useValue: new Queue("nest", { connection }) }];
  const { queue } = (await Test.createTestingModule({ providers }).compile()).get(Signups);
  const worker = new Worker("nest", () => "sent", { connection });
  const result = await queue.addAndWait("welcome", {});
  await Promise.all([worker.close(), queue.close()]);
  return result;
}

it.each(["memory:", process.env.VALKEY_URL!])("runs a job on %s", async (connection) => {
  expect(await signUp(connection)).toBe("sent");
});

it("runs a job in a test world", async () => {
  const world = createTestWorld();
  const send = jest.fn();
  world.worker("nest", send);
  await world.queue("nest").add("welcome", {}, { delay: "3d" });
  await world.advance("3d");
  expect(send).toHaveBeenCalledTimes(1);
  await world.close();
});
`;

/** A CommonJS project, which ts-jest compiles. The settings that matter are the same in NestJS 11 and 12. */
export const NESTJS_FILES = {
  "jest.config.json": JSON.stringify({
    moduleFileExtensions: ["js", "json", "ts"],
    rootDir: "src",
    testRegex: ".*\\.spec\\.ts$",
    transform: { "^.+\\.(t|j)s$": "ts-jest" },
  }),
  "tsconfig.json": JSON.stringify({
    compilerOptions: {
      module: "nodenext",
      target: "es2023",
      isolatedModules: true,
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
    },
  }),
  "src/signups.spec.ts": NESTJS_TEST,
};

const NEXTJS_TEST = `
import { Worker } from "echomq";
import { POST } from "./route";

it("runs the job that a route adds", async () => {
  const connections = ["memory:", "file:jobs", process.env.VALKEY_URL];
  globalThis.workers = connections.map((connection) => new Worker("next", (job) => job.data.n * 2, { connection }));
  expect(await (await POST()).json()).toEqual([42, 42, 42]);
  await Promise.all(globalThis.workers.map((worker) => worker.close()));
});
`;

/** Next.js compiles the test and the route in `toolchains/next` to CommonJS. */
export const NEXTJS_FILES = {
  "next/next.config.mjs": NEXT_CONFIG,
  "next/jest.config.cjs": 'module.exports = require("next/jest")({ dir: __dirname })({ testEnvironment: "node" });',
  "next/app/job/route.test.js": NEXTJS_TEST,
};
