/**
 * Adds compression to a codec.
 *
 * Small payloads and those that do not shrink are stored unchanged. Decompression stops at the size limit, which bounds
 * memory use. All work runs in the Node.js thread pool.
 */

import { brotliCompress, brotliDecompress, constants, deflate, gunzip, gzip, inflate } from "node:zlib";
import { assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import type { Codec, Layer } from "../../features/payload/payload-codec.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError } from "../../protocol/errors.ts";

/** Options of {@link withCompression}. */
export interface CompressionOptions {
  /** The algorithm used for writing. All three can always be read. Default `deflate`. */
  readonly algorithm?: "deflate" | "gzip" | "brotli";
  /** Payloads smaller than this many bytes are not compressed. Default 1024. */
  readonly above?: number;
  /** Compression level: 0 to 9 (brotli: 0 to 11). Default 6 (brotli: 4). */
  readonly level?: number;
}

/** Below this size, compression rarely saves more than the header costs. */
const ABOVE_DEFAULT = 1024;

/** Receives the output bytes or an error. */
type Done = (error: Error | null, bytes: Uint8Array) => void;

/** A compression algorithm. */
interface Packer {
  readonly levelMax: number;
  readonly levelDefault: number;
  pack(bytes: Uint8Array, level: number, done: Done): void;
  unpack(bytes: Uint8Array, bytesMax: number, done: Done): void;
}

/** Keyed by the name used in payload headers. */
const PACKERS: Readonly<Record<string, Packer>> = {
  deflate: {
    levelMax: 9,
    levelDefault: 6,
    pack: (bytes, level, done) => deflate(bytes, { level }, done),
    unpack: (bytes, maxOutputLength, done) => inflate(bytes, { maxOutputLength }, done),
  },
  gzip: {
    levelMax: 9,
    levelDefault: 6,
    pack: (bytes, level, done) => gzip(bytes, { level }, done),
    unpack: (bytes, maxOutputLength, done) => gunzip(bytes, { maxOutputLength }, done),
  },
  brotli: {
    levelMax: 11,
    levelDefault: 4,
    pack: (bytes, level, done) => brotliCompress(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: level } }, done),
    unpack: (bytes, maxOutputLength, done) => brotliDecompress(bytes, { maxOutputLength }, done),
  },
};

/**
 * Wraps a codec with compression.
 *
 * @example
 * const codec = withCompression(json, { above: 4096 });
 * @throws EchoMQError `unknown_option`, `invalid_option`.
 */
export function withCompression<Data>(codec: Codec<Data>, options: CompressionOptions = {}): Codec<Data> {
  assertKnownOptions(options, { owner: "withCompression", known: ["algorithm", "above", "level"] });
  const { algorithm = "deflate", above = ABOVE_DEFAULT } = options;
  const packer = Object.hasOwn(PACKERS, algorithm) ? PACKERS[algorithm] : undefined;
  if (packer === undefined) {
    const message = `algorithm must be one of ${Object.keys(PACKERS).join(", ")}`;
    throw new EchoMQError("invalid_option", message, { details: { option: "algorithm", value: algorithm } });
  }
  const level = options.level ?? packer.levelDefault;
  if (above !== Number.POSITIVE_INFINITY) assertWhole(above, "above", { min: 0, max: Number.MAX_SAFE_INTEGER });
  assertWhole(level, "level", { min: 0, max: packer.levelMax });
  const layer: Layer = {
    words: Object.keys(PACKERS),
    async apply(bytes) {
      if (bytes.length < above) return undefined;
      const packed = await settled((done) => packer.pack(bytes, level, done));
      return packed.length < bytes.length ? { bytes: packed, word: algorithm, parameter: "" } : undefined;
    },
    undo: (bytes, { word, bytesMax }) => unpacked(bytes, word, bytesMax),
  };
  return { ...codec, layers: [...(codec.layers ?? []), layer] };
}

async function unpacked(bytes: Uint8Array, word: string, bytesMax: number): Promise<Uint8Array> {
  try {
    return await settled((done) => PACKERS[word]?.unpack(bytes, bytesMax, done));
  } catch (cause) {
    if ((cause as { code?: unknown }).code === "ERR_BUFFER_TOO_LARGE") {
      const message = `The payload has more than ${bytesMax} bytes after decompression: raise sizeLimit to read it`;
      throw new EchoMQError("payload_too_large", message, { cause, details: { limit: bytesMax } });
    }
    const why = causeText(cause);
    throw new EchoMQError("invalid_payload", `The payload could not be decompressed as ${word}: ${why}`, { cause });
  }
}

function settled(start: (done: Done) => void): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    start((error, bytes) => {
      // Copy, because zlib returns a Buffer that may share memory.
      if (error === null) resolve(new Uint8Array(bytes));
      else reject(error);
    });
  });
}
