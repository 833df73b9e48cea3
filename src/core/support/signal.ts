/** The type of the abort signal that handlers receive, declared without depending on any platform's types. */

/** The subset of `AbortSignal` available in every runtime. */
export interface SignalLike {
  readonly aborted: boolean;
  readonly reason: unknown;
  addEventListener(type: "abort", listener: () => void, options?: { once?: boolean }): void;
  removeEventListener(type: "abort", listener: () => void): void;
  throwIfAborted(): void;
}

/** The consumer's `AbortSignal` type, inferred because this folder uses no platform typings. */
export type Signal = typeof globalThis extends { AbortSignal: { prototype: infer PlatformSignal } }
  ? PlatformSignal
  : SignalLike;
