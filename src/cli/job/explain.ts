/** `echomq explain`: explains why a job is not running. */

import { parentWords, wordsOf } from "../../features/admin/explain-text.ts";
import { readPausedChildren } from "../../features/admin/pauses.ts";
import { PLACEHOLDER_ID } from "../../protocol/shared-values.ts";
import { defineJobCommand } from "../connection/define-command.ts";
import { withQueue, writeJson } from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { paint } from "../host.ts";
import { printable } from "../terminal/printable.ts";
import { warnIfUnsearched } from "./read-report.ts";

export const explainCommand = defineJobCommand({
  name: "explain",
  summary: "explain why a job is not running",
  description:
    "Explain why a job is not running, most direct cause first: a paused queue or lane, a lane limit, a " +
    "delay, jobs ahead of it, busy or missing workers, a missing handler, an active lease, or a final " +
    "failure.",
  example: "explain mail JOB0Nb1VTbfnu4",
  isReadonly: true,
  decrypts: true,
  usesHistory: true,
  async run(call) {
    const { host, options, queue, id } = call;
    const [explanation, paused] = await withQueue(call, async (core, engine) => {
      const found = await core.explain(id);
      if (found.state === "absent") await warnIfUnsearched(call, { engine, queue });
      return [found, await readPausedChildren(engine, { id: found.id, queueName: queue }, found.reasons)] as const;
    });
    if (options.json === true) {
      writeJson(host, { queue, ...explanation });
    } else {
      const sentences = [
        ...explanation.reasons.map(wordsOf),
        ...paused.map(({ text }) => text),
        ...parentWords(explanation.parents.slice(0, 1)),
      ];
      const lines = sentences.map((text) => `  ${printable(text)}`);
      host.out.write(
        `${paint(host.out, "strong", headOf(id, explanation.id))}  ${explanation.state}\n${lines.join("\n")}\n`,
      );
    }
    call.setExitCode(explanation.state === "absent" ? EXIT.failed : EXIT.ok);
  },
});

/** The ID followed by the requested jobId, or only the jobId if no job matches. */
function headOf(requested: string, id: string): string {
  if (requested === id) return id;
  return id === PLACEHOLDER_ID ? printable(requested) : `${id} (${printable(requested)})`;
}
