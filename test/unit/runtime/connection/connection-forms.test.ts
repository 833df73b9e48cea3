/** Ordinary spellings of a connection give the same settings as the clean one. Nothing here opens a socket. */

import { Redis as Ioredis } from "ioredis";
import { Redis as Iovalkey } from "iovalkey";
import { expect, it } from "vitest";
import { safeUrl } from "../../../../src/cli/connection/connect-timeout.ts";
import { normalizeConnection } from "../../../../src/runtime/connection/connection-forms.ts";
import { splitConnection } from "../../../../src/runtime/connection/shared-engines.ts";
import { parseConnection } from "../../../../src/storage/valkey/connection.ts";

function settingsOf(options: object) {
  const [where, how] = splitConnection(options);
  return { ...parseConnection(where), ...how };
}

const read = (given: string | object) => settingsOf(normalizeConnection(given) as object);
const PLAIN = { host: "db.test", port: 6380 };
const SECURE = { ...PLAIN, password: "s3+cret=", tls: true };

const WITH_PASSWORD = [
  ' "rediss://:s3+cret=@db.test:6380"\r\n',
  "\uFEFFexport REDIS_URL='rediss://:s3+cret=@db.test:6380'",
  "redis-cli --tls -u redis://:s3+cret=@db.test:6380",
  "db.test:6380,password=s3+cret=,ssl=True,abortConnect=False",
  "redis-cli -h db.test -p 6380 -a 's3+cret=' --tls",
  '"rediss://:s3+cret=@db.test:6380" # production',
  "# Production\r\nREDIS_URL=rediss://:s3+cret=@db.test:6380\r\n",
  "REDIS_URL: rediss://:s3+cret=@db.test:6380",
  "$ redis-cli -h db.test -p 6380 \\\n  -a s3+cret= --tls --no-auth-warning",
  "redis://:s3+cret=@db.test:6380?tls=1",
  "tls://:s3+cret=@db.test:6380",
  "db.test,password=s3+cret=,ssl=True",
  "redis://db.test:6380?password=s3+cret=&ssl=true",
  ":s3+cret=@db.test:6380?tls=true",
];

it.each(WITH_PASSWORD)("reads %j, and hides its password in output", (text) => {
  expect(read(text)).toEqual(settingsOf(SECURE));
  expect(safeUrl(text)).not.toContain("cret");
});

it("reads the sentinels' login from a URL, which is all that the CLI takes, and hides it in output", () => {
  const url = "valkey-sentinel://db.test:6380/main?sentinelUsername=app&sentinelPassword=s3+cret=&sentinelTls=true";
  const login = { sentinelUsername: "app", sentinelPassword: "s3+cret=", sentinelTls: true };
  expect(read(url)).toEqual(settingsOf({ sentinels: [PLAIN], name: "main", ...login }));
  expect(safeUrl(url)).not.toContain("cret");
});

it.each<[string | object, object]>([
  ["db.test:6380", PLAIN],
  ["tcp://db.test:6380", PLAIN],
  ["valkey-cli -c -h db.test -p 6380", { cluster: [PLAIN] }],
  [{ ...PLAIN, skipVersionCheck: true, disableClientInfo: true }, PLAIN],
  ["//db.test:6380", PLAIN],
  ["redis:6379", { host: "redis" }],
  ["[::1]:6380/2", { host: "::1", port: 6380, db: 2 }],
  ["jobs.cache.test", { host: "jobs.cache.test" }],
  ["/run/valkey.sock", { path: "/run/valkey.sock" }],
  ["redis://db.test:6380?family=0&db=1&native=off", { ...PLAIN, db: 1, native: "off" }],
  ["rediss://db.test:6380?ssl_cert_reqs=none", { ...PLAIN, tls: { rejectUnauthorized: false } }],
  ["redis://:$Abc@db.test:6380", { ...PLAIN, password: "$Abc" }],
  [new URL("redis://db.test:6380"), PLAIN],
  [{ host: "db.test:6380" }, PLAIN],
  [{ host: '"db.test"', port: '"6380"', db: "", tls: "" }, PLAIN],
  [{ host: "db.test\r", port: "6380", db: "0", password: null, tls: null }, PLAIN],
  [{ ...PLAIN, maxRetriesPerRequest: null, enableReadyCheck: false, family: 0, retryStrategy: () => 1 }, PLAIN],
  [
    { connectTimeout: 9, commandTimeout: 8, enableOfflineQueue: false },
    { connectTimeoutMs: 9, commandTimeoutMs: 8, offline: "fail" },
  ],
  [{ cluster: ["db.test:6380", { host: "db.test", port: "6380" }] }, { cluster: [PLAIN, PLAIN] }],
])("reads %j", (given, clean) => {
  expect(read(given)).toEqual(settingsOf(clean));
});

it.each<[string | object, RegExp]>([
  ["undefined", /variable is set/],
  ["redis://$REDIS_HOST:6379", /not expanded/],
  ["https://db.test", /REST endpoint/],
  ["redis://user:12?secret@db.test", /encodeURIComponent/],
  ["db.test:6380,password=a,secret", /supported settings/],
  ["redis://db.test:undefined", /port comes from a variable/],
  ["redis://db.test:$PORT/0", /port comes from a variable/],
  ["redis://:1 #secret@db.test", /encodeURIComponent/],
  ["redis-cli -h db.test secret", /redis-cli flags/],
  ["  A=redis://db.test\n  B=secret", /several variables/],
  ["A=redis://db.test\nB=secret", /several variables/],
  ["redis://redis://db.test:6380", /two schemes/],
  ["./jobs", /put file:/],
  ["memory", /no scheme/],
  ["a.test:1,b.test:2", /several addresses/],
  ["jobs.db", /Invalid connection URL/],
  [{ port: "63 79" }, /port must be/],
  [{ keyPrefix: "app:" }, /no prefix/],
  [{ natMap: {} }, /requires a cluster/],
])("rejects %j with the cause", (given, message) => {
  expect(() => read(given)).toThrow(message);
  expect(() => read(given)).not.toThrow(/secret/);
});

it("keeps the names of embedded stores unchanged", () => {
  for (const name of ["memory:6379", "file:./my jobs "]) expect(normalizeConnection(name)).toBe(name);
  expect(normalizeConnection('"file:./jobs"\n')).toBe("file:./jobs");
});

it.each([
  ["ioredis", new Ioredis({ ...PLAIN, lazyConnect: true }).options],
  ["iovalkey", new Iovalkey({ ...PLAIN, lazyConnect: true }).options],
])("reads the options of an %s client", (client, options) => {
  expect(read(options)).toMatchObject({ client, place: PLAIN, db: 0, password: undefined });
});
