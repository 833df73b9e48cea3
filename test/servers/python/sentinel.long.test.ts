/** The Python client behind Sentinel, with the oldest valkey package. clients/failover.long.test.ts adds load. */

import { describe, it, type TestContext } from "vitest";
import { createAuthority } from "../../support/server/certificates.ts";
import { failOverSentinel, lowerDownAfter, sentinelUrl, untilReplicated } from "../../support/server/fail-over.ts";
import { startFaultProxy } from "../../support/server/fault-proxy.ts";
import { startLoneSentinel, startSentinel } from "../../support/server/start-sentinel.ts";
import { type ServerOptions, startReplica, startServer, type TestServer } from "../../support/server/start-server.ts";
import { until } from "../../support/until.ts";
import { grantsAfter, PASSWORD, rulesWith } from "../integration/connection/access-lines.ts";
import { CLIENT, OLDEST_VALKEY_REQUIREMENT, startProgram, usePython } from "./python-fixture.ts";
import { openQueue, startProducer } from "./remote-producer.ts";

const python = usePython(CLIENT, OLDEST_VALKEY_REQUIREMENT);

async function serve(context: TestContext, options: ServerOptions = {}): Promise<TestServer> {
  const server = await startServer({ tcp: true, ...options });
  context.onTestFinished(() => server.stop());
  return server;
}

async function sentinelFor(port: number | undefined, context: TestContext, options: ServerOptions = {}) {
  const sentinel = await startLoneSentinel(port!, options);
  context.onTestFinished(() => sentinel.stop());
  return sentinel;
}

const urlOf = (...sentinels: TestServer[]) =>
  `valkey-sentinel://${sentinels.map(({ port }) => `127.0.0.1:${port}`).join(",")}/main`;

const subscribers = async (sentinel: TestServer) =>
  String(await sentinel.command("CLIENT", "LIST")).match(/ sub=5 /g)?.length ?? 0;

describe("a planned failover", () => {
  async function connected(context: TestContext) {
    const set = await startSentinel({ downAfterMs: 600_000 });
    context.onTestFinished(() => set.stop());
    const ask = startProducer(python, `${sentinelUrl(set)}?commandTimeout=100000`, context);
    await ask("add()");
    for (const sentinel of set.sentinels) await until(async () => (await subscribers(sentinel)) === 1);
    const promoted = openQueue(set.replica.url, context);
    await until(async () => (await set.replica.command("ZCARD", "emq:{models}:pending")) === 1);
    return { set, ask, promoted };
  }

  it("is followed by an idle producer and its fork, while the old primary still accepts writes", async (context) => {
    const { set, ask, promoted } = await connected(context);
    await failOverSentinel(set, "planned");
    context.expect([await ask("add_in_fork()"), await ask("add()")]).toEqual(["added", "added"]);
    context.expect(await promoted.count()).toBe(3);
  });

  it("is followed by a producer that missed the announcements", async (context) => {
    const { set, ask, promoted } = await connected(context);
    for (const sentinel of set.sentinels) await sentinel.command("CLIENT", "KILL", "TYPE", "pubsub");
    await failOverSentinel(set, "planned");
    context.expect(await ask("add()")).toBe("added");
    context.expect(await promoted.count()).toBe(2);
  });

  it("is followed by an add that was opening a socket to the old primary", async (context) => {
    const { set, ask, promoted } = await connected(context);
    const id = /^id=(\d+) .*lib-name=valkey-py/m.exec(String(await set.primary.command("CLIENT", "LIST")))?.[1];
    await set.primary.command("CLIENT", "KILL", "ID", String(id));
    const isToPrimary = `event == "socket.connect" and args[1][1] == ${set.primary.port}`;
    await ask(`sys.addaudithook(lambda event, args: ${isToPrimary} and (say("connecting"), input()))`);
    context.expect(await ask("add()")).toBe("connecting");
    await failOverSentinel(set, "planned");
    context.expect([await ask(""), await promoted.count()]).toEqual(["added", 2]);
  });

  it("holds adds back between the promotion and its announcement", async (context) => {
    const { set, ask, promoted } = await connected(context);
    const leader = set.sentinels[2];
    // A sentinel learns of the promotion from INFO.
    await until(async () => (await leader.command("SENTINEL", "FAILOVER", "main").catch(String)) === "OK");
    await set.replica.command("ACL", "SETUSER", "default", "-info");
    await until(async () => String(await set.replica.command("ROLE")).startsWith("master"));
    context.expect(await ask("say('adding') or add()")).toBe("adding");
    await set.replica.command("ACL", "SETUSER", "default", "+info");
    context.expect([await ask("0"), await promoted.count()]).toEqual(["added", 2]);
  });
});

