/** A flow as a graph that runs from left to right. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { Badge, Card } from "../../component/surfaces.tsx";
import { type Output, useRead } from "../api.ts";
import { optionalDuration, plural } from "../format.ts";
import { Loaded, StateBadge } from "../parts.tsx";
import { href } from "../route.ts";
import { arrange, type Box, collapse, focusOf } from "./flow-layout.ts";

type Flow = Output<"flow">;

const SCROLL_MARGIN = 20;

function NodeBadge({ state, problem }: Box) {
  return problem === undefined || state === "dead" ? <StateBadge state={state} /> : <Badge tone="warn">Stuck</Badge>;
}

function Drawing({ flow, id, badge }: { flow: Flow; id: string; badge: ComponentChildren }) {
  const picture = useMemo(() => collapse(flow), [flow]);
  const { boxes, edges } = picture;
  const isPhone = matchMedia("(max-width: 760px)").matches;
  const { style, box, width, height, centreOf } = useMemo(
    () => arrange(picture, isPhone),
    [JSON.stringify([edges, boxes.length, isPhone])],
  );
  const canvas = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const { x, y } = centreOf(focusOf(picture, id)?.key ?? "");
    // Leaves the room on its right to the jobs that wait for it.
    canvas.current?.scrollTo(x - box.width / 2 - SCROLL_MARGIN, y - canvas.current.clientHeight / 2);
  }, [id]);
  const paths = edges.map(([from, to]) => {
    const [start, end] = [centreOf(from), centreOf(to)];
    const middle = (start.x + end.x) / 2;
    const curve = `M${start.x + box.width / 2} ${start.y}C${middle} ${start.y} ${middle} ${end.y} ${end.x - box.width / 2} ${end.y}`;
    return <path key={from + to} class={`edge ${boxes.find(({ key }) => key === from)?.state}`} d={curve} />;
  });
  return (
    <div class="canvas scroll" ref={canvas}>
      <div class={`graph ${style}`} style={{ width, height }}>
        <svg width={width} height={height} aria-hidden="true">
          {paths}
        </svg>
        {boxes.map((node) => {
          const Tag = node.id === undefined ? "div" : "a";
          const { x, y } = centreOf(node.key);
          return (
            <Tag
              key={node.key}
              class={`card node ${node.state}`}
              aria-current={node.id === id}
              href={node.id && href("job", { queue: node.queue, id: node.id })}
              style={{ ...box, left: x - box.width / 2, top: y - box.height / 2 }}
            >
              <strong class={node.name === undefined || node.id === undefined ? "clip muted" : "clip"} title={node.id}>
                {node.name ?? "Deleted job"}
              </strong>
              <span class="row spread">
                <small class="clip">
                  {node.queue} {!(node.id === id && badge) && optionalDuration(node.durationMs)}
                </small>
                {(node.id === id && badge) || <NodeBadge {...node} />}
              </span>
            </Tag>
          );
        })}
      </div>
    </div>
  );
}

const countOf = ({ nodes }: Flow, state: string) => nodes.filter((node) => node.state === state).length;

const collapsedIn = ({ nodes }: Flow) => nodes.reduce((sum, { collapsed }) => sum + collapsed, 0);

/** `badge` replaces the state of the job itself. */
export function FlowGraph({
  title = "Flow",
  badge,
  ...place
}: {
  queue: string;
  id: string;
  ending?: number;
  title?: string;
  badge?: ComponentChildren;
}) {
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
            </small>
          }
        >
          <Drawing flow={flow} id={place.id} badge={badge} />
        </Card>
      )}
    </Loaded>
  );
}
