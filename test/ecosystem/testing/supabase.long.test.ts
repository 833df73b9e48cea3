/** The guide's check of a client that returns its errors, run from its text with Supabase's client and a local mock. */

import { once } from "node:events";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { readText, root } from "../../project/tidy/repository.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { installTestingPackages, outputOf, PACKAGES } from "./run-node.ts";

const CLIENT = /^const supabase = [\s\S]*?^\}\);$/m.exec(readText("docs/guide/checking-faults.md"))![0];
const SAMPLE = `
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@supabase/supabase-js";
import { defineQueue } from "echomq";
import { checkFaults } from "echomq/testing";

const shop = defineQueue("shop", { jobs: { record: {} } });

test("an order is recorded", () =>
  checkFaults(async (world, { service }) => {
    ${CLIENT}
    await supabase.from("orders").delete().eq("id", 7).throwOnError();
    world.worker(shop, shop.handlers({
      async record({ data }) {
        const { error } = await supabase.from("orders").upsert(data);
        if (error) throw new Error(error.message);
      },
    }));

    await world.queue(shop).add("record", { id: 7 });
    await world.drain();
    const { data } = await supabase.from("orders").select().eq("id", 7);
    assert.equal(data.length, 1);
  }));
`;
const CARELESS = SAMPLE.replace(/if \(error\).*/, "");

beforeAll(installTestingPackages, 600_000);

/** Serves one table as PostgREST does, without its filters. */
async function startTable(): Promise<string> {
  const rows = new Map<unknown, unknown>();
  const server = createServer((request, response) => {
    if (request.method === "GET") return void response.end(JSON.stringify([...rows.values()]));
    if (request.method === "DELETE") {
      rows.clear();
      return void response.writeHead(204).end();
    }
    void json(request).then((row) => {
      rows.set((row as { id: unknown }).id, row);
      return response.writeHead(201).end();
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function run(code: string): Promise<string> {
  const folder = tempFolder();
  const file = join(folder, "orders.test.mjs");
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(root, join(folder, "node_modules/echomq"));
  symlinkSync(join(PACKAGES, "node_modules/@supabase"), join(folder, "node_modules/@supabase"));
  writeFileSync(file, code);
  const env = { TEST_SUPABASE_URL: await startTable(), TEST_SUPABASE_KEY: "test" };
  return await outputOf(["--test-reporter=tap", file], env);
}

it("the sample passes, also with a read in its handler", { timeout: 600_000 }, async () => {
  expect(await run(SAMPLE)).toContain("# pass 1");
  const reading = SAMPLE.replace("const { error }", 'await supabase.from("orders").select().throwOnError(); $&');
  expect(await run(reading)).toContain("# pass 1");
});

it("a handler that ignores the error fails", { timeout: 600_000 }, async () => {
  await expect(run(CARELESS)).rejects.toThrow("The scenario fails after: error at record/fetch");
});

it("that handler passes if the client itself is wrapped, as the guide warns", { timeout: 600_000 }, async () => {
  const wrapped = CARELESS.replace('service("fetch", fetch)', "fetch").replace(
    /createClient\(process.*?\n\}\)/s,
    'service("db", $&)',
  );
  expect(wrapped).toContain('service("db", createClient');
  expect(await run(wrapped)).toContain("# pass 1");
});
