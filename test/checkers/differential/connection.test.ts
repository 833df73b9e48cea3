/**
 * Sends the same bytes to `echomq serve` and Valkey, and expects the same bytes back.
 *
 * It covers connection commands and protocol errors. Values that may differ (IDs, addresses, counters) are masked.
 * Intended differences are covered by the feature's own test.
 */

import { connect } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Served, startServed } from "../../support/server/start-served.ts";
import { useServer } from "../../support/server/use-server.ts";
import { blotted } from "./served-sessions.ts";

/** Longest wait for a reply, in ms. */
const REPLY_MS_MAX = 20_000;

const PING = "*2\r\n$4\r\nECHO\r\n$4\r\nover\r\n";
const PONG = "$4\r\nover\r\n";

/**
 * Sends the texts, and returns everything received until the connection closes or a final command is answered. The
 * server has released the connection by then, so its subscriptions and watches cannot affect a later one.
 */
async function exchange(path: string, input: string): Promise<string> {
  const socket = connect(path);
  socket.setEncoding("latin1");
  let output = "";
  let reply: string | undefined;
  return await new Promise((resolve, reject) => {
    const late = setTimeout(() => {
      socket.destroy();
      reject(new Error(`no end of the answer to ${JSON.stringify(input.slice(0, 200))}: ${output.slice(0, 500)}`));
    }, REPLY_MS_MAX);
    const end = (text: string) => {
      reply = text;
      socket.end();
    };
    socket.on("data", (text) => {
      if (reply !== undefined) return;
      output += String(text);
      if (output.endsWith(PONG)) end(output.slice(0, -PONG.length));
      else if (output.endsWith("*2\r\n$4\r\npong\r\n$3\r\nend\r\n")) end(output);
    });
    socket.on("error", () => {});
    socket.on("close", () => {
      clearTimeout(late);
      resolve(reply ?? `${output}<closed>`);
    });
    // A server that closes with bytes unread takes its last words with it.
    socket.write(input.length > 60_000 ? input : input + PING, "latin1");
  });
}

const lines = (...commands: string[]) => commands.map((line) => `${line}\r\n`).join("");

/** What changes the entries of a stream, what changes nothing of it, and what changes its groups and no entry. */
const STREAM_CALLS = [
  "XADD c:x 3-1 a b",
  "XADD c:x NOMKSTREAM MAXLEN 1 3-1 a b",
  "XADD c:x 1-1 a b",
  "XDEL c:x 1-1",
  "XDEL c:x 9-9",
  "XTRIM c:x MAXLEN 1",
  "XTRIM c:x MAXLEN 9",
  "XGROUP DESTROY c:x none",
  "XGROUP CREATECONSUMER c:x g me",
  "XACK c:x g 9-9",
  "PEXPIRE c:x 100000",
  "PERSIST c:x",
  "DEL c:x",
  "XLEN c:x",
  "XRANGE c:x - +",
  "XREVRANGE c:x + -",
  "XREAD STREAMS c:x 0",
  "XPENDING c:x g",
  "XINFO GROUPS c:x",
  "TYPE c:x",
] as const;
const GROUP_WRITES = [
  "XSETID c:x 9-1",
  "XGROUP CREATE c:x other $",
  "XGROUP SETID c:x g 0",
  "XGROUP DESTROY c:x g",
  "XGROUP CREATECONSUMER c:x g new",
  "XGROUP DELCONSUMER c:x g me",
  "XREADGROUP GROUP g me STREAMS c:x >",
  "XREADGROUP GROUP g new STREAMS c:x >",
  "XACK c:x g 1-1",
  "XCLAIM c:x g you 0 1-1",
  "XAUTOCLAIM c:x g you 0 0",
] as const;

/**
 * Watches a stream of two entries, the first delivered to a consumer, and uses `EXEC` to detect whether a call wrote
 * it.
 */
const watchedStream = (call: string) =>
  lines(
    "XADD c:x 1-1 a b",
    "XGROUP CREATE c:x g 0",
    "XREADGROUP GROUP g me COUNT 1 STREAMS c:x >",
    "XADD c:x 2-1 a b",
    "WATCH c:x",
    call,
    "MULTI",
    "PING",
    "EXEC",
    "DEL c:x",
  );

