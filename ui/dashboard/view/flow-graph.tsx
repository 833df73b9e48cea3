/** A flow as a graph that runs from left to right. */

import { Graph, layout } from "@dagrejs/dagre";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { Card } from "../../component/surfaces.tsx";
import { type Output, useRead } from "../api.ts";
import { optionalDuration, plural } from "../format.ts";
import { Loaded, StateBadge } from "../parts.tsx";
import { href } from "../route.ts";

type Flow = Output<"flow">;

/** Larger flows get nodes of one line, so that more of them fit. */
const ROOMY_NODES_MAX = 8;

function arrange({ nodes, edges }: Flow) {
  const isCompact = nodes.length > ROOMY_NODES_MAX;
  const box = isCompact ? { width: 260, height: 32 } : { width: 204, height: 66 };
  const size = {
    rankdir: "LR",
    nodesep: isCompact ? 6 : 20,
    ranksep: isCompact ? 110 : 42,
    marginx: 20,
    marginy: 28,
    width: 0,
    height: 0,
  };
  const graph = new Graph().setGraph(size);
  // Sorted, so that every job of a flow shows the same layout. Dagre puts the last edge of a parent on top.
  const centres = new Map(
    nodes
      .map(({ key }) => key)
      .toSorted()
      .map((key) => [key, { ...box, x: 0, y: 0 }]),
  );
  for (const [key, centre] of centres) graph.setNode(key, centre);
  // Unfinished and dead children go above their completed siblings.
  const isDone = ([from]: [string, string]) => Number(nodes.find(({ key }) => key === from)?.state === "completed");
  const ordered = edges.toSorted().toSorted((a, b) => isDone(a) - isDone(b));
  for (const [from, to] of ordered.toReversed()) graph.setEdge(from, to, {});
  layout(graph as Parameters<typeof layout>[0]);
  return {
    box,
    isCompact,
    width: size.width,
    height: size.height,
    centreOf: (key: string) => centres.get(key) ?? { x: 0, y: 0 },
  };
}

function Drawing({ flow, id }: { flow: Flow; id: string }) {
  const { box, isCompact, width, height, centreOf } = useMemo(
    () => arrange(flow),
    [JSON.stringify([flow.edges, flow.nodes.length])],
  );
  const canvas = useRef<HTMLDivElement>(null);
  // In a large flow, the current job, or the first job that it waits for, may be out of sight.
  useLayoutEffect(() => {
    const current = flow.nodes.find((node) => node.id === id);
    const isChild = (key: string) => flow.edges.some(([from, to]) => from === key && to === current?.key);
    const blocker = flow.nodes.find(({ key, state }) => state !== "completed" && isChild(key));
    const { x } = centreOf(current?.key ?? "");
    const { y } = centreOf((blocker ?? current)?.key ?? "");
    canvas.current?.scrollTo(x - canvas.current.clientWidth / 2, y - canvas.current.clientHeight / 2);
  }, [id]);
  const paths = flow.edges.map(([from, to]) => {
    const [start, end] = [centreOf(from), centreOf(to)];
    const middle = (start.x + end.x) / 2;
    const curve = `M${start.x + box.width / 2} ${start.y}C${middle} ${start.y} ${middle} ${end.y} ${end.x - box.width / 2} ${end.y}`;
    return <path key={from + to} class={`edge ${flow.nodes.find(({ key }) => key === from)?.state}`} d={curve} />;
  });
  return (
    <div class="canvas scroll" ref={canvas}>
      <div class={isCompact ? "graph compact" : "graph"} style={{ width, height }}>
        <svg width={width} height={height} aria-hidden="true">
          {paths}
        </svg>
        {flow.nodes.map((node) => (
          <a
            key={node.key}
            class={`card node ${node.state}`}
            aria-current={node.id === id}
            href={href("job", { queue: node.queue, id: node.id })}
            style={{
              ...box,
              left: centreOf(node.key).x - box.width / 2,
              top: centreOf(node.key).y - box.height / 2,
            }}
          >
            <strong class={node.name === undefined ? "clip muted" : "clip"} title={node.id}>
              {node.name ?? "Deleted job"}
            </strong>
            <span class="row spread">
              <small class="clip">
                {node.queue} {optionalDuration(node.durationMs)}
              </small>
              <StateBadge state={node.state} />
            </span>
          </a>
        ))}
      </div>
    </div>
  );
}

const countOf = ({ nodes }: Flow, state: string) => nodes.filter((node) => node.state === state).length;

const collapsedIn = ({ nodes }: Flow) => nodes.reduce((sum, { collapsed }) => sum + collapsed, 0);

export function FlowGraph({ title = "Flow", ...place }: { queue: string; id: string; title?: string }) {
  return (
    <Loaded of={useRead("flow", place)}>
      {(flow) => (
        <Card
          title={title}
          tools={
            <small>
              {countOf(flow, "dead") > 0 && <strong class="toned bad">{countOf(flow, "dead")} dead · </strong>}
              {countOf(flow, "completed") + collapsedIn(flow)} of {flow.isTruncated && "the nearest "}
              {plural(flow.nodes.length + collapsedIn(flow), "job")} completed
              {collapsedIn(flow) > 0 && ` · ${plural(collapsedIn(flow), "completed job")} not shown`}
            </small>
          }
        >
          <Drawing flow={flow} id={place.id} />
        </Card>
      )}
    </Loaded>
  );
}
