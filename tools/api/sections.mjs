/** Arranges the exports of `echomq` by task, and moves deprecated names to their own page. */

import { DeclarationReflection, ReflectionGroup, ReflectionKind } from "typedoc";

/** Each section, with a pattern for `<declaring file>#<name>`. The first match wins. */
const SECTIONS = [
  ["Queue and Worker", /#(?:Queue|Worker)(?:Options)?$/],
  ["Adding jobs and reading results", /\/(?:job|deduplication|id)\/|\/queue\/queue/],
  ["Handling jobs", /\/(?:worker|retry|sandbox|platform)\/|api\/worker|\/steps?\//],
  ["Lanes and limits", /\/(?:lane|rate-limit|pool)\/|\/rate\.|limiter|#Lane/],
  ["Flows", /\/flow/],
  ["Cron jobs", /\/scheduler/],
  ["Events and streams", /\/(?:event|stream|queue-events)/],
  ["Job data", /\/payload\//],
  ["Managing queues", /\/(?:admin|doctor|search|stats|retention|command|transfer|list-queues|slice-options)/],
  ["Connections, IDs, errors and telemetry", /./],
];

const FIRST = ["Queue", "QueueOptions", "Worker", "WorkerOptions"];
const KINDS = [ReflectionKind.Class, ReflectionKind.Function, ReflectionKind.Variable];

export function arrange(project) {
  const main = project.getChildByName("echomq");
  const placeOf = (child) => `${project.getSymbolIdFromReflection(child)?.packagePath}#${child.name}`;
  // The deprecated re-exports of `echomq/low-level` are on that entry point's page.
  for (const child of main.children.filter((each) => each.isReference())) project.removeReflection(child);
  moveOut(main, "echomq/deprecated", isDeprecated);
  const titleOf = (child) => SECTIONS.find(([, pattern]) => pattern.test(placeOf(child)))[0];
  main.groups = SECTIONS.map(([title]) =>
    groupOf(
      main,
      title,
      main.children.filter((child) => titleOf(child) === title),
    ),
  );
}

function isDeprecated(child) {
  return [child, ...(child.signatures ?? [])].some(({ comment }) => comment?.getTag("@deprecated") !== undefined);
}

function moveOut(from, name, isMoved) {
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
}

function groupOf(owner, title, children) {
  const rank = (list, value) => (list.includes(value) ? list.indexOf(value) : list.length);
  const group = new ReflectionGroup(title, owner);
  group.children = children.toSorted(
    (one, other) =>
      rank(FIRST, one.name) - rank(FIRST, other.name) ||
      rank(KINDS, one.kind) - rank(KINDS, other.kind) ||
      one.name.localeCompare(other.name, "en"),
  );
  return group;
}
