/** Random orders of several items, with the outages, rejections, cancellations and crashes that they meet. */

import { Draw } from "../runner/draw.ts";

export const SERVICES = ["printer", "carrier", "mail", "cloud"] as const;
export type Service = (typeof SERVICES)[number];

/** All times are in the target's units. */
export interface Item {
  readonly name: string;
  /** A step, or a call of a plain child. Each has a refund as its undo. */
  readonly charge: "step" | "call";
  /** The wait between the charge and the shipment. A `step` ignores its signal. */
  readonly pack: { readonly by: "sleep" | "step"; readonly units: number };
  /** A plain child that needs the printer, and where its `attempts` are written. */
  readonly label: { readonly by: "call" | "children.run"; readonly attemptsIn: "definition" | "call" } | undefined;
  /** The commit. Only a `recallable` one has an undo. */
  readonly ship: "recallable" | "final" | "shielded" | "shielded call";
  readonly isRejected: boolean;
}

export interface Program {
  readonly seed: number;
  readonly items: readonly Item[];
  /** `charges first` charges every item, and then ships one after the other. */
  readonly layout: "parallel" | "sequence" | "charges first" | "a child for each";
  /** Whether a step that nothing awaits mails a receipt. */
  readonly hasReceipt: boolean;
  /** How a `finally` block returns a rented van. `after a login` can throw before its shield. */
  readonly van: "shield" | "shielded commit" | "after a login" | undefined;
  /** The carrier accepts parcels during its outage, and only its replies are lost. */
  readonly outage: { readonly service: Service; readonly from: number; readonly units: number } | undefined;
  readonly stop: { readonly by: "cancel" | "deadline"; readonly at: number } | undefined;
  readonly crashes: readonly { readonly at: number; readonly afterCalls: number }[];
  /** Whether dead orders are deleted soon. */
  readonly retention: "age" | "count" | undefined;
  /** When workers of this release replace those of the previous one, in a test that has both. */
  readonly deployAt: number;
}

export function generateProgram(seed: number): Program {
  const draw = new Draw(seed, 1);
  const layout = draw.oneOf("parallel", "parallel", "sequence", "charges first", "a child for each");
  return {
    seed,
    layout,
    items: draw.times(1, 3, (at) => itemOf(draw, "abc"[at]!, layout !== "parallel")),
    hasReceipt: draw.chance(0.3),
    van: draw.oneOf(undefined, undefined, undefined, "shield", "shielded commit", "after a login"),
    outage: draw.chance(0.6)
      ? {
          service: draw.oneOf("printer", "carrier", ...SERVICES),
          from: draw.oneOf(0, draw.int(0, 30)),
          units: draw.oneOf(3, 90, 90, Infinity),
        }
      : undefined,
    stop: draw.chance() ? { by: draw.oneOf("cancel", "cancel", "deadline"), at: draw.int(1, 50) } : undefined,
    crashes: draw.chance(0.3) ? draw.times(1, 2, () => ({ at: draw.int(0, 50), afterCalls: draw.int(0, 6) })) : [],
    retention: draw.oneOf("age", "count", undefined),
    deployAt: draw.int(1, 30),
  };
}

/** Parallel branches cannot each have a `children.run`, which waits for all children of the job. */
function itemOf(draw: Draw, name: string, canRunChildren: boolean): Item {
  return {
    name,
    charge: draw.oneOf("step", "step", "call"),
    pack: { by: draw.oneOf("sleep", "step"), units: draw.int(1, 25) },
    label: draw.chance(0.4)
      ? {
          by: canRunChildren ? draw.oneOf("call", "children.run") : "call",
          attemptsIn: draw.oneOf("definition", "definition", "call"),
        }
      : undefined,
    ship: draw.oneOf("recallable", "final", "shielded", "shielded", "shielded call"),
    isRejected: draw.chance(0.15),
  };
}

/** The program without one of its parts, for each part. */
export function smallerPrograms(program: Program): Program[] {
  const { items, crashes } = program;
  const withItem = (at: number, change: Partial<Item>) => ({ items: items.with(at, { ...items[at]!, ...change }) });
  const changes: Partial<Program>[] = [
    ...(items.length > 1 ? items.map((_, at) => ({ items: items.toSpliced(at, 1) })) : []),
    ...crashes.map((_, at) => ({ crashes: crashes.toSpliced(at, 1) })),
    ...(["van", "outage", "stop", "retention"] as const).flatMap((part) =>
      program[part] ? { [part]: undefined } : [],
    ),
    ...(program.hasReceipt ? [{ hasReceipt: false }] : []),
    ...items.flatMap(({ label }, at) => (label ? withItem(at, { label: undefined }) : [])),
    ...items.flatMap(({ charge }, at) => (charge === "call" ? withItem(at, { charge: "step" }) : [])),
    ...items.flatMap(({ isRejected }, at) => (isRejected ? withItem(at, { isRejected: false }) : [])),
  ];
  return changes.map((change) => ({ ...program, ...change }));
}
