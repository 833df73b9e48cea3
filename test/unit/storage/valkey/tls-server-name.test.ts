/** The name against which a server's certificate is verified. */

import { expect, it } from "vitest";
import { parseConnection } from "../../../../src/storage/valkey/connection.ts";

it.each([
  ["db.example.com", {}, { servername: "db.example.com" }],
  ["db.example.com", { servername: "cache.example.com" }, { servername: "cache.example.com" }],
  ["1.db.example1", {}, { servername: "1.db.example1" }],
  ["127.0.0.1", {}, {}],
  ["::1", {}, {}],
  ["127.0.0.1", { servername: "cache.example.com" }, { servername: "cache.example.com" }],
])("the host %s with the TLS options %j uses %j", (host, tls, expected) => {
  expect(parseConnection({ host, tls }).tls).toStrictEqual(expected);
});
