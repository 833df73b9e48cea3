/** Exports of `echomq/protocol` that were released under another name. */

import { createIdGenerator, type IdGenerator, type IdGeneratorOptions } from "./id-generator.ts";

/** @deprecated Use {@link createIdGenerator}. */
export const createMinter: typeof createIdGenerator = createIdGenerator;

/** @deprecated Use {@link IdGenerator}. */
export type Minter = IdGenerator;

/** @deprecated Use `IdGeneratorOptions`. */
export type MinterOptions = IdGeneratorOptions;
