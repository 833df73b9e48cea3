/** Commands that change many jobs: what they ask, what they leave alone, and what Ctrl-C does. */

import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runCli } from "../../../../src/cli/cli.ts";
import type { OpenEngine } from "../../../../src/cli/connection/open-server.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { writeDefinitions } from "../definitions-file.ts";
import { fakeHost } from "../fake-host.ts";
import { setupStore } from "../store.ts";

const env = { ECHOMQ_URL: "valkey://store" };

describe("search --cancel", () => {
  async function setup() {
    const store = setupStore();
    await store.queue.addBulk(["a", "a", "b"].map((name) => ({ name, data: {} })));
    return store;
  }
  const question = "Cancel 2 matching jobs of mail? [y/N] ";

  it.each([
    ["--name a", "n", { code: 1, out: "0 matching jobs cancelled\n", err: question }, 3],
    ["--name a", "y", { code: 0, out: "2 matching jobs cancelled\n", err: question }, 1],
    ["--name a --limit 1 --yes", "n", { code: 0, out: "one matching job cancelled\n", err: "" }, 2],
    ["--name a --dry-run --json", "y", { code: 0, out: '{"queue":"mail","found":2,"isInterrupted":false}\n' }, 3],
  ])("with %s and the answer %j", async (flags, answer, ran, left) => {
    const { run, queue } = await setup();
    expect(await run(["search", "mail", "--cancel", ...flags.split(" ")], { answer })).toMatchObject(ran);
    expect(await queue.count()).toBe(left);
  });

  it.each(["--cancel", "--remove"])("and search %s change no more jobs than were confirmed", async (flag) => {
    const { queue, openEngine } = await setup();
    const host = fakeHost({ env, answer: "y" });
    host.input.ask = () => queue.add("a", {}).then(() => "y");
    expect(await runCli(["search", "mail", "pending", "--name", "a", flag], host, openEngine)).toBe(0);
    expect(await queue.count()).toBe(2);
  });
});

it("search selects jobs by their due time and their creation time", async () => {
  const { run, queue } = setupStore();
  const { createdAt } = await queue.add("soon", {}, { delay: "1h" });
  await queue.add("late", {}, { delay: "2d" });
  const at = (ms: number) => new Date(createdAt.getTime() + ms).toISOString();
  const names = async (...flags: string[]) =>
    (await run(["search", "mail", ...flags])).out.match(/soon|late/g)?.join() ?? "";
  expect(await names("--due-by", "1d")).toBe("soon");
  expect(await names("--due-by", at(3 * 86_400_000))).toBe("soon,late");
  expect(await names("--since", at(-1000), "--until", at(1000))).toBe("soon,late");
  expect(await names("--since", at(1000))).toBe("");
  expect(await names("--until", at(-1000))).toBe("");
});

it.each([
  ["search mail --reason late", "--reason requires --cancel"],
  ["search mail --promote --messages discard", "--messages requires --retry"],
  ["search mail --since 1h", "For an age, use --newer-than"],
  ["search mail --until 1900000000", "--until needs a"],
  ["search mail --until 2030-01-31", "with an offset"],
  ["search mail --since 01/02/2030", "with an offset"],
  ["search mail --due-by 2030-01-31T09:00", "with an offset"],
  ["search mail --due-by 2030-02-30T09:00Z", "a valid time"],
  ["search mail --due-by 60", "needs a unit"],
  ["search mail --due-by tomorrow", "--due-by"],
  ["search mail --due-by 1d --due-by 2d", "only once"],
  ["search mail --since 2030-01-31T09:00Z --newer-than 1h", "cannot be used with"],
  ["retry mail --flow", "--flow needs the ID"],
  ["add mail a --file - --encoding klingon", "Expected an encoding"],
  ["add mail a --file - --delimiter tabs", "Expected one character, or tab"],
  ["add mail a --file - --format json --delimiter ;", "apply only to CSV"],
])("%s is a usage error", async (line, words) => {
  expect(await setupStore().run(line.split(" "))).toMatchObject({ code: 2, err: expect.stringContaining(words) });
});

