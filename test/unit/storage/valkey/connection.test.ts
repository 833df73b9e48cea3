import { describe, expect, it } from "vitest";
import { parseConnection } from "../../../../src/storage/valkey/connection.ts";

const PLAIN = {
  place: { host: "localhost", port: 6379 },
  username: undefined,
  password: undefined,
  db: 0,
  tls: undefined,
  client: "iovalkey",
  protocol: 2,
  connectTimeoutMs: 5000,
  name: "valkey://localhost:6379/0",
};

describe("a connection", () => {
  it.each([
    ["valkey://localhost", {}],
    ["redis://localhost", {}],
    [
      "valkey://example.com:7000/3",
      { place: { host: "example.com", port: 7000 }, db: 3, name: "valkey://example.com:7000/3" },
    ],
    ["valkey://[::1]:7000", { place: { host: "::1", port: 7000 }, name: "valkey://[::1]:7000/0" }],
    ["valkey://:secret@localhost", { password: "secret" }],
    ["valkey://ada:p%40ss%2Fword@localhost", { username: "ada", password: "p@ss/word" }],
    ["valkey://ada@localhost", { username: "ada", password: "" }],
    ["valkey://localhost?db=2", { db: 2, name: "valkey://localhost:6379/2" }],
    [
      "valkey://localhost/1?client=ioredis&protocol=3",
      { db: 1, client: "ioredis", protocol: 3, name: "valkey://localhost:6379/1" },
    ],
    [
      "valkeys://host",
      { place: { host: "host", port: 6379 }, tls: { servername: "host" }, name: "valkeys://host:6379/0" },
    ],
    ["rediss://10.0.0.1", { place: { host: "10.0.0.1", port: 6379 }, tls: {}, name: "valkeys://10.0.0.1:6379/0" }],
    ["unix:/run/valkey.sock", { place: { path: "/run/valkey.sock" }, name: "unix:/run/valkey.sock?db=0" }],
    [
      "unix:///run/valkey.sock?db=4",
      { place: { path: "/run/valkey.sock" }, db: 4, name: "unix:/run/valkey.sock?db=4" },
    ],
    [
      "unix://:pw@/run/a%20b.sock",
      { place: { path: "/run/a b.sock" }, password: "pw", name: "unix:/run/a b.sock?db=0" },
    ],
  ])("is read from the URL %s", (url, expected) => {
    expect(parseConnection(url)).toEqual({ ...PLAIN, ...expected });
  });

  it("is read from options, which override the parts of a URL", () => {
    expect(parseConnection({})).toEqual(PLAIN);
    expect(parseConnection({ url: "valkey://a:pw@host/1", db: 2, connectTimeoutMs: 100 })).toEqual({
      ...PLAIN,
      place: { host: "host", port: 6379 },
      username: "a",
      password: "pw",
      db: 2,
      connectTimeoutMs: 100,
      name: "valkey://host:6379/2",
    });
    expect(parseConnection({ path: "/s", password: "pw" })).toMatchObject({ place: { path: "/s" }, password: "pw" });
    expect(parseConnection({ tls: { ca: "x" } }).tls).toEqual({ servername: "localhost", ca: "x" });
    expect(parseConnection({ url: "valkeys://host", tls: false }).tls).toBeUndefined();
  });

  it.each([
    ["not a url", /Invalid connection URL.* use valkey:/],
    ["memory", /Invalid connection URL.* use valkey:.* or memory:\.$/],
    ["./jobs", /Invalid connection URL.* use .* file:\.\/folder/],
    [{ url: "memory:" }, /memory store takes no options\. Write connection: 'memory:'/],
    ["http://localhost", /scheme http: is not supported; use valkey:/],
    ["valkey://", /has no host/],
    ["valkey://localhost:99999", /Invalid connection URL/],
    ["valkey://localhost/x", /db must be a whole number/],
    ["valkey://localhost?db=-1", /db must be a whole number/],
    ["valkey://localhost?client=redis", /client must be one of iovalkey, ioredis/],
    ["valkey://localhost?protocol=3", /Protocol 3 needs ioredis 6/],
    ["valkey://localhost?client=ioredis&protocol=4", /protocol must be 2 or 3/],
    ["valkey://a:%zz@localhost", /password has an invalid percent escape/],
    ["valkey://a:b#c@localhost", /Invalid connection URL|must be written as %23/],
    ["unix:", /needs a path/],
    [{ path: "" }, /needs a path/],
    [{ path: "/s", host: "h" }, /a host or a unix socket path/],
    [{ host: "" }, /host is empty/],
    [{ url: 5 as unknown as string }, /url must be a string/],
    [{ port: 0 }, /port must be a whole number from 1 to 65535/],
    [{ port: 1.5 }, /port must be a whole number/],
    [{ db: -1 }, /db must be a whole number/],
    [{ password: 5 as unknown as string }, /password must be a string/],
    [{ tls: "yes" as unknown as boolean }, /tls must be true, false or an object/],
    [{ connectTimeoutMs: 0 }, /connectTimeoutMs must be a whole number/],
    [null as unknown as string, /an options object or a client/],
    [7 as unknown as string, /an options object or a client/],
  ])("is rejected with advice: %j", (input, message) => {
    expect(() => parseConnection(input)).toThrow(
      expect.objectContaining({ code: "invalid_connection", message: expect.stringMatching(message) }),
    );
  });

  it.each([[{ pasword: "x" }], ["valkey://localhost?timeout=5"]])(
    "names the options when one is unknown: %j",
    (input) => {
      expect(() => parseConnection(input as string)).toThrow(
        expect.objectContaining({ code: "unknown_option", message: expect.stringMatching(/it takes .*db/) }),
      );
    },
  );

  it("never shows a password in its name or in an error", () => {
    for (const url of [
      "valkey://u:hunter2@h:99999",
      "gopher://u:hunter2@h",
      "valkey://u:hunter2@h/x",
      "valkey://u:hunter2@h",
    ]) {
      let shown: string;
      try {
        shown = parseConnection(url).name;
      } catch (error) {
        shown = (error as Error).message;
      }
      expect(shown).not.toContain("hunter2");
    }
  });
});

it("reads a database number of several digits from a URL", () => {
  for (const url of ["valkey://one/12", "valkey://one?db=12"]) expect(parseConnection(url)).toMatchObject({ db: 12 });
});
