/** Deleting a job names its related keys one by one for speed, so the names must follow `SIDE_TYPES`. */

import { expect, it } from "vitest";
import type { Server } from "../../../src/transition/server.ts";
import { deleteRow, deleteRows, gatherRow } from "../../../src/transition/store/jobs/job.ts";

it.each([
  ["deleteRow", (server: Server) => deleteRow(server, "job")],
  ["deleteRows", (server: Server) => deleteRows(server, ["job"], true)],
])("%s deletes exactly the keys that gatherRow lists", (_, remove) => {
  const listed: string[] = [];
  gatherRow(listed, "job");
  const deleted = new Set<string>();
  const call = (_command: string, ...keys: string[]) => {
    for (const key of keys) deleted.add(key);
    return keys.length;
  };
  remove({ call } as unknown as Server);
  expect(deleted).toEqual(new Set(listed));
});
