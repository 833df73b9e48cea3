/** Splits the exports of `echomq` into a page for each class and a page for each task. */

import { readFileSync } from "node:fs";
import { DeclarationReflection, ReflectionGroup, ReflectionKind } from "typedoc";

/** Each section, with a pattern for `<declaring file>#<name>`. The first match wins. */
const SECTIONS = [
  ["Queue and Worker", /#(?:Queue|Worker)(?:Options)?$/],
  ["Adding jobs and reading results", /\/(?:job|deduplication|id)\/|\/queue\/queue/],
  ["Workflows", /\/steps?\/|replay/],
  ["Handling jobs", /\/(?:worker|retry|sandbox|platform)\/|api\/worker/],
  ["Lanes and limits", /\/(?:lane|rate-limit|pool)\/|\/rate\.|limiter|#Lane/],
  ["Flows", /\/flow/],
  ["Cron jobs", /\/scheduler/],
  ["Events and streams", /\/(?:event|stream|queue-events)/],
  ["Job data", /\/payload\//],
  ["Managing queues", /\/(?:across|admin|doctor|search|stats|retention|command|transfer|list-queues|slice-options)/],
  ["Connections, IDs, errors and telemetry", /./],
];

/** Types that users call like classes, and that therefore get a page too. */
const CLASS_LIKE = ["Step", "Lane"];
const KINDS = [ReflectionKind.Class, ReflectionKind.Function, ReflectionKind.Variable];

/** Moves every export of `echomq` to a page. Returns the sections, each with the name and title of its pages. */
export function arrange(project) {
  const main = project.getChildByName("echomq");
  const placeOf = (child) => `${project.getSymbolIdFromReflection(child)?.packagePath}#${child.name}`;
  // What another entry point also exports is on that entry point's page.
  for (const child of main.children.filter((each) => each.isReference())) project.removeReflection(child);
  groupByTask(main.getChildByName("Queue"));
  const sectionOf = (child) => SECTIONS.find(([, pattern]) => pattern.test(placeOf(child)))[0];
  const sections = SECTIONS.map(([title]) => {
    const classes = main.children.filter((child) => sectionOf(child) === title && hasOwnPage(child));
    const pages = classes.map(({ name }) =>
      moveOut(main, name, (child) => child.name.replace(/Options$/, "") === name),
    );
    return { title, pages };
  });
  for (const { title, pages } of sections) {
    const isLeft = (child) => sectionOf(child) === title;
    if (main.children?.some(isLeft)) pages.push({ ...moveOut(main, title, isLeft), label: "Functions and types" });
  }
  main.groups = [];
  return sections;
}

/** Lists the methods of `Queue` in the order of its source, under the section comments there. */
function groupByTask(queue) {
  const source = readFileSync(new URL("../../src/features/queue/queue.ts", import.meta.url), "utf8");
  const left = new Map(queue.children.map((child) => [child.name, child]));
  const take = (title, names) => {
    const group = new ReflectionGroup(title, queue);
    group.children = names.flatMap((name) => left.get(name) ?? []);
    for (const name of names) left.delete(name);
    return group;
  };
  const tasks = [...source.matchAll(/^ {2}\/\/ (.+)\.\n\n([\s\S]*?)(?=^ {2}\/\/ .+\.\n\n|^\})/gm)].map(
    ([, title, code]) => take(title, [...new Set(code.match(/(?<=^ {2}(?:async )?)\w+(?=[<(])/gm))]),
  );
  queue.groups = [take("Constructors", ["constructor"]), ...tasks, take("Other members", [...left.keys()])];
}

function hasOwnPage({ kind, name }) {
  return CLASS_LIKE.includes(name) || (kind === ReflectionKind.Class && !name.endsWith("Error"));
}

function moveOut(from, title, isMoved) {
  const name = `echomq/${title.replaceAll(/\W+|(?<=[a-z])(?=[A-Z])/g, "-").toLowerCase()}`;
  const { project } = from;
  const page = new DeclarationReflection(name, ReflectionKind.Module, project);
  project.registerReflection(page, undefined, undefined);
  project.addChild(page);
  project.groups[0].children.push(page);
  const moved = from.children.filter(isMoved);
  for (const child of moved) {
    from.removeChild(child);
    child.parent = page;
    page.addChild(child);
  }
  page.groups = [groupOf(page, "Exports", moved)];
  return { name, title };
}

function groupOf(owner, title, children) {
  const rank = (list, value) => (list.includes(value) ? list.indexOf(value) : list.length);
  const group = new ReflectionGroup(title, owner);
  group.children = children.toSorted(
    (one, other) => rank(KINDS, one.kind) - rank(KINDS, other.kind) || one.name.localeCompare(other.name, "en"),
  );
  return group;
}