const CASES: readonly string[] = [
  // Frames and lines.
  "*1\r\n$-1\r\n",
  "*1\r\n:1\r\n",
  "*x\r\n",
  "*2147483648\r\n",
  "*1\r\n$9999999999\r\n",
  "*1\r\n$x\r\n",
  "*-1\r\nPING\r\n",
  "*0\r\nPING\r\n",
  "\r\nPING\r\n",
  "\n\nPING\n",
  'PING "a\r\n',
  "PING 'a b'\r\n",
  "PING 'a\\'b'\r\n",
  'PING "\\x41\\n\\"\\q"\r\n',
  'PING "a"b\r\n',
  'PING a"b c"\r\n',
  "  PING  \t x  \r\n",
  "*1\r\n$4\r\nPINGxxPING\r\n",
  "*1\r\n$0\r\n\r\n",
  "*2\r\n$4\r\nPING\r\n$0\r\n\r\n",
  "a".repeat(65_540),
  `*${"1".repeat(65_540)}`,
  `*1\r\n$${"1".repeat(65_540)}`,
  "POST / HTTP/1.1\r\nHost: x\r\n\r\n",
  "hOsT: x\r\n",
  // Names and numbers of arguments.
  lines("GET a b c", "foo a b", "FoO", "ECHO", "PING a b", "TIME a", "DBSIZE a"),
  lines(`foo ${"x".repeat(300)} y`, `${"y".repeat(300)} a`),
  lines("CLIENT", "CLIENT FOO", "CLIENT ID a", "CONFIG", "CONFIG FOO", "CONFIG GET", "SCRIPT", "SCRIPT FOO"),
  lines("PUBSUB", "PUBSUB FOO", "PUBSUB NUMPAT a", "PUBSUB CHANNELS a b", "COMMAND FOO", "SCRIPT LOAD"),
  // Making acquaintance.
  lines("HELLO", "HELLO 2", "HELLO 3", "HELLO", "HELLO 2"),
  lines("HELLO 4", "HELLO x", "HELLO 3 foo", "HELLO 3 AUTH a", "HELLO 3 SETNAME", "PING"),
  // Valkey 8.0 drops this error unless it is the first reply of a pipeline.
  lines("HELLO 3 AUTH a b"),
  lines("AUTH other x"),
  lines("CLIENT SETNAME me", "HELLO 3", "CLIENT GETNAME"),
  lines("HELLO 3 AUTH default x SETNAME me", "CLIENT GETNAME"),
  lines('HELLO 3 SETNAME "a b"', "PING"),
  lines("AUTH x", "AUTH default x", "AUTH a b c", "AUTH"),
  lines("SELECT 99", "SELECT a", "SELECT 0", "SELECT -1"),
  lines("RESET", "QUIT", "PING"),
  lines("ACL WHOAMI", "READONLY", "READWRITE", "ASKING", "CLUSTER INFO", "ROLE"),
  lines("HELLO 3", "ROLE", "RESET", "CLIENT GETNAME"),
  // CLIENT.
  lines("CLIENT GETNAME", "CLIENT SETNAME me", "CLIENT GETNAME", 'CLIENT SETNAME "a b"', "CLIENT SETNAME", "RESET"),
  lines("CLIENT SETINFO foo bar", 'CLIENT SETINFO lib-name "a b"', "CLIENT SETINFO LIB-NAME x", "CLIENT SETINFO a"),
  lines("CLIENT LIST TYPE foo", "CLIENT LIST ID 1 a", "CLIENT LIST FOO", "CLIENT LIST ID 999999"),
  lines("CLIENT KILL 1", "CLIENT KILL ID 99999", "CLIENT KILL ID a", "CLIENT KILL FOO a", "CLIENT KILL TYPE foo"),
  lines("CLIENT KILL USER nobody", "CLIENT KILL SKIPME maybe", "CLIENT KILL ID 0", "CLIENT KILL ID 1 TYPE"),
  lines("CLIENT KILL ADDR none", "CLIENT KILL LADDR none", "CLIENT KILL TYPE pubsub", "CLIENT LIST TYPE pubsub"),
  lines("CLIENT KILL MAXAGE x", "CLIENT KILL MAXAGE 0", "CLIENT KILL MAXAGE 9999", "CLIENT UNBLOCK 1 ERROR x"),
  lines("HELLO 3", "SUBSCRIBE a", "CLIENT KILL TYPE pubsub", "CLIENT KILL TYPE pubsub USER default SKIPME no"),
  lines("CLIENT UNBLOCK 99999", "CLIENT UNBLOCK 1 foo", "CLIENT UNBLOCK a", "CLIENT UNBLOCK"),
  lines("CLIENT NO-EVICT on", "CLIENT NO-EVICT x", "CLIENT NO-TOUCH off", "CLIENT GETREDIR", "CLIENT REPLY foo"),
  lines("CLIENT REPLY OFF", "PING", "CLIENT REPLY ON", "PING"),
  lines("CLIENT REPLY SKIP", "PING", "PING"),
  // Transactions.
  lines("MULTI", "GET", "EXEC", "EXEC", "DISCARD"),
  lines("MULTI", "nope", "PING", "EXEC"),
  lines("MULTI", "MULTI", "WATCH a", "EXEC"),
  lines("MULTI", "SET c:a 1", "INCR c:a", "LPUSH c:a x", "GET c:a", "EXEC", "DEL c:a"),
  lines("MULTI", "SET c:a 1", "DISCARD", "GET c:a"),
  lines("WATCH c:w", "SET c:w 1", "MULTI", "PING", "EXEC", "DEL c:w"),
  lines("WATCH c:w", "SET c:w 1", "UNWATCH", "MULTI", "PING", "EXEC", "DEL c:w"),
  lines("HSET c:h f 1", "WATCH c:h", "HSET c:h f 2", "MULTI", "PING", "EXEC", "DEL c:h"),
  lines("HSET c:h f 1", "WATCH c:h", "HGET c:h f", "MULTI", "HGETALL c:h", "EXEC", "DEL c:h"),
  lines("WATCH c:w", "DEL c:w", "MULTI", "PING", "EXEC"),
  lines("SET c:w 1", "WATCH c:w", "FLUSHALL", "MULTI", "PING", "EXEC"),
  lines("ZADD c:z 1 a", "WATCH c:z c:y", "ZADD c:z 2 a", "MULTI", "PING", "EXEC", "DEL c:z"),
  lines("RPUSH c:l a", "WATCH c:l", "RPUSH c:l b", "MULTI", "PING", "EXEC", "DEL c:l"),
  lines("SADD c:s a", "WATCH c:s", "SADD c:s b", "MULTI", "PING", "EXEC", "DEL c:s"),
  lines("XADD c:x 1-1 a b", "WATCH c:x", "XADD c:x 2-1 a b", "MULTI", "PING", "EXEC", "DEL c:x"),
  lines("SET c:e 1", "WATCH c:e", "PEXPIRE c:e 100000", "MULTI", "PING", "EXEC", "DEL c:e"),
  lines("HELLO 3", "WATCH c:w", "SET c:w 1", "MULTI", "HGETALL c:none", "EXEC", "DEL c:w"),
  lines("HELLO 3", "HSET c:h a 1", "MULTI", "HGETALL c:h", "GET c:none", "EXEC", "DEL c:h"),
  // Channels.
  lines("SUBSCRIBE a b a", "GET x", "PING", "PING hi", "UNSUBSCRIBE a b", "GET x"),
  lines("HELLO 3", "SUBSCRIBE a", "GET x", "PING", "PUBLISH a hi", "UNSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE"),
  lines("HELLO 3", "PSUBSCRIBE a*", "SUBSCRIBE ab", "PUBLISH ab x", "PUBLISH ac x", "PUBLISH b x", "PUNSUBSCRIBE x a*"),
  lines("SUBSCRIBE a", "PSUBSCRIBE b*", "UNSUBSCRIBE a", "PUNSUBSCRIBE b*"),
  lines("HELLO 3", "SUBSCRIBE a", "PUNSUBSCRIBE", "UNSUBSCRIBE x", "UNSUBSCRIBE"),
  lines("UNSUBSCRIBE", "UNSUBSCRIBE x y", "SUBSCRIBE"),
  lines("SUBSCRIBE a", "RESET", "PING"),
  lines("SUBSCRIBE a", "QUIT"),
  lines("PUBSUB CHANNELS", "PUBSUB NUMSUB a b", "PUBSUB NUMPAT", "PUBSUB NUMSUB", "PUBLISH nobody x"),
  lines("HELLO 3", "SUBSCRIBE c1 c2", "PSUBSCRIBE p*", "PUBSUB CHANNELS c1", "PUBSUB NUMSUB c1 x", "PUBSUB NUMPAT"),
  // Waiting.
  lines("BLPOP c:none 0.01", "BRPOP c:none 0.01", "BLPOP c:none -1", "BLPOP c:none x", "BLPOP c:none 1e300"),
  lines("BLPOP c:none nan", "BLPOP c:none inf", "BLPOP c:none", "BLPOP c:none +0.01", "BLPOP c:none 1e-3"),
  lines("RPUSH c:l a b c", "BLPOP c:none c:l 0", "BRPOP c:l c:none 0", "LLEN c:l", "DEL c:l"),
  lines("SET c:w 1", "BLPOP c:none c:w 0", "BLMOVE c:w c:d LEFT LEFT 0", "DEL c:w"),
  lines("BLMOVE c:none c:d LEFT RIGHT 0.01", "BLMOVE c:none c:d foo RIGHT 0.01", "BLMOVE c:none c:d LEFT RIGHT x"),
  lines("RPUSH c:l a b", "BLMOVE c:l c:d left right 0", "LRANGE c:d 0 -1", "DEL c:l c:d"),
  lines("HELLO 3", "BLPOP c:none 0.01", "XREAD BLOCK 10 STREAMS c:none $"),
  lines("XREAD BLOCK 10 STREAMS c:none $", "XREAD BLOCK -1 STREAMS c:none $", "XREAD BLOCK x STREAMS c:none $"),
  lines("XADD c:x 1-1 a b", "XREAD BLOCK 10 STREAMS c:x $", "XREAD BLOCK 0 STREAMS c:x 0", "DEL c:x"),
  lines("HELLO 3", "XADD c:x 1-1 a b", "XREAD COUNT 1 BLOCK 0 STREAMS c:none c:x $ 0", "DEL c:x"),
  lines("MULTI", "BLPOP c:none 0", "XREAD BLOCK 0 STREAMS c:none $", "BLMOVE c:none b LEFT RIGHT 0", "EXEC"),
  lines("XGROUP CREATE c:x g $ MKSTREAM", "XREADGROUP GROUP g c BLOCK 10 STREAMS c:x >", "DEL c:x"),
  lines("XREADGROUP GROUP g c BLOCK 10 STREAMS c:none >", "XREADGROUP GROUP g c STREAMS c:none"),
  // Scripts.
  lines("SCRIPT EXISTS a b", "SCRIPT FLUSH x", "SCRIPT FLUSH", "SCRIPT FLUSH ASYNC", "SCRIPT FLUSH SYNC x"),
  lines("EVALSHA a 0", "EVALSHA a", `EVALSHA ${"0".repeat(40)} 0`, `EVALSHA_RO ${"0".repeat(40)} 0`, "SCRIPT KILL"),
  // Server information.
  lines("CONFIG GET maxmemory", "CONFIG GET MAXMEMORY-POLICY", "CONFIG GET nothing", "CONFIG GET databases nothing"),
  lines("HELLO 3", "CONFIG GET maxmemory", "CONFIG GET maxmemory-policy"),
  lines("COMMAND GETKEYS get a", "COMMAND GETKEYS ping", "COMMAND GETKEYS foo", "COMMAND GETKEYS get"),
  lines("COMMAND GETKEYS mset a 1 b 2", "COMMAND GETKEYS xread streams a b 0 0", `COMMAND GETKEYS evalsha x 2 a b c`),
  lines("COMMAND LIST FILTERBY PATTERN pin*", "COMMAND LIST FILTERBY foo a", "COMMAND INFO nope"),
  lines("INFO nothing", "WAIT 0 0"),
];