it.each([
  ["search mail --retry --dry-run", true],
  ["search mail --promote", false],
  ["search mail dead --remove --yes", false],
  ["search mail dead --cancel --dry-run", true],
  ["search mail dead --cancel --yes", false],
  ["retry mail order --from-step a --dry-run", true],
])("%s connects as a reader: %s", async (line, isReadonly) => {
  const store = setupStore();
  const asked: boolean[] = [];
  const openEngine: OpenEngine = (request) => {
    asked.push(request.isReadonly);
    return store.openEngine(request);
  };
  await store.run(line.split(" "), { openEngine });
  expect(asked).toEqual([isReadonly]);
});

it.each([
  ["search mail --retry", /^interrupted: .* matching jobs? retried\n$/],
  ["retry mail --all", /^interrupted: .* dead jobs? requeued\n$/],
  ["search mail pending --cancel --yes", /^interrupted: .* matching jobs? cancelled\n$/],
  ["add mail a --file -", /interrupted: 0 jobs were added\n$/],
])("%s says that it was interrupted", async (line, out) => {
  const { queue, addDead, openEngine } = setupStore();
  await addDead();
  await queue.add("a", {});
  const host = fakeHost({ env, input: ["{}\n"], skipsRedraws: true });
  const { onInterrupt } = host;
  host.onInterrupt = (listener) => {
    listener("SIGINT");
    return onInterrupt(listener);
  };
  expect([await runCli(line.split(" "), host, openEngine), host.stdout(), host.stderr()]).toEqual([
    130,
    expect.stringMatching(out),
    "",
  ]);
});

it("the command for a list's next page keeps the direction and the age filter", async () => {
  const { run, queue } = setupStore();
  await queue.addBulk(["a", "b"].map((name) => ({ name, data: {} })));
  const flags = "--limit 1 --from last --older-than 0ms --newer-than 1d --full";
  const { out } = await run(["jobs", "mail", "pending", ...flags.split(" ")]);
  expect(out.split("\n").slice(1, 3)).toEqual([
    "1 matching the age filter; 2 pending jobs in total",
    expect.stringContaining(`next: echomq jobs mail pending ${flags} --cursor `),
  ]);
});

describe("add --file", () => {
  async function add(files: Record<string, string>, ...flags: string[]) {
    const { run, queue } = setupStore();
    const folder = tempFolder(files);
    const paths = Object.keys(files).flatMap((name) => ["--file", join(folder, name)]);
    const { code, err } = await run(["add", "mail", "send", ...paths, ...flags], { skipsRedraws: true });
    const jobs = await queue.getJobs("pending", 0, 9, true);
    return { code, err: err.replaceAll(join(folder, "/"), ""), data: jobs.map(({ data }) => data) };
  }

  it.each([[["--format", "tsv"]], [["--delimiter", "TAB"]]])("splits only at tabs with %j", async (flags) => {
    const { data } = await add({ list: "to,cc\tname\nada,bob\tAda\n" }, ...flags);
    expect(data).toEqual([{ "to,cc": "ada,bob", name: "Ada" }]);
  });

  it("names the file of each warning if there are several", async () => {
    expect(await add({ a: "", "b.csv": "Report\n\nto,n\nada,1\n" })).toEqual({
      code: 0,
      err:
        "warning: b.csv: the table starts at row 3, so the rows above it are skipped. Pass --header-line to choose\n" +
        "warning: a is empty, so nothing was added from it\n",
      data: [{ to: "ada", n: "1" }],
    });
  });

  it("adds records that match a definition", async () => {
    const added = await add({ a: '{"count":1}\n{"count":2}' }, "--definitions", writeDefinitions());
    expect(added).toEqual({ code: 0, err: "", data: [{ count: 1 }, { count: 2 }] });
  });

  it.each([
    ["a", '{"count":1}\n[]', /^echomq: line 2: .*expected number \[bad_line]/],
    ["a", '[{"count":1}]', /^echomq: line 1: .*pass --format json \[bad_line]/],
    ["a.csv", "count,name\n1,ada\n", /^echomq: row 2: .*CSV cells are text/],
  ])("adds nothing from the file %s with %j, which does not match a definition", async (name, text, err) => {
    const added = await add({ [name]: text }, "--definitions", writeDefinitions());
    expect(added).toEqual({ code: 2, err: expect.stringMatching(err), data: [] });
  });
});
