/** `echomq flow`: prints a job and its descendants as a tree. */

import type { Engine } from "../../core/engine/engine.ts";
import {
  FLOW_CHILDREN_READ_DEFAULT,
  FLOW_DEPTH_DEFAULT,
  FLOW_DEPTH_MAX,
  FLOW_JOBS_MAX,
} from "../../core/support/defaults.ts";
import { borrowed } from "../../core/support/engine-lease.ts";
import { readEach } from "../../features/command/job-place.ts";
import { type FlowTree, readFlow } from "../../features/flow/read/flow-tree.ts";
import { withPastJobs } from "../../features/history/history-view.ts";
import { findReportedRun } from "../../features/history/job-reads.ts";
import { errorLine } from "../../features/job/error-line.ts";
import { lossOf } from "../../features/payload/lost-parts.ts";
import { QueueCore } from "../../features/queue/queue.ts";
import { CONTEXT } from "../../features/queue/queue-context.ts";
import { wholeNumber } from "../argument/whole-number.ts";
import { defineJobCommand } from "../connection/define-command.ts";
import { assertPresent, type ServerOptions, withEngine, writeOutput } from "../connection/server-command.ts";
import { cutAfter, printable } from "../terminal/printable.ts";
import { withActivity } from "./job-activity.ts";
import { reportNotStored } from "./outcome.ts";
import { warnIfUnsearched } from "./read-report.ts";

interface FlowOptions extends ServerOptions {
  readonly depth: number;
  readonly children: number;
}

export const flowCommand = defineJobCommand<FlowOptions>({
  name: "flow",
  summary: "show a job and its children as a tree",
  description:
    "Show a flow as a tree, with each job's queue, state and result. A job with several parents appears " +
    "under each, but is expanded only once.",
  example: "flow reports JOB0Nb1VTbfnu4",
  isReadonly: true,
  decrypts: true,
  usesHistory: true,
  declare: (command) =>
    command
      .option("--depth <n>", "levels to draw", wholeNumber({ min: 1, max: FLOW_DEPTH_MAX }), FLOW_DEPTH_DEFAULT)
      .option(
        "--children <n>",
        "children to show per job",
        wholeNumber({ min: 1, max: FLOW_JOBS_MAX }),
        FLOW_CHILDREN_READ_DEFAULT,
      ),
  async run(call) {
    const { host, options, queue, id } = call;
    const tree = await withEngine(call, async (engine, definitions) => {
      await assertPresent(call, engine);
      await using cleanUp = new AsyncDisposableStack();
      const cores = new Map<string, QueueCore>();
      const queueOf = (name: string) => {
        const source = definitions?.find((each) => each.name === name) ?? name;
        const core = cores.getOrInsertComputed(name, () => cleanUp.use(new QueueCore(source, borrowed(engine))));
        return core[CONTEXT];
      };
      const findRoot = () => findReportedRun({ engine, queue }, id);
      const request = { id, queueName: queue, depth: options.depth, maxChildren: options.children };
      return await withPastJobs(engine, async (view) => {
        const read = await readFlow({ engine: view, queueOf, findRoot }, request);
        if (read === undefined) await warnIfUnsearched(call, { engine, queue });
        return read && (await described(view, read));
      });
    });
    if (tree === undefined) return reportNotStored(call, { id, queueName: queue, state: "absent" });
    writeOutput(call, report(tree), `${drawn(tree, host.out.columns).join("\n")}\n`);
  },
});

/** A tree that says what each of its workflows is doing. */
interface DescribedTree extends FlowTree {
  readonly activity?: string;
  readonly children: readonly DescribedTree[];
}

async function described(engine: Engine, tree: FlowTree): Promise<DescribedTree> {
  const [own = tree] = tree.job === undefined ? [] : await withActivity(engine, tree.queueName, [tree]);
  return { ...own, children: await readEach(tree.children, (child) => described(engine, child)) };
}

/** A flow node as JSON, which omits the fields that do not apply. */
function report(tree: DescribedTree): object {
  const { id, queueName, key, state, activity, job, policy, outcome, result, error, childCount } = tree;
  const children = tree.children.map(report);
  return { id, queueName, name: job?.name, key, state, activity, policy, outcome, result, error, childCount, children };
}

/** Renders a tree with each job under its parent. */
function drawn(tree: DescribedTree, columns: number): string[] {
  const lines = [tree.error === undefined ? cutAfter(lineOf(tree), tree.activity, columns) : lineOf(tree)];
  const left = tree.childCount - tree.children.length;
  const below = tree.children.map((child) => drawn(child, columns - "├─ ".length));
  if (left > 0) below.push([`${left} more ${left === 1 ? "child" : "children"}`]);
  for (const [at, [first = "", ...rest]] of below.entries()) {
    const isLast = at === below.length - 1;
    lines.push(`${isLast ? "└─ " : "├─ "}${first}`);
    for (const line of rest) lines.push(`${isLast ? "   " : "│  "}${line}`);
  }
  return lines;
}

function lineOf({ id, queueName, key, state, activity, job, outcome, policy, result, error }: DescribedTree): string {
  const name = key ?? job?.name;
  const parts = [
    id,
    printable(queueName),
    ...(name === undefined ? [] : [printable(name)]),
    // For a finished job that was not retained, show the result stored on its parent.
    state === "absent" && outcome !== undefined && outcome !== "open" ? outcome : state,
  ];
  if (activity !== undefined) parts.push(printable(activity));
  if (policy !== undefined && policy !== "fail-parent") parts.push(`on failure ${policy}`);
  if (error !== undefined) parts.push(printable(`error: ${errorLine(error)}`));
  else if (result !== undefined) parts.push(printable(`→ ${lossOf(result)?.message ?? JSON.stringify(result)}`));
  return parts.join("  ");
}