describe("a producer", () => {
  it("skips dead and silent sentinels, selects its database, and outlives all sentinels", async (context) => {
    const primary = await serve(context);
    const sentinels = await Promise.all([0, 1, 2].map(() => sentinelFor(primary.port, context)));
    await sentinels[0].kill();
    sentinels[1].freeze();
    const ask = startProducer(python, `${urlOf(...sentinels)}/2`, context);
    context.expect(await ask("add()")).toBe("added");
    await Promise.all(sentinels.slice(1).map((sentinel) => sentinel.kill()));
    context.expect(await ask("add()")).toBe("added");
    context.expect(await openQueue(`${primary.url}/2`, context).count()).toBe(2);
  });

  it("opens no socket before its first call, shares ten, and closes them all", async (context) => {
    const primary = await serve(context);
    const sentinel = await sentinelFor(primary.port, context);
    const ask = startProducer(python, urlOf(sentinel), context);
    const sockets = async () => String(await primary.command("CLIENT", "LIST")).match(/lib-name=valkey-py/g)?.length;
    await ask("0");
    context.expect([await sockets(), await subscribers(sentinel)]).toEqual([undefined, 0]);
    context.expect(await ask("add_in_threads(200)")).toBe("200");
    context.expect(await sockets()).toBeLessThanOrEqual(10);
    await until(async () => (await subscribers(sentinel)) === 1);
    await ask("queue.close()");
    await until(async () => (await sockets()) === undefined && (await subscribers(sentinel)) === 0);
  });

  it("does not resend an add whose reply was lost, but does resend one that was refused", async (context) => {
    const primary = await serve(context);
    const proxy = await startFaultProxy({ port: primary.port });
    context.onTestFinished(() => proxy.close());
    const ask = startProducer(python, urlOf(await sentinelFor(proxy.port, context)), context);
    await ask("add()");
    proxy.inject({ does: "lose-reply", to: { script: "ADMIT" }, leaves: "cut", times: 1 });
    context.expect(await ask("add()")).toMatch(/^ConnectionError/);
    proxy.inject({ does: "reply-error", error: "READONLY a replica", to: { script: "ADMIT" }, times: 5 });
    context.expect(await ask("add()")).toBe("added");
    context.expect(await openQueue(primary.url, context).count()).toBe(3);
  });

  it("does not wait for the second of two sentinels, which would lose a tie", async (context) => {
    const primary = await serve(context);
    const [first, silent] = [await sentinelFor(primary.port, context), await sentinelFor(primary.port, context)];
    silent.freeze();
    // No lookup times out, so only the first answer can end this one.
    const source = `
from echomq import handshake
handshake.LOOKUP_SECONDS = 600
Queue("models").add("job", 0)
say("added")`;
    context.expect(await startProgram(python, urlOf(first, silent), source, context).untilLines(1)).toEqual(["added"]);
  });

  it("does not make each queued call of AsyncQueue wait for a failover in turn", async (context) => {
    const primary = await serve(context);
    const url = `${urlOf(await sentinelFor(primary.port, context))}?commandTimeout=2000`;
    await primary.kill();
    const source = `
from echomq import AsyncQueue
queue = AsyncQueue("models")
async def main():
    for error in await asyncio.gather(*(queue.add("job", 0) for _ in range(24)), return_exceptions=True):
        say(type(error).__name__, "refused" in str(error), "an earlier one" in str(error))
asyncio.run(main())`;
    const program = startProgram(python, url, source, context);
    await program.closed;
    const [sent, queued] = ["ConnectionError True False", "ConnectionError True True"];
    context.expect(program.lines).toEqual([...Array(8).fill(sent), ...Array(16).fill(queued)]);
  });

  it("sends the queued calls of AsyncQueue to the new primary while the old one is silent", async (context) => {
    const set = await startSentinel({ downAfterMs: 600_000 });
    context.onTestFinished(() => set.stop());
    const source = `
from echomq import AsyncQueue
queue = AsyncQueue("models")
async def main():
    await queue.add("job", 0)
    say("ready")
    input()
    replies = await asyncio.gather(*(queue.add("job", 0) for _ in range(24)), return_exceptions=True)
    say(sum(isinstance(each, str) for each in replies))
asyncio.run(main())`;
    const program = startProgram(python, `${sentinelUrl(set)}?commandTimeout=600000`, source, context);
    await program.untilLines(1);
    await untilReplicated(set.primary);
    set.primary.freeze();
    program.proceed();
    await lowerDownAfter(set);
    // One add had a socket. The others were opening one, or waiting for a thread.
    context.expect(await program.untilLines(2)).toEqual(["ready", "23"]);
    context.expect(await openQueue(set.replica.url, context).count()).toBe(24);
  });

  it("gives up with the reason if it finds no primary", async (context) => {
    const primary = await serve(context);
    const replica = await startReplica(primary);
    context.onTestFinished(() => replica.stop());
    const url = urlOf(await sentinelFor(replica.port, context));
    const add = (text: string) => startProducer(python, text, context)("add()");
    context.expect(await add(`${url}?commandTimeout=2000`)).toMatch(/^ConnectionError: .* is a replica/);
    context
      .expect(await add(`${url.replace("main", "other")}?offline=fail&commandTimeout=9999999`))
      .toBe("ConnectionError: No sentinel knows the primary other");
  });

  it("checks the certificates of the primary and, with sentinelTls, of the sentinels", async (context) => {
    const authority = createAuthority();
    context.onTestFinished(() => authority.remove());
    const good = { tls: { ...authority, ...authority.server, asksClients: false } };
    const misnamed = { tls: { ...good.tls, ...authority.client } };
    const add = async (scheme: string, primary: ServerOptions, sentinel: ServerOptions) => {
      const { port } = await sentinelFor((await serve(context, primary)).port, context, sentinel);
      const query = `ssl_ca_certs=${authority.caPath}&sentinelTls=${String("tls" in sentinel)}`;
      return await startProducer(python, `${scheme}-sentinel://127.0.0.1:${port}/main?${query}`, context)("add()");
    };
    context.expect(await add("valkeys", good, {})).toBe("added");
    context.expect(await add("rediss", good, good)).toBe("added");
    context.expect(await add("redis", {}, good)).toBe("added");
    context.expect(await add("valkeys", misnamed, good)).toContain("certificate is not valid for '127.0.0.1'");
    context.expect(await add("valkeys", good, misnamed)).toContain("certificate is not valid for '127.0.0.1'");
  });
});

