/** Decides which boxes a flow's graph has, and where they go. */

import { Graph, layout } from "@dagrejs/dagre";
import type { Output } from "../api.ts";
import { plural } from "../format.ts";

type Flow = Output<"flow">;
type Edge = Flow["edges"][number];

/** A job, or a group of completed jobs, which has no `id`. */
export type Box = Pick<Flow["nodes"][number], "key" | "name" | "state"> & Partial<Flow["nodes"][number]>;

/** The boxes and edges that are drawn. */
export interface Picture {
  boxes: Box[];
  edges: Edge[];
}

/** Larger flows get boxes of one line, so that more of them fit. */
const ROOMY_BOXES_MAX = 8;

/** On a phone, a job fits beside its parent. */
const STYLES = {
  roomy: { width: 204, height: 66, nodesep: 20, ranksep: 42, marginx: 20 },
  compact: { width: 250, height: 32, nodesep: 6, ranksep: 70, marginx: 20 },
  phone: { width: 152, height: 60, nodesep: 8, ranksep: 30, marginx: 12 },
};

/** Gives each parent one box for its completed children that were left out, or of which nothing is stored. */
export function collapse({ nodes, edges }: Flow): Picture {
  const isBlank = ({ key, name, state }: Box) =>
    state === "completed" && name === undefined && edges.filter((edge) => edge.includes(key)).length === 1;
  const blanks = new Set(nodes.filter(isBlank).map(({ key }) => key));
  const picture: Picture = {
    boxes: nodes.filter(({ key }) => !blanks.has(key)),
    edges: edges.filter(([from]) => !blanks.has(from)),
  };
  for (const { key, collapsed } of nodes) {
    const count = collapsed + edges.filter(([from, to]) => to === key && blanks.has(from)).length;
    if (count === 0) continue;
    // Sorts after the keys of jobs.
    const group = `~${key}`;
    picture.boxes.push({ key: group, name: plural(count, "job"), state: "completed" });
    picture.edges.push([group, key]);
  }
  return picture;
}

/** Places the boxes from left to right. */
export function arrange({ boxes, edges }: Picture, isPhone: boolean) {
  const isLarge = boxes.length > ROOMY_BOXES_MAX;
  const desktopStyle = isLarge ? "compact" : "roomy";
  const style = isPhone ? "phone" : desktopStyle;
  const { width, height, ...spacing } = STYLES[style];
  const size = { ...spacing, rankdir: "LR", marginy: 28, width: 0, height: 0 };
  const graph = new Graph().setGraph(size);
  // Sorted, so that every job of a flow shows the same layout. Dagre puts the last edge of a parent on top.
  const keys = boxes.map(({ key }) => key).toSorted();
  const centres = new Map(keys.map((key) => [key, { width, height, x: 0, y: 0 }]));
  for (const [key, centre] of centres) graph.setNode(key, centre);
  // A stuck child goes beside its parent, at the top, and completed children go to the bottom.
  const rankOf = ([from]: Edge) => {
    const box = boxes.find(({ key }) => key === from);
    return box?.problem === undefined ? Number(box?.state === "completed") : -1;
  };
  const ordered = edges.toSorted().toSorted((a, b) => rankOf(a) - rankOf(b));
  for (const [from, to] of ordered.toReversed()) graph.setEdge(from, to, {});
  layout(graph as Parameters<typeof layout>[0]);
  if (isLarge) raiseParents(centres, edges, height + spacing.nodesep);
  return {
    style,
    box: { width, height },
    width: size.width,
    height: size.height,
    centreOf: (key: string) => centres.get(key) ?? { x: 0, y: 0 },
  };
}

/** The job to open on: a stuck one, or the deepest one that holds up `id`, or else `id`. Dead jobs come first. */
export function focusOf({ boxes, edges }: Picture, id: string): Box | undefined {
  const blockersOf = ({ key: parent }: Box) =>
    boxes.filter(
      ({ key, state }) => state !== "completed" && edges.some(([from, to]) => from === key && to === parent),
    );
  const stuck = boxes.find(({ problem }) => problem !== undefined);
  if (stuck !== undefined) return stuck;
  let focus = boxes.find((box) => box.id === id);
  for (let depth = 0; focus !== undefined && depth < boxes.length; depth++) {
    const blockers = blockersOf(focus);
    if (blockers.length === 0) break;
    focus = blockers.find(({ state }) => state === "dead") ?? blockers[0];
  }
  return focus;
}

/** Dagre centres a parent, which can be screens away from its blockers. This moves it up beside its first child. */
function raiseParents(centres: Map<string, { x: number; y: number }>, edges: Edge[], pitch: number): void {
  let above: { x: number; y: number } | undefined;
  for (const [key, centre] of [...centres].toSorted(([, a], [, b]) => a.x - b.x || a.y - b.y)) {
    const children = edges.flatMap(([from, to]) => (to === key ? (centres.get(from)?.y ?? []) : []));
    const bounds = [
      ...(children.length > 0 ? [Math.min(...children)] : []),
      ...(above?.x === centre.x ? [above.y + pitch] : []),
    ];
    if (bounds.length > 0) centre.y = Math.min(centre.y, Math.max(...bounds));
    above = centre;
  }
}
