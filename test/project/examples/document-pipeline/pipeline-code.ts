/** Loads `examples/document-pipeline` against the sources, so that tests run the code that readers copy. */

import { createHash } from "node:crypto";
import * as api from "../../../../src/index.ts";
import { runInScope } from "../../docs/load-recipe.ts";
import { readText } from "../../tidy/repository.ts";

export const FOLDER = "examples/document-pipeline";

export interface Doc {
  readonly tenant: string;
  readonly id: string;
}

export interface Chunk {
  readonly text: string;
  readonly vector?: unknown;
}

export interface Database {
  readonly drafts: Map<string, { version: number; chunks: Chunk[] }>;
  rowOf(doc: Doc): { version: number; liveVersion: number };
  save(doc: Doc, text: string): Promise<void>;
  liveChunks(doc: Doc): Chunk[];
  search(tenant: string, query: number[]): Promise<string | undefined>;
  readTexts(draft: string, batch: number): string[];
  updateVectors(draft: string, batch: number, vectors: unknown[]): void;
  dropUnlessLive(doc: Doc, draft: string): void;
}

type Definition = api.QueueDefinition;
type Handlers = api.Handlers<Record<string, unknown>>;

export interface Pipeline extends Record<"changes" | "documents" | "models", Definition> {
  readonly Database: new () => Database;
  keyOf(doc: Doc): string;
  changeHandlers(runs: api.Queue): Handlers;
  documentHandlers(db: object): Handlers;
}

/** Replaces one piece of the code, to show that a test notices. */
export type Edit = readonly [from: string, to: string];

export async function loadPipeline([from, to]: Edit = ["", ""]): Promise<Pipeline> {
  const code = ["pipeline.mjs", "database.mjs"].map((file) => readText(`${FOLDER}/${file}`)).join("\n");
  if (!code.includes(from)) throw new Error(`The example no longer contains: ${from}`);
  const names = [...code.matchAll(/^export \w+ (\w+)/gm)].map(([, name]) => name!);
  return await runInScope(code.replace(from, to).replaceAll(/^export /gm, ""), { ...api, createHash }, names);
}
