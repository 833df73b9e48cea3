/** Files as editors and other programs save them. */

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import type { Host } from "../../../src/cli/host.ts";
import { exceededHeap, withinHeap } from "../../../src/cli/input/heap-limit.ts";
import { readPassword, readPasswordFile } from "../../../src/cli/input/password-file.ts";
import { readPemFile } from "../../../src/cli/input/pem-file.ts";
import { textChunks } from "../../../src/cli/input/text-input.ts";
import { withReason } from "../../support/skip-reason.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { fakeHost } from "./fake-host.ts";
import { run } from "./run.ts";
import { setupStore } from "./store.ts";

const folder = suiteFolder();
const file = join(folder, "input");

async function add(content: string | Uint8Array, ...flags: string[]) {
  await writeFile(file, content);
  const store = setupStore();
  const ran = await store.run(["add", "mail", "n", "--file", file, ...flags]);
  return { ...ran, store, count: await store.queue.count() };
}

describe.each<[string, (text: string) => string | Uint8Array, encoding?: string]>([
  ["CRLF", (text) => text.replaceAll("\n", "\r\n")],
  ["a byte order mark", (text) => `\uFEFF${text}`],
  ["no final newline", (text) => text.trimEnd()],
  ["blank lines", (text) => text.replaceAll("\n", "\n\n")],
  ["UTF-16LE", (text) => Buffer.from(`\uFEFF${text}`, "utf16le"), "utf-16le"],
  ["UTF-16BE", (text) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16(), "utf-16be"],
])("a file with %s", (_, save, encoding) => {
  const flags = encoding === undefined ? [] : ["--encoding", encoding];

  it("is added and imported", { tags: "slow" }, async () => {
    const { store } = await add(save('{"to":"Zoë"}\n'), ...flags);
    await store.run(["export", "mail", "--out", file]);
    await writeFile(file, save(await readFile(file, "utf8")));
    const target = setupStore({ isBare: true });
    await target.run(["import", file, ...flags]);
    const claimed = await target.jobs.claim("mail", 1000);
    expect((await target.queue.getJob(claimed?.id ?? "none"))?.data).toEqual({ to: "Zoë" });
  });

  it("holds a password", async () => {
    await writeFile(file, save("sécret\n"));
    expect(await readPasswordFile(file, {} as Host, encoding)).toBe("sécret");
  });
});

it.each([
  ["line 1501 has a number", `${"{}\n".repeat(1500)}{"n":1e400}`],
  ['"1234567890123456789"', '{"id":1234567890123456789}'],
  ["1000 levels", "[".repeat(1001) + "]".repeat(1001)],
  ["objects and arrays", `[${"{},".repeat(1e6)}0]`],
  ["one line", "[\n{}\n]"],
  ["trailing comma", "{},\n{}"],
  ["echomq import", '{"format":"echomq-export","version":1}\n{}'],
  ["CSV", "to,name\nada@example.com,Ada"],
  ["is empty", "\n"],
  ["Unpack an archive", gzipSync("{}")],
  ["\\u001b", "\x1b[31m"],
])("adds nothing and reports %s", async (cause, content) => {
  expect(await add(content)).toMatchObject({ count: 0, err: expect.stringContaining(cause) });
});

it.each([
  ["secret\r", "whitespace"],
  ['"secret"', "quotes"],
])("keeps the password %j from the environment, with a warning", async (password, cause) => {
  const host = fakeHost({ env: { PASSWORD: password } });
  expect(await readPassword(undefined, "PASSWORD", { host, options: {} })).toBe(password);
  expect(host.stderr()).toContain(cause);
});

describe("a PEM file", () => {
  const block = (label: string) => `-----BEGIN ${label}-----\nAAAA\n-----END ${label}-----\n`;
  const certificate = block("CERTIFICATE");

  it.each([JSON.stringify(certificate), certificate.replaceAll(/^/gm, "  ")])("is read from %j", async (text) => {
    await writeFile(file, text);
    expect(readPemFile("--tls-ca", file, "CERTIFICATE")).toBe(certificate);
  });

  it.each([
    ["has no PRIVATE KEY block, only CERTIFICATE", certificate],
    ["larger than", Buffer.alloc(5 * 2 ** 20)],
    ["is encrypted", block("ENCRYPTED PRIVATE KEY")],
    ["is empty", "\uFEFF\r\n"],
    ["not in PEM format", Buffer.from("308201", "hex")],
  ])("is rejected as a key with %j", async (cause, content) => {
    await writeFile(file, content);
    expect(() => readPemFile("--tls-key", file, "PRIVATE KEY")).toThrow(cause);
  });
});

