import { describe } from "vitest";
import { useServer } from "../../../support/server/use-server.ts";
import { operations } from "./job-operations.ts";

describe("embedded", () => operations(() => "memory:operations"));

describe("Lua", () => {
  const server = useServer();
  operations(() => server().url);
});
