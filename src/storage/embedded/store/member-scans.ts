/**
 * Cursors for `HSCAN`, `SSCAN` and `ZSCAN` on large collections.
 *
 * As in Valkey, every scan terminates and returns each member that exists throughout at least once. Members are ordered
 * by a hash of their name, which is stable under deletion, and the cursor is the next hash. Recent scans cache their
 * sorted names; an uncached cursor sorts again.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Value } from "./value.ts";

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** Maximum cached scans. Each retains its member names. */
const SCANS_MAX = 8;

interface Place {
  readonly member: Bytes;
  readonly hash: number;
}

interface OpenScan {
  readonly value: Value;
  readonly places: readonly Place[];
  /** The next index to return. */
  at: number;
}

export interface MemberStep {
  readonly value: Value;
  /** 0, or the cursor from an earlier step. */
  readonly cursor: number;
  /** Approximate count: members sharing the last hash are also returned. */
  readonly count: number;
  readonly all: () => readonly Bytes[];
}

/** One step's result. The caller must check that each member still exists. */
export interface MemberPart {
  /** The next cursor; 0 at the end. */
  readonly next: number;
  readonly members: readonly Bytes[];
}

export class MemberScans {
  #open: OpenScan[] = [];

  step(step: MemberStep): MemberPart {
    const scan = this.#take(step);
    const { places } = scan;
    const members: Bytes[] = [];
    while (scan.at < places.length && (members.length < step.count || sharesHash(places, scan.at))) {
      members.push((places[scan.at++] as Place).member);
    }
    const next = places[scan.at]?.hash ?? 0;
    if (next !== 0) this.#open.push(scan);
    if (this.#open.length > SCANS_MAX) this.#open.shift();
    return { next, members };
  }

  #take({ value, cursor, all }: MemberStep): OpenScan {
    const index = this.#open.findIndex((scan) => scan.value === value && scan.places[scan.at]?.hash === cursor);
    const [found] = index < 0 ? [] : this.#open.splice(index, 1);
    if (found !== undefined) return found;
    const places = all()
      .map((member) => ({ member, hash: hashOf(member) }))
      .filter(({ hash }) => hash >= cursor)
      .sort((one, other) => one.hash - other.hash);
    return { value, places, at: 0 };
  }
}

function sharesHash(places: readonly Place[], at: number): boolean {
  return places[at]?.hash === places[at - 1]?.hash;
}

/** FNV-1a, mapped to the range 1 to 2^32 because cursor 0 marks the start and end of a scan. */
function hashOf(text: Bytes): number {
  let hash = FNV_OFFSET;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), FNV_PRIME);
  return (hash >>> 0) + 1;
}
