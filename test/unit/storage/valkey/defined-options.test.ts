/** In connection options, `undefined` means absent. */

import { expect, it } from "vitest";
import { parseFileConnection } from "../../../../src/runtime/connection/file-connection.ts";
import { CONNECTION_OPTION_NAMES, parseConnection } from "../../../../src/storage/valkey/connection.ts";

const UNSET = Object.fromEntries(CONNECTION_OPTION_NAMES.map((name) => [name, undefined]));

it.each([
  "rediss://app:secret@db.example.com:6380/3?client=ioredis&protocol=3",
  "unix:/run/valkey.sock?db=2",
  "valkeys-cluster://app:secret@a:1,b:2",
  "valkeys-sentinel://app:secret@a:1,b:2/main/4",
])("undefined options leave %s unchanged", (url) => {
  expect(parseConnection({ ...UNSET, url })).toEqual(parseConnection(url));
});

it("undefined TLS options keep the server name and Node's defaults", () => {
  const tls = { servername: undefined, checkServerIdentity: undefined };
  expect(parseConnection({ host: "db.example.com", tls }).tls).toStrictEqual({ servername: "db.example.com" });
});

it("a folder accepts undefined server options", () => {
  const options = { ...UNSET, url: "file:./jobs?fsync=always", fsync: undefined };
  expect(parseFileConnection(options)).toEqual({ path: "./jobs", fsync: "always" });
});
