/**
 * Warns when it is unsafe to pass `job.data` on, as in `step.restart({ ...job.data })`.
 *
 * A handler gets its schema's output, but a write stores input. A transform then applies twice, and a member that the
 * schema has stripped is lost. Either can be intended, so writes store what they are given, and these checks only log.
 */

import type { MistakeLog } from "../../../core/support/mistake-log.ts";
import { quote } from "../../../protocol/quote.ts";
import type { TurnJob } from "../../command/turn-call.ts";
import { differences, memberAt, type Path } from "../../payload/added-members.ts";
import type { PayloadCodec } from "../../payload/payload-codec.ts";
import { type StandardSchema, validated } from "../../payload/schema.ts";
import { checksStoredForm } from "../../payload/stored-defaults.ts";

/** The first this many runs of a name are examined, and then one in this many. */
const SAMPLE = 100;

/** A schema may decode a file into a `Buffer`. A large one is not examined, because its JSON could exhaust the heap. */
const BUFFER_JSON_BYTES_MAX = 2 ** 16;

/** A job's stored data, and what its schema has made of it. */
interface ParsedData {
  readonly job: TurnJob;
  readonly schema: StandardSchema;
  readonly input: unknown;
  readonly output: unknown;
}

/** The checks of one worker. One that throws has found nothing: a write that the schema rejects fails by itself. */
export class PassedOnData {
  readonly #codec: PayloadCodec;
  readonly #mistakes: MistakeLog;
  /** By the names that have a schema. */
  readonly #runs = new Map<string, number>();

  constructor(codec: PayloadCodec, mistakes: MistakeLog) {
    this.#codec = codec;
    this.#mistakes = mistakes;
  }

  /** A handler is about to get the output. Returns the check for the data with which it replaces the input. */
  watch(parsed: ParsedData): (written: unknown) => void {
    const runs = this.#runs.get(parsed.job.name) ?? 0;
    this.#runs.set(parsed.job.name, runs + 1);
    if ((runs < SAMPLE || runs % SAMPLE === 0) && checksStoredForm(parsed.schema))
      this.#checkTransform(parsed).catch(() => {});
    return (written) => void this.#checkWrite(parsed, written).catch(() => {});
  }

  async #checkTransform(parsed: ParsedData): Promise<void> {
    if (changedMembers(parsed).length === 0) return;
    const codec = this.#codec;
    // Two copies, because the handler or the schema may change its object in place.
    const before = codec.asDecoded(parsed.output, BUFFER_JSON_BYTES_MAX);
    const [path] = differences(before, codec.asDecoded(await validated(parsed.schema, codec.asDecoded(before))));
    if (path === undefined) return;
    const problem =
      `has a schema that changes its own output at ${labelOf(path)}. Passing job.data to step.restart, updateData or ` +
      "another job applies the transform again. Convert the value in the handler instead.";
    this.#mistakes.warnOfJob(parsed.job, "repeated_transform", problem);
  }

  async #checkWrite(earlier: ParsedData, written: unknown): Promise<void> {
    if (changedMembers(earlier).length === 0) return;
    // The handler may have deleted a member from its object on purpose, so the output is made again.
    const parsed = { ...earlier, output: await validated(earlier.schema, this.#codec.asDecoded(earlier.input)) };
    const dropped = changedMembers(parsed).find((path) => lacks(parsed.output, path) && lacks(written, path));
    if (dropped !== undefined) {
      const problem =
        `has replaced its data without the stored member ${labelOf(dropped)}, which its schema strips. ` +
        "Declare that member, or use a schema that keeps unknown ones.";
      this.#mistakes.warnOfJob(parsed.job, "dropped_member", problem);
    }
    await this.#checkTransform(parsed);
  }
}

/** The members of the input that the schema has changed or stripped. */
function changedMembers({ input, output }: ParsedData): Path[] {
  return differences(input, output).filter((path) => memberAt(input, path) !== undefined);
}

/** Whether the object that held a member is still there, without it. */
function lacks(data: unknown, path: Path): boolean {
  const owner = memberAt(data, path.slice(0, -1));
  return typeof owner === "object" && owner !== null && !Array.isArray(owner) && memberAt(data, path) === undefined;
}

function labelOf(path: Path): string {
  return quote(["data", ...path].join("."));
}
