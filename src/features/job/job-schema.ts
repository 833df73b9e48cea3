/** Applies the `schemas` option to data that is about to be stored. */

import { textOf } from "../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { NAME_DEFAULT } from "../../protocol/shared-values.ts";
import { readFields } from "../command/job-place.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import type { PayloadCodec } from "../payload/payload-codec.ts";
import { type CheckedSchemas, checkedSchemas, runSchema, type StandardSchema } from "../payload/schema.ts";
import {
  type CopiedBy,
  checksStoredForm,
  storingLike,
  type ValidData,
  whenStorable,
} from "../payload/stored-defaults.ts";

/** A queue and its validators. */
export interface SchemaSource extends QueuePlace {
  readonly schemas: CheckedSchemas | undefined;
  readonly codec: PayloadCodec;
  /** Receives the schema's output for a job that exists. */
  readonly onValid?: ((output: unknown) => Promise<void>) | undefined;
}

interface GivenData {
  readonly data: unknown;
  readonly codec: PayloadCodec;
  readonly copiedBy?: CopiedBy | undefined;
  /** The size limit, if the data has not been encoded yet. */
  readonly bytesMax?: number;
}

/**
 * Like {@link whenStorable}, but a definition's schema checks what its worker will check. JSON drops an `undefined`
 * member, and changes a `Date` or a class instance, so the caller's own object could pass here and fail there.
 */
export function whenRunnable<Result>(
  schema: StandardSchema | undefined,
  { data, codec, copiedBy, bytesMax }: GivenData,
  use: (valid: ValidData) => Result,
): Result | Promise<Result> {
  const decoded = checksStoredForm(schema) ? codec.asDecoded(data, bytesMax) : data;
  try {
    const result = whenStorable(schema, { data: decoded, copiedBy }, (valid) =>
      use(Object.is(valid.data, decoded) ? { data, output: valid.output } : valid),
    );
    return result instanceof Promise ? result.catch(throwAsInvalid) : result;
  } catch (error) {
    return throwAsInvalid(error);
  }
}

/** A schema that reads a part which JSON loses has found invalid data. */
function throwAsInvalid(cause: unknown): never {
  if (!isEchoMQError(cause, "value_lost")) throw cause;
  throw new EchoMQError("invalid_payload", `The payload does not match its schema: ${cause.message}`, { cause });
}

/** The outcome of {@link validUpdate}. */
export type ValidUpdate = { readonly data: unknown } | "gone";

/**
 * Validates new data against the schema of a stored job's name. Returns the data to store, which is `data` itself
 * unless it has gained defaults. After `gone`, nothing may be written: an add or a failover can bring the job back.
 *
 * @throws EchoMQError `invalid_payload`.
 */
export async function validUpdate(source: SchemaSource, id: string, data: unknown): Promise<ValidUpdate> {
  const { engine, queue, schemas, codec, onValid } = source;
  if (schemas === undefined && onValid === undefined) return { data };
  const [state, name = ""] = await readFields(engine, { id, queueName: queue }, "state", "name");
  if (state === undefined) return "gone";
  const schema = schemas?.[name === "" ? NAME_DEFAULT : textOf(name)];
  const valid = await whenRunnable(schema, { data, codec }, (result) => result);
  await onValid?.(valid.output);
  return { data: valid.data };
}

/**
 * Adapts a worker's schemas to data that its handlers write. They describe decoded payloads, so they check what the
 * next run would read: a `Date` that a schema parsed from a string passes, because it is stored as a string again.
 */
export function schemasForWrites(
  schemas: CheckedSchemas | undefined,
  codec: PayloadCodec,
  bytesMax: number,
): CheckedSchemas | undefined {
  if (schemas === undefined) return undefined;
  const reread = async (data: unknown) =>
    codec.isJson ? codec.asDecoded(data, bytesMax) : await codec.decode(await codec.encode(data, bytesMax), bytesMax);
  const adapted: [string, StandardSchema][] = [];
  for (const [name, schema] of Object.entries(schemas)) {
    if (schema === undefined) continue;
    const validate = async (data: unknown) => await runSchema(schema, await reread(data));
    adapted.push([
      name,
      storingLike<StandardSchema>(schema, { "~standard": { version: 1, vendor: "echomq", validate } }),
    ]);
  }
  return checkedSchemas(Object.fromEntries(adapted));
}
