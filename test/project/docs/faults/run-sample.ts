/** Runs the text of a sample in a test world, with fakes in place of its stand-ins. */

import { compileFunction } from "node:vm";
import { parseAst, transformWithOxc } from "vite";
import * as api from "../../../../src/index.ts";
import type { TestWorld } from "../../../../src/integrations/testing/index.ts";
import { readText } from "../../tidy/repository.ts";

type Statement = ReturnType<typeof parseAst>["body"][number];

/** Returns an example's text, or the last block of a page that contains `marker`. */
export function codeOf(path: string, marker = 'from "echomq"'): string {
  if (!path.endsWith(".md")) return readText(path);
  const blocks = [...readText(path).matchAll(/^```(?:js|ts|typescript)\b.*\n([\s\S]*?)^```$/gm)];
  const code = blocks.map(([, text = ""]) => text).findLast((text) => text.includes(marker));
  if (code === undefined) throw new Error(`${path} has no block with: ${marker}`);
  return code;
}

/** Cuts off the part of a program that tries it out, which a scenario replaces. */
export function before(marker: string, code: string): string {
  if (!code.includes(marker)) throw new Error(`The sample no longer contains: ${marker}`);
  return code.slice(0, code.indexOf(marker));
}

/** Makes a few steps the workflow `order` of the queue `shop`, with a worker. */
export function asWorkflow(steps: string): string {
  return `const order = { ifExhausted: "block", messages: { approve: typed(), reject: typed() } };
    const shop = defineQueue("shop", { workflows: { order } });
    new Worker(shop, shop.handlers({ async order(job, { step }) {\n${steps}} }));`;
}

/**
 * Runs `code`, and returns its top-level declarations. Each member of `fakes` replaces the import or declaration of
 * that name. Its queues, workers and limiters connect to the world, and it prints nothing.
 */
export async function runSample<Declared>(
  world: Pick<TestWorld, "connection">,
  code: string,
  fakes: object,
): Promise<Declared> {
  const { connection } = world;
  const connected = <Class extends new (...args: never[]) => object>(type: Class, optionsAt: number) =>
    new Proxy(type, {
      construct: (_, args) =>
        Reflect.construct(type, [...args.slice(0, optionsAt), { ...args[optionsAt], connection }]) as object,
    });
  const scope = {
    ...api,
    Queue: connected(api.Queue, 1),
    Limiter: connected(api.Limiter, 1),
    Worker: connected(api.Worker, 2),
    console: { log() {}, error() {} },
    ...fakes,
  };
  const bare = code.replaceAll(/^import .*\n|^export /gm, "");
  const { code: script } = await transformWithOxc(bare, "sample.mts", { sourcemap: false });
  const kept = parseAst(script).body.filter(
    (statement) => statement.type !== "ExportNamedDeclaration" && !namesOf(statement).some((name) => name in fakes),
  );
  const body = kept.map(({ start, end }) => script.slice(start, end)).join("\n");
  const program = `return (async () => {\n${body}\nreturn { ${kept.flatMap(namesOf).join(", ")} };\n})();`;
  const run = compileFunction(program, Object.keys(scope)) as (...values: unknown[]) => Promise<Declared>;
  return await run(...Object.values(scope));
}

function namesOf(statement: Statement): string[] {
  if (statement.type === "FunctionDeclaration" || statement.type === "ClassDeclaration") return [statement.id!.name];
  if (statement.type !== "VariableDeclaration") return [];
  return statement.declarations.flatMap(({ id }) => (id.type === "Identifier" ? [id.name] : []));
}
