/** The code and message of a server's error reply. */

import { describe, expect, it } from "vitest";
import { errorFromReply } from "../../../../src/core/engine/rejection.ts";

describe("a server error", () => {
  it.each([
    [
      "NOAUTH Authentication required.",
      "auth",
      "NOAUTH Authentication required. Set a username and password on the connection.",
    ],
    [
      "WRONGPASS invalid username-password pair or user is disabled.",
      "auth",
      "WRONGPASS invalid username-password pair or user is disabled. Check the connection's username and password.",
    ],
    [
      "OOM command not allowed when used memory > 'maxmemory'. script: f00, on @user_script:1",
      "out_of_memory",
      "OOM command not allowed when used memory > 'maxmemory'. script: f00, on @user_script:1. " +
        "Find the jobs that take the memory with echomq doctor <queue> and delete finished ones with echomq clean, or raise maxmemory.",
    ],
  ])("gets advice appended if it names only the problem: %s", (text, code, message) => {
    expect(errorFromReply(text)).toMatchObject({ code, message });
  });

  it.each([
    ["EMQSTALE token mismatch", "stale"],
    ["LOADING the data set is loading", "server_busy"],
    ["MISCONF Errors writing to the AOF file: No space left on device", "server_busy"],
    ["NOPERM this user has no permissions to run the 'eval' command", "permission"],
    ["ERR ACL failure in script: this user has no permissions", "permission"],
    ["ERR something else", "refused"],
    ["NOAUTHOR is no word that is known", "refused"],
  ])("of any other class keeps its text: %s", (text, code) => {
    expect(errorFromReply(text)).toMatchObject({ code, message: text });
  });
});