it("works with the documented ACL rules, and never shows a password", async (context) => {
  const primary = await serve(context);
  const sentinel = await sentinelFor(primary.port, context);
  await sentinel.command("ACL", "SETUSER", "client", "on", ">hush", ...grantsAfter("on the sentinels needs"));
  for (const rule of rulesWith(["Waiting for results"], "models")) await primary.command(...rule);
  const url = (user: string, password: string) =>
    `${urlOf(sentinel).replace("//", `//${user}:${PASSWORD}@`)}?sentinelUsername=client&sentinelPassword=${password}`;
  const roundTrip = (ask: (code: string) => Promise<string>) => ask("queue.add_and_wait('job', 7)");
  const worker = startProgram(python, url("worker", "hush"), `Worker("models", lambda job: job.data).run()`, context);
  context.expect(await roundTrip(startProducer(python, url("producer", "hush"), context))).toBe("7");
  await until(async () => (await subscribers(sentinel)) === 2);
  context.expect([worker.log, await sentinel.command("ACL", "LOG")]).toEqual(["", []]);

  const refusal = await roundTrip(startProducer(python, url("producer", "secret"), context));
  context.expect(refusal).toMatch(/^AuthenticationError: sentinelPassword is missing or wrong(?!.*secret)/);

  await sentinel.command("ACL", "SETUSER", "client", "-sentinel|master");
  const unsure = startProgram(python, url("worker", "hush"), `Worker("models", lambda job: job.data).run()`, context);
  await until(() => unsure.log.includes("+sentinel|master"));
  context.expect(await roundTrip(startProducer(python, url("producer", "hush"), context))).toBe("7");

  await sentinel.command("ACL", "SETUSER", "client", "-subscribe");
  const deaf = startProgram(python, url("worker", "hush"), `Worker("models", print).run()`, context);
  await until(() => deaf.log.includes("A failover may lose jobs"));
  context.expect(deaf.log).not.toMatch(/hush|sesame/);
});
