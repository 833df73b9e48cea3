/**
 * What `defineQueue` accepts. This file imports no shared definition, so a check that refuses too much fails a test
 * here. Elsewhere it keeps the file from loading, which Stryker does not count.
 */

import { expect, it } from "vitest";
import { z } from "zod";
import { defineQueue, typed } from "../../../../src/index.ts";
import { json } from "../../../../src/integrations/codec/index.ts";

it("accepts every option together", () => {
  const data = z.object({ tenantId: z.string() });
  const shop = defineQueue("shop", {
    jobs: { mail: { data, result: typed(), progress: typed(), opts: { attempts: 2 } } },
    workflows: {
      order: { data, messages: { pay: typed(), ship: z.string() }, replies: { pay: typed() } },
      renew: { data },
    },
    lane: ({ tenantId }) => tenantId,
    tags: ({ tenantId }) => [tenantId],
    limits: { concurrency: 2 },
    defaultJobOptions: { timeout: "30s" },
    codec: json,
  });
  expect(shop).toMatchObject({ name: "shop", limits: { concurrency: 2 } });
});

it("lets two workflows share a message pattern", () => {
  const messages = { "approve-*": typed() };
  expect(() => defineQueue("q", { workflows: { order: { messages }, renewal: { messages } } })).not.toThrow();
});

it.each([
  [{}, "invalid_option", "at least one job"],
  [{ jobs: { a: {} }, workflows: { a: {} } }, "invalid_option", "both a job and a workflow"],
  [{ jobs: { a: z.string() } }, "invalid_option", "jobs.a must be { data: schema }"],
  [{ jobs: { a: { data: undefined } } }, "invalid_option", "jobs.a.data must be a Standard Schema"],
  [{ jobs: { a: undefined } }, "invalid_option", "jobs.a must be { data: schema }"],
  [{ workflows: { a: { messages: { m: typed() }, replies: { m: 1 } } } }, "invalid_option", "a.replies.m must be"],
  [{ jobs: null }, "invalid_option", "{ name: { data: schema } }"],
  [{ workflows: { a: { messages: null } } }, "invalid_option", "workflows.a.messages"],
  [{ jobs: { a: { result: typed() } }, defaultJobOptions: null }, "invalid_option", "defaultJobOptions"],
  [{ jobs: { a: { attempts: 3 } } }, "unknown_option", "put it in opts"],
  [{ jobs: { a: { messages: {} } } }, "unknown_option", "only a workflow"],
  [{ jobs: { a: { opts: { jobId: "x" } } } }, "unknown_option", "pass it to add"],
  [{ jobs: { a: { opts: { timeout: "soon" } } } }, "invalid_option", "timeout"],
  [{ jobs: { "a{}": {} } }, "invalid_name", "job name"],
  [{ jobs: { a: {} }, lane: "acme" }, "invalid_option", "lane must be a function"],
  [{ jobs: { a: {} }, attempts: 3 }, "unknown_option", "put it in defaultJobOptions"],
  [{ workflows: { a: { messages: { m: z.string() } }, b: { messages: { m: z.number() } } } }, "invalid_option", '"m"'],
])("rejects a bad definition (%#)", (config, code, text) => {
  expect(() => defineQueue("q", config as never)).toThrow(
    expect.objectContaining({ code, message: expect.stringContaining(text) as unknown }),
  );
});