it("does not apply JSON limits inside strings", async () => {
  expect(
    (await add(JSON.stringify({ list: [`"${"[".repeat(2000)}1234567890123456789`, 1e20, 0.1 + 0.2] }))).count,
  ).toBe(1);
});

const whyNoPipe = process.platform === "win32" && "needs mkfifo";

it.skipIf(whyNoPipe)(withReason("adds the lines of a named pipe", whyNoPipe), async () => {
  const pipe = join(folder, "pipe");
  execFileSync("mkfifo", [pipe]);
  const store = setupStore();
  await Promise.all([writeFile(pipe, "{}\n{}\n"), store.run(["add", "mail", "n", "--file", pipe])]);
  expect(await store.queue.count()).toBe(2);
});

it("stops reading an export at a line that is too long for the heap", async () => {
  const mib = Buffer.alloc(2 ** 20, "x");
  const chunks = [Buffer.from("{}\n"), ...Array.from({ length: 300 }, () => mib)];
  let passed = 0;
  const read = async () => {
    for await (const chunk of withinHeap(Readable.from(chunks), 128 * mib.length)) passed += chunk.length;
  };
  await expect(read()).rejects.toThrow("line 2 is longer than 16 MiB");
  expect(passed).toBe(3 + 16 * mib.length);
});

it("rejects a document that would exhaust the heap, and names a heap that is enough", () => {
  const keys = Buffer.from(`{${Array.from({ length: 100_000 }, (_, at) => `"${at}k":0`).join(",")}}`);
  const mib = Number(/--max-old-space-size=(\d+)/.exec(exceededHeap(keys, 32 * 2 ** 20) ?? "")?.[1]);
  expect(mib).toBeGreaterThan(32);
  expect(exceededHeap(keys, mib * 2 ** 20)).toBeUndefined();
  expect(exceededHeap(Buffer.from(JSON.stringify(keys.toString())), 32 * 2 ** 20)).toBeUndefined();
});

it.each(['{"to":"ada"}\n', '[{"to":"ada"}]', "to\nada\n"])("points from import to add --file for %j", async (list) => {
  const { code, err } = await setupStore().run(["import"], { input: [list] });
  expect({ code, err }).toEqual({ code: 1, err: expect.stringMatching(/echomq add .* --file .*\[bad_export]/) });
});

it("rejects a dashboard for a folder without a store, and creates nothing", async () => {
  const { code, err } = await run(["dashboard", "--port", "0", "--url", `file:${folder}/typo`]);
  expect({ code, err }).toEqual({ code: 2, err: expect.stringContaining("There is no store") });
  expect(existsSync(join(folder, "typo"))).toBe(false);
});

it("ignores whitespace after a folder's path, unless a folder has that name", { tags: "slow" }, async () => {
  const addTo = (path: string) => run(["add", "mail", "n", "--url", `file:${folder}/spaces/${path}`]);
  mkdirSync(join(folder, "spaces", "old "), { recursive: true });
  for (const path of ["jobs\r", "jobs ", "jobs?fsync=no\n", "old "]) expect((await addTo(path)).code).toBe(0);
  expect(readdirSync(join(folder, "spaces"))).toEqual(["jobs", "old "]);
  expect((await run(["add", "mail", "n", "--url", "file: "])).code).toBe(2);
});

it("decodes UTF-16 that a pipe delivers one byte at a time", async () => {
  const input = [...Buffer.from('\uFEFF{"to":"zoë"}', "utf16le")].map((byte) => Uint8Array.of(byte));
  expect(String(await buffer(textChunks("-", fakeHost({ input }), "utf-16le")))).toBe('{"to":"zoë"}');
});
