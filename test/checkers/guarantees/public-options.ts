/** Reads the options of the `echomq` entry point from the built type declarations. */

import { createRequire } from "node:module";
import { join } from "node:path";
import type Ts from "../../../tools/api/node_modules/typescript/lib/typescript.js";
import { root } from "../../project/tidy/repository.ts";

/** The root's compiler has no JavaScript API, so this borrows that of the API reference. */
const ts = createRequire(join(root, "tools/api/package.json"))("typescript") as typeof Ts;

const OPTION_TYPES = /(?:Options|Change)$|^(?:Rate|JobFilter|LaneDefaults)$/;

/** For each option, its names as `Type.option` in all the types that share it. */
export function publicOptions(): string[][] {
  const entry = join(root, "dist/index.d.ts");
  const program = ts.createProgram([entry], { module: ts.ModuleKind.NodeNext, types: [], lib: ["lib.es2023.d.ts"] });
  const checker = program.getTypeChecker();
  const options = new Map<unknown, string[]>();
  for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry)!)!)) {
    if (!OPTION_TYPES.test(exported.name)) continue;
    const type = checker.getDeclaredTypeOfSymbol(checker.getAliasedSymbol(exported));
    for (const option of (type.isUnion() ? type.types : [type]).flatMap((each) => each.getProperties())) {
      const declaration = option.declarations?.[0] ?? option;
      options.set(declaration, [...(options.get(declaration) ?? []), `${exported.name}.${option.name}`]);
    }
  }
  return [...options.values()];
}
