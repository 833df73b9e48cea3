/**
 * Runs a program under virtual time. No call may lose work without being told to, or refuse when it would lose none.
 */

import type * as Api from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import type { Check } from "../../runner/checker.ts";
import { runnerOf } from "../../runner/runner.ts";
import { type Fate, generateProgram, type Program, SELF_REFUNDED } from "./program.ts";
import { handlerOf, type Ledger } from "./shop.ts";

const OWING: readonly Fate[] = ["waiting", "refund failed", "not awaited"];

const STATES = ["scheduled", "dead", "completed"] as const;

type Order = Program["orders"][number];

interface Scene {
  readonly program: Program;
  readonly queue: Api.Queue;
  readonly ledger: Ledger;
  /** The generated ID of each order. */
  readonly ids: ReadonlyMap<Order, string>;
  advance(ms: number): Promise<unknown>;
  readonly check: Check;
}

export const { checkSeeds, findFaults } = runnerOf({ generate: generateProgram, play });

async function play(program: Program, { api, testing }: Build, check: Check): Promise<void> {
  await using world = testing.createTestWorld();
  const ledger: Ledger = { effects: new Map(program.orders.map(({ id }) => [id, []])), isCarrierDown: true };
  const messages = { place: api.typed(), approve: api.typed(), review: api.typed() };
  const source = (
    program.isDefined ? api.defineQueue("orders", { workflows: { order: { messages } } }) : "orders"
  ) as string;
  world.worker(source, { order: handlerOf(api, ledger) }, { logger: SILENT });
  const queue = world.queue(source, { logger: SILENT, defaultSendOptions: program.sendOptions });
  const ids = new Map<Order, string>();
  for (const order of program.orders) {
    await place(queue, order);
    ids.set(order, (await queue.getJob(order.id))!.id);
    if (order.fate === "delivered") await queue.send(order.id, "approve");
  }
  await world.advance(1000);
  for (const [{ fate }, id] of ids) if (fate === "refunded after a cancellation") await queue.cancel(id);
  await world.advance(program.waitMs);
  const scene = { program, queue, ledger, ids, check, advance: (ms: number) => world.advance(ms) };
  for (const phase of [checkDefaults, checkFilter, checkRetries, checkRemoval]) await phase(scene);
}

function place(queue: Api.Queue, { id, fate, lane }: Order): Promise<Api.SendOutcome> {
  const opts = {
    ...(lane !== undefined && { lane }),
    ...(fate === "refunded after its deadline" && { deadline: "10m" }),
  };
  const add = { name: "order", data: { id, fate }, opts };
  return queue.send(id, "place", undefined, { add, key: "webhook" });
}

/** Returns the code of the error, if the call rejects. */
function codeOf(call: Promise<unknown>): Promise<string | undefined> {
  return call.then(
    () => undefined,
    (error: Api.EchoMQError) => error.code,
  );
}

function statesOf({ queue, ids }: Scene): Promise<string[]> {
  return Promise.all([...ids.values()].map((id) => queue.getState(id)));
}

async function checkDefaults({ queue, ids, check }: Scene): Promise<void> {
  for (const [order, id] of ids) {
    check("a key is remembered for three days", (await place(queue, order)) === "duplicate");
    const state = await queue.getState(id);
    if (order.fate === "delivered") check("a completed workflow stays", state === "completed");
    if (order.fate === "not awaited") check("a dropped step blocks its job", state === "scheduled");
    if (order.fate === "paid while dead")
      check("a dead job keeps a message", (await queue.send(id, "approve")) === "kept");
  }
}

async function checkFilter(scene: Scene): Promise<void> {
  const [call, member] = scene.program.missing;
  const before = await statesOf(scene);
  const state = call === "promoteJobs" || call === "cancelJobs" ? "scheduled" : "dead";
  const code = await codeOf(scene.queue[call]({ state, [member]: undefined }));
  const isUnchanged = String(await statesOf(scene)) === String(before);
  scene.check("a filter with a missing value is refused", code === "invalid_option" && isUnchanged);
  const isRefused = (await codeOf(scene.queue.searchJobs({ [member]: undefined }))) === "invalid_option";
  scene.check("a search is refused only for a missing lane", isRefused === (member === "lane"));
}

async function checkRetries({ program, queue, ledger, ids, advance, check }: Scene): Promise<void> {
  const { retry, messages } = program;
  ledger.isCarrierDown = false;
  if (retry === "retry all") await queue.retryJobs({});
  if (retry === "retryJobs") await queue.retryJobs({ name: "order" });
  for (const [{ fate }, id] of ids) {
    if (fate === "delivered") await codeOf(queue.retry(id, { state: "completed", fromStep: "approve", messages }));
    else if (retry === "retry" || retry === "retryFlow") {
      if (SELF_REFUNDED.includes(fate) || fate === "paid while dead") await codeOf(queue[retry](id));
    }
    if (SELF_REFUNDED.includes(fate)) await queue.send(id, "approve");
  }
  await advance(60_000);
  for (const [{ id: name, fate }, id] of ids) {
    const effects = ledger.effects.get(name)!.join();
    if (SELF_REFUNDED.includes(fate)) check("a refunded order does not ship", effects === "charge,refund");
    if (fate === "paid while dead") check("a retry reads a kept message", effects === "charge,ship,book");
    if (fate !== "delivered") continue;
    const waitsAgain = (await queue.getState(id)) === "scheduled";
    check("an approval is dropped only on request", waitsAgain === (messages === "discard"));
    check("a redelivered approval counts", (effects === "charge,ship,ship") === (messages === "redeliver"));
  }
}

async function checkRemoval(scene: Scene): Promise<void> {
  const { program, ids, check } = scene;
  const before = await statesOf(scene);
  await remove(scene);
  const after = await statesOf(scene);
  const isOwing = ({ fate }: Order) => OWING.includes(fate) || (fate === "delivered" && program.messages === "discard");
  const isKept = (order: Order) => isOwing(order) && !program.isForced;
  for (const [at, order] of [...ids.keys()].entries()) {
    const isSpared =
      (program.removal === "drain" && before[at] !== "scheduled") ||
      (program.removal === "obliterate" && program.orders.some(isKept));
    if (isKept(order)) check("a job that owes an undo stays", after[at] === before[at]);
    else check("other jobs are removed", after[at] === (isSpared ? before[at] : "absent"));
  }
}

async function remove({ program: { removal, isForced }, queue, ids }: Scene): Promise<void> {
  const force = isForced ? { force: true } : {};
  const options = { suspended: true, ...force };
  if (removal === "drain") await queue.drain({ scheduled: true, lanes: true, ...options });
  else if (removal === "obliterate") await codeOf(queue.pause().then(() => queue.obliterate(force)));
  else if (removal === "removeJobs") for (const state of STATES) await queue.removeJobs({ state }, options);
  else if (removal === "clean") for (const state of STATES) await queue.clean({ state, ...options });
  else
    for (const id of ids.values()) await codeOf(queue.remove(id, { removeChildren: removal !== "remove", ...force }));
}
