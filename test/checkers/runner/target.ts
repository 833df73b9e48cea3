/** Where programs run: a build of the package, an engine and a clock. */

import type * as Api from "../../../src/index.ts";
import type { VirtualClock } from "../../../src/integrations/testing/virtual-clock.ts";
import type { Build } from "../../servers/upgrade/release.ts";
import type { Seeded } from "./checker.ts";

/** The store and the clock of one program. */
export interface Store {
  readonly engine: Api.Engine;
  /** Makes the program's queue names unique in the store. */
  readonly prefix: string;
  readonly now: () => number;
  /** Lets time pass until `work` settles. */
  readonly drive: (work: Promise<unknown>) => Promise<unknown>;
  /** Called before the first step. Unlike `onSetUp`, it does not mark the program as disrupted. */
  onStart?(session: object): void;
  /** Awaited after the program's setup, and after its last step. */
  readonly onSetUp?: () => Promise<void>;
  readonly onLastStep?: () => Promise<void>;
}

export interface Target {
  readonly build: Build;
  readonly isVirtual: boolean;
  /** The unit of time in generated programs. */
  readonly unitMs: number;
  /** How many programs run at once. */
  readonly parallel: number;
  /** How long the queues may make no progress before their jobs count as stuck. */
  readonly patienceMs: number;
  /** Awaited before `open`, for a store that takes time to open. */
  prepare?(program: Seeded): Promise<void>;
  readonly open: (seed: number) => Store;
}

/** A program that takes longer has a call that never returns. */
const VIRTUAL_MS_MAX = 3_600_000;

/** Lets virtual time pass until `work` settles. */
export async function driveUntilEnd(clock: VirtualClock, work: Promise<unknown>): Promise<void> {
  let isOver = false;
  const over = () => (isOver = true);
  work.then(over, over);
  await clock.advanceUntil(clock.now() + VIRTUAL_MS_MAX, () => isOver);
  if (!isOver) throw new Error("The program did not end");
  await work;
}

/** The engine behind `memory:`, under virtual time. Each seed always gives the same history. */
export function memoryTarget(build: Build): Target {
  const open = (seed: number): Store => {
    const ports = build.testing.createTestPorts({ seed });
    const { clock } = ports;
    const engine = new build.testing.EmbeddedEngine({ ports });
    const drive = async (work: Promise<unknown>) => {
      await driveUntilEnd(clock, work);
      await engine.close();
    };
    return { engine, prefix: "", now: () => clock.now(), drive };
  };
  return { build, isVirtual: true, unitMs: 100, parallel: 1, patienceMs: 90_000, open };
}

/** Any engine in real time. Programs mostly wait, so several share it. The caller closes the engine. */
export function realTimeTarget(build: Build, engine: Api.Engine): Target {
  const open = (): Store => ({ engine, prefix: `p${++opened}-`, now: monotonicMs, drive: (work) => work });
  return { build, isVirtual: false, unitMs: 25, parallel: 8, patienceMs: 70_000, open };
}

let opened = 0;

/** All threads and processes of a machine read the same value. */
function monotonicMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}
