/**
 * Adds WebCrypto AES-GCM encryption with named keys to a codec.
 *
 *   nonce, 12 bytes │ ciphertext │ tag, 16 bytes
 *
 * Each payload records its key ID, so keys rotate without downtime: the first key encrypts and all keys decrypt. The
 * tag authenticates the data, the key ID, the inner header and a caller-supplied context. Nonces come from the
 * platform's secure generator and bypass the random port, because a reused nonce would expose both payloads.
 */

import { assertKnownOptions } from "../../core/support/option-check.ts";
import { unlessThrown } from "../../core/support/unless-thrown.ts";
import type { Codec, Layer } from "../../features/payload/payload-codec.ts";
import { TEXT_CIPHER, type TextCipher } from "../../features/payload/stored-texts.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { AesTextCipher, NONCE_BYTES, TAG_BYTES } from "./text-cipher.ts";

/** A key and its name. */
export interface EncryptionKey {
  /** Stored with each payload: 1 to 64 letters, digits, `.`, `_` and `-`. Never reuse it for another key. */
  readonly id: string;
  /** 16, 24 or 32 bytes, raw or base64-encoded. */
  readonly key: Uint8Array | string;
}

/** Options of {@link withEncryption}. */
export interface EncryptionOptions {
  /**
   * The first key encrypts and all keys decrypt. To rotate, append the new key and deploy that everywhere. Then move it
   * to the front and deploy again. Keep the old key while any job uses it, including dead jobs.
   */
  readonly keys: readonly EncryptionKey[];
  /** Rejects unencrypted payloads. Default false, so that existing jobs stay readable. */
  readonly required?: boolean;
  /** Authenticated text that must match on producer and worker, such as the queue name. Default: empty. */
  readonly context?: string;
}

/** The header tag. A new layout needs a new tag. */
const WORD = "aes-gcm";

const KEY_BYTES = [16, 24, 32];

const KEY_ID = /^[\w.-]{1,64}$/;
const BASE64 = /^[A-Za-z0-9+/]+={0,2}$/;

type SecretKey = Awaited<ReturnType<typeof crypto.subtle.importKey>>;

/**
 * Wraps a codec with encryption, which also covers the errors and log lines of jobs. Apply compression first, because
 * ciphertext does not compress.
 *
 * @example
 * const codec = withEncryption(withCompression(json), { keys: [{ id: "2026-02", key: secret }] });
 * @throws EchoMQError `unknown_option`, `invalid_option`.
 */
export function withEncryption<Data>(codec: Codec<Data>, options: EncryptionOptions): Codec<Data> {
  assertKnownOptions(options, { owner: "withEncryption", known: ["keys", "required", "context"] });
  const ring = new KeyRing(options?.keys);
  const bound = (parameter: string, inner: string) =>
    new TextEncoder().encode(`echomq payload\0${options.context ?? ""}\0${WORD}:${parameter} ${inner}`);
  const layer: Layer & { [TEXT_CIPHER]: TextCipher } = {
    [TEXT_CIPHER]: new AesTextCipher(ring.raw, options.context ?? ""),
    words: [WORD],
    isRequired: options.required ?? false,
    async apply(bytes, { inner }) {
      const id = ring.newestId;
      return { bytes: await encrypted(bytes, await ring.get(id), bound(id, inner)), word: WORD, parameter: id };
    },
    async undo(bytes, { parameter, inner }) {
      return await decrypted(bytes, {
        id: parameter,
        secret: await ring.get(parameter),
        bound: bound(parameter, inner),
      });
    },
  };
  return { ...codec, layers: [...(codec.layers ?? []), layer] };
}

/** Keys by ID. Each is imported into WebCrypto on first use. */
class KeyRing {
  readonly newestId: string;
  readonly raw = new Map<string, Uint8Array<ArrayBuffer>>();
  readonly #secrets = new Map<string, Promise<SecretKey>>();

  constructor(keys: unknown) {
    if (!Array.isArray(keys) || keys.length === 0) throw invalidKeys("at least one is needed");
    for (const entry of keys as readonly (EncryptionKey | undefined)[]) {
      const { id, key } = entry ?? {};
      if (typeof id !== "string" || !KEY_ID.test(id)) throw invalidKeys(`${quote(id)} is not a valid key ID`);
      if (this.raw.has(id)) throw invalidKeys(`duplicate key ID ${quote(id)}`);
      this.raw.set(id, keyBytes(id, key));
    }
    this.newestId = (keys as readonly EncryptionKey[])[0]?.id ?? "";
  }

  async get(id: string): Promise<SecretKey> {
    const raw = this.raw.get(id);
    if (raw === undefined) {
      const message = `The payload is encrypted under the key ${quote(id)}, which is not configured. Add it to keys`;
      throw new EchoMQError("unknown_key", message, { details: { keyId: id } });
    }
    const importKey = () => crypto.subtle.importKey("raw", raw, "AES-GCM", false, ["encrypt", "decrypt"]);
    return await this.#secrets.getOrInsertComputed(id, importKey);
  }
}

async function encrypted(bytes: Uint8Array, secret: SecretKey, bound: Uint8Array<ArrayBuffer>): Promise<Uint8Array> {
  const iv = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
  const sealed = await crypto.subtle.encrypt({ name: "AES-GCM", iv, additionalData: bound }, secret, bytes.slice());
  const made = new Uint8Array(NONCE_BYTES + sealed.byteLength);
  made.set(iv);
  made.set(new Uint8Array(sealed), NONCE_BYTES);
  return made;
}

async function decrypted(
  bytes: Uint8Array,
  { id, secret, bound }: { readonly id: string; readonly secret: SecretKey; readonly bound: Uint8Array<ArrayBuffer> },
): Promise<Uint8Array> {
  try {
    if (bytes.length < NONCE_BYTES + TAG_BYTES) throw new RangeError("it is too short");
    const iv = bytes.slice(0, NONCE_BYTES);
    const sealed = bytes.slice(NONCE_BYTES);
    return new Uint8Array(await crypto.subtle.decrypt({ name: "AES-GCM", iv, additionalData: bound }, secret, sealed));
  } catch (cause) {
    const message =
      `The payload cannot be decrypted under the key ${quote(id)}: ` +
      "the key or context is wrong, or the payload was modified";
    throw new EchoMQError("decryption_failed", message, { cause, details: { keyId: id } });
  }
}

function keyBytes(id: string, key: unknown): Uint8Array<ArrayBuffer> {
  let bytes: Uint8Array<ArrayBuffer> | undefined;
  if (typeof key === "string" && BASE64.test(key)) bytes = unlessThrown(() => Uint8Array.fromBase64(key));
  else if (key instanceof Uint8Array) bytes = Uint8Array.from(key);
  if (bytes !== undefined && KEY_BYTES.includes(bytes.length)) return bytes;
  // Never include key material in the message.
  throw invalidKeys(`the key ${quote(id)} must be 16, 24 or 32 bytes, raw or base64-encoded`);
}

function invalidKeys(why: string): EchoMQError {
  return new EchoMQError("invalid_option", `keys must be a list of { id, key }: ${why}`, {
    details: { option: "keys" },
  });
}
