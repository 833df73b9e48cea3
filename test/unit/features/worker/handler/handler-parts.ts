/** Small schemas, codecs and handler bodies for worker tests. */

import type { Codec, Context, StandardSchema } from "../../../../../src/index.ts";

/** A schema whose output is what `convert` returns. */
export function schemaOf<Input>(convert: (data: Input) => unknown): StandardSchema {
  const validate = async (data: unknown) => ({ value: await convert(data as Input) });
  return { "~standard": { version: 1, vendor: "test", validate } };
}

/** A JSON codec that first awaits a hook. */
export function codecWith(hooks: { encode?: (data: unknown) => unknown; decode?: () => unknown }): Codec {
  return {
    name: "hooked",
    async encode(data) {
      await hooks.encode?.(data);
      return JSON.stringify(data);
    },
    async decode(bytes) {
      await hooks.decode?.();
      return JSON.parse(new TextDecoder().decode(bytes)) as unknown;
    },
  };
}

/** Rejects with the reason for the job's abort. */
export function aborted({ signal }: Context): Promise<never> {
  return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason as Error)));
}
