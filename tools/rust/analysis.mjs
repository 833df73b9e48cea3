/** Analyses all functions before translation: their types, whether they can fail and whether they allocate. */

import { join, relative } from "node:path";
import { loweringHost } from "../lowering/lower.ts";
import { ts } from "../lua/typescript.ts";
import { declarationOf, isServerCall, primitiveOf } from "./expressions.mjs";
import { typeReader } from "./types.mjs";

const FAILING = new Set(["num", "scaled", "holds"]);

/** Reads the program of all transitions. */
export function analyse(root, specs) {
  const folder = join(root, "src/transition");
  const entries = specs.map((spec) => join(folder, spec.plane, `${spec.verb.toLowerCase()}.ts`));
  const options = {
    target: ts.ScriptTarget.ES2022,
    module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler,
    allowImportingTsExtensions: true,
    noEmit: true,
    strict: true,
    skipLibCheck: true,
    types: [],
    lib: ["lib.es2023.d.ts"],
  };
  const program = ts.createProgram(entries, options, loweringHost(options, specs));
  const checker = program.getTypeChecker();
  // The one file outside the folder that has values for transitions becomes a module beside them.
  const pathOf = (source) => relative(folder, source.fileName).replace(/^\.\.\/protocol\/(?=shared-values)/, "");
  const sources = new Map(
    program
      .getSourceFiles()
      .map((source) => [pathOf(source), source])
      .filter(([path]) => !path.startsWith("..") && path !== "server.ts")
      .sort(),
  );
  const typeOf = typeReader(checker);
  const analysis = {
    checker,
    typeOf,
    sources,
    pathOf,
    functions: new Map(),
    replyOf: replyReader(program, folder, checker, typeOf),
  };
  for (const source of sources.values()) collect(analysis, source);
  spread(analysis);
  return analysis;
}

/** The reply type of a command. */
function replyReader(program, folder, checker, typeOf) {
  const source = program.getSourceFile(join(folder, "server.ts"));
  const replies = source.statements.find(
    (statement) => ts.isInterfaceDeclaration(statement) && statement.name.text === "CommandReply",
  );
  const types = new Map(
    replies.members.map((member) => [member.name.text, typeOf(checker.getTypeFromTypeNode(member.type))]),
  );
  return (command) => {
    const type = types.get(command);
    if (!type) throw new Error(`unknown reply type for ${command}`);
    return type;
  };
}

/** Records the functions of a file. */
function collect(analysis, source) {
  for (const node of source.statements.filter(ts.isFunctionDeclaration)) {
    const given = node.parameters.map((declaration) => ({
      name: declaration.name.text,
      type: analysis.typeOf(analysis.checker.getTypeAtLocation(declaration)),
      declaration,
    }));
    const signature = analysis.checker.getSignatureFromDeclaration(node);
    const found = check(analysis, node.body);
    // The version check calls the server.
    if (analysis.pathOf(source).startsWith("check/")) found.needsServer = true;
    analysis.functions.set(node, {
      ...found,
      given,
      parameters: given.filter(({ type }) => type.kind !== "server"),
      type: analysis.typeOf(analysis.checker.getReturnTypeOfSignature(signature)),
    });
  }
}

/** Records a function body's direct effects and the functions it calls. */
function check(analysis, body) {
  const found = { fails: false, needsServer: false, calls: new Set() };
  const visit = (node) => {
    if (ts.isCallExpression(node)) {
      const primitive = primitiveOf(node);
      const isCall = isServerCall(node);
      if (isCall || FAILING.has(primitive)) found.fails = true;
      if (isCall || (primitive && primitive !== "error")) found.needsServer = true;
      if (!isCall && !primitive && ts.isIdentifier(node.expression)) {
        found.calls.add(declarationOf(analysis.checker, node.expression));
      }
    }
    if (makes(analysis, node)) found.needsServer = true;
    ts.forEachChild(node, visit);
  };
  visit(body);
  return found;
}

/** Whether an expression allocates in the arena. */
function makes(analysis, node) {
  if (ts.isTemplateExpression(node) || ts.isArrayLiteralExpression(node) || ts.isObjectLiteralExpression(node))
    return true;
  if (ts.isIdentifier(node)) {
    const declaration = declarationOf(analysis.checker, node);
    return (
      declaration !== undefined &&
      ts.isVariableDeclaration(declaration) &&
      declaration.initializer !== undefined &&
      ts.isArrayLiteralExpression(declaration.initializer)
    );
  }
  if (!ts.isBinaryExpression(node)) return false;
  const kind = node.operatorToken.kind;
  const isPlus = kind === ts.SyntaxKind.PlusToken || kind === ts.SyntaxKind.PlusEqualsToken;
  return isPlus && analysis.typeOf(analysis.checker.getTypeAtLocation(node)).kind === "text";
}

/** Propagates both properties from callees to callers until nothing changes. */
function spread(analysis) {
  let isChanged = true;
  while (isChanged) {
    isChanged = false;
    for (const info of analysis.functions.values()) {
      for (const callee of info.calls) {
        const other = analysis.functions.get(callee);
        if (!other) continue;
        if (other.fails && !info.fails) isChanged = info.fails = true;
        if (other.needsServer && !info.needsServer) isChanged = info.needsServer = true;
      }
    }
  }
}
