/**
 * Closes the gap between the comparison of a job's facts and the command that changes the job.
 *
 * The server cannot compare the facts themselves, because some take the whole journal to work out. It compares a stamp
 * that was read before them. A stamp changes more often than a fact, so a miss only means that they are read again.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import { withMember } from "../../core/engine/engine-view.ts";
import { listOf } from "../../features/command/command-reply.ts";
import { type JobPlace, readFields } from "../../features/command/job-place.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import { FIELD, StepCommands } from "../../features/steps/reading.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { CONDITION_WORD } from "../../protocol/shared-values.ts";
import type { Verb } from "../../protocol/verbs.generated.ts";
import { UPDATE_GONE, UPDATE_OK } from "../../transition/spec-names.generated.ts";

const CONDITIONAL: readonly Verb[] = ["CANCEL", "RELEASE", "REMOVE", "SSEND"];

/** The command has changed nothing. It is no `EchoMQError`, which the library could take for an outcome. */
export class JobChangedError extends Error {}

/**
 * Returns a view of `engine` whose first change of the job applies only if the job is as it is now.
 *
 * @param fields more fields of the job that an edit of its payload compares.
 */
export async function whileUnchanged(engine: Engine, job: JobPlace, ...fields: string[]): Promise<Engine> {
  const names = ["state", "attempts", ...fields];
  const [values, counters] = await Promise.all([
    readFields(engine, job, ...names),
    new StepCommands(engine, job).readFields([FIELD.writes, FIELD.sent]),
  ]);
  const stamp = [values[0], values[1], ...counters].join(" ");
  const own = new QueueKeys(job.queueName);

  /** `UPDATE` has no condition that an operator can use, and `EDIT` has. */
  async function update([payload = ""]: readonly Bytes[]): Promise<Reply> {
    const conditions = names.flatMap((name, at) => ["equal", name, values[at] ?? ""]);
    const steps = ["job", job.id, ...conditions, "set", "payload", payload];
    const [, groups] = listOf(await engine.act("EDIT", [own.base, own.pending], ["0", ...steps]));
    const [outcome] = listOf(listOf(groups)[0]);
    if (outcome === "changed") throw new JobChangedError();
    return outcome === "ok" ? UPDATE_OK : UPDATE_GONE;
  }

  let isFirst = true;
  const act: Engine["act"] = async (command, keys, args) => {
    const isChange = keys[0] === own.row(job.id) && (command === "UPDATE" || CONDITIONAL.includes(command));
    if (!isFirst || !isChange) return await engine.act(command, keys, args);
    isFirst = false;
    if (command === "UPDATE") return await update(args);
    return await engine.act(command, keys, [CONDITION_WORD, stamp, ...args]).catch((error: unknown) => {
      throw isEchoMQError(error, "stale") ? new JobChangedError() : error;
    });
  };
  return withMember(engine, "act", act);
}
