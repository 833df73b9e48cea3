/**
 * The `echomq/codec` entry point: payload encodings beyond plain JSON. It is separate from `echomq` to keep the Node.js
 * compression module out of browser bundles.
 */

export {
  bytes,
  type Codec,
  type CodecOption,
  json,
  type Layer,
  type LayerContext,
  type LayeredBytes,
} from "../../features/payload/payload-codec.ts";
export { type CompressionOptions, withCompression } from "./compression.ts";
export { type EncryptionKey, type EncryptionOptions, withEncryption } from "./encryption.ts";
