/** Run it with `node --test examples/reminders/reminders.test.ts`. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { createTestWorld } from "echomq/testing";
import { type Appointment, createHandlers, Reminders, reminders } from "./reminders.ts";

const now = Temporal.Instant.from("2027-03-26T12:00Z");

/** Stands for a database cursor. Berlin's clocks go forward in the night before Ada's appointment. */
async function* appointments(): AsyncGenerator<Appointment> {
  yield { id: "ada-1", patient: "Ada", startsAt: Temporal.ZonedDateTime.from("2027-03-28T09:30[Europe/Berlin]") };
  yield { id: "ken-1", patient: "Ken", startsAt: Temporal.ZonedDateTime.from("2027-03-30T14:00[Asia/Tokyo]") };
}

await test("a reminder goes out the evening before, in the patient's zone", async (t) => {
  await using world = createTestWorld({ now });
  await using service = new Reminders(world.connection);
  const send = t.mock.fn(async (_text: string) => {});
  world.worker(reminders, createHandlers(send));
  await service.schedule(appointments());

  await world.advance(now.until("2027-03-27T17:59+01:00"));
  assert.deepEqual(await Array.fromAsync(service.upcoming()), ["ada-1", "ken-1"]);
  await world.advance(Temporal.Duration.from({ minutes: 1 }));
  assert.deepEqual(await Array.fromAsync(service.upcoming()), ["ken-1"]);
  assert.equal(send.mock.calls[0]?.arguments[0], "Ada, we expect you tomorrow at 09:30");
});

await test("an aborted import schedules nothing", async () => {
  await using world = createTestWorld({ now });
  await using service = new Reminders(world.connection);
  const controller = new AbortController();
  const importing = service.schedule(appointments(), controller.signal);
  controller.abort();

  await assert.rejects(importing, { name: "AbortError" });
  await world.assertNotAdded(reminders, { name: "remind" });
});

await test("a caller who stops waiting does not stop the reminder", async () => {
  await using world = createTestWorld({ now });
  await using service = new Reminders(world.connection);
  world.worker(
    reminders,
    createHandlers(async () => {}),
  );
  await service.schedule(appointments());
  await world.advance(now.until("2027-03-29T17:59+09:00"));
  const stillWaiting = service.textOf("ken-1");
  const controller = new AbortController();
  const impatient = service.textOf("ken-1", controller.signal);
  await world.advance(Temporal.Duration.from({ seconds: 10 }));
  controller.abort();

  await assert.rejects(impatient, { name: "AbortError" });
  await world.advance(Temporal.Duration.from({ minutes: 1 }));
  assert.equal(await stillWaiting, "Ken, we expect you tomorrow at 14:00");
});