describe("echomq serve sends the same bytes as Valkey for", () => {
  const valkey = useServer({ args: ["--databases", "1"] });
  let served: Served | undefined;
  beforeAll(async () => {
    served = await startServed();
  });
  afterAll(async () => await served?.stop());

  const compare = async (input: string) => {
    const ours = await exchange(served!.socketPath, input);
    const theirs = await exchange(valkey().socketPath, input);
    expect(blotted(ours)).toBe(blotted(theirs));
    expect(served!.logged.filter((line) => !line.includes("HTTP"))).toEqual([]);
  };

  it.each(CASES.map((input) => [JSON.stringify(input).slice(0, 150), input]))("%s", async (_, input) => {
    await compare(input);
  });

  it.each(STREAM_CALLS)("a watched stream and %s", async (call) => {
    await compare(watchedStream(call));
  });

  // Valkey ignores changes to a stream's groups and runs the transaction. Here it is aborted and retried.
  it.each(GROUP_WRITES)("a watched stream and %s, except that WATCH detects it", async (call) => {
    const ours = await exchange(served!.socketPath, watchedStream(call));
    const theirs = await exchange(valkey().socketPath, watchedStream(call));
    expect(ours).toContain("+QUEUED\r\n*-1\r\n");
    expect(blotted(ours)).toBe(blotted(theirs.replace("*1\r\n+PONG\r\n", "*-1\r\n")));
  });
});
