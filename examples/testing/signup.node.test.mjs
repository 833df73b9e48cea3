/**
 * Tests with Node's own runner: `node --test examples/testing/signup.node.test.mjs`.
 */

import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";
import { createTestWorld } from "echomq/testing";
import { createSignup } from "./signup.mjs";

const ada = { email: "ada@example.com" };
let world;
let sent;
let signup;

beforeEach(() => {
  world = createTestWorld();
  sent = [];
  signup = createSignup({ connection: world.connection, send: async (name, to) => void sent.push([name, to]) });
});

afterEach(async () => {
  await signup.close();
  await world.close();
});

test("a sign-up adds a welcome now and tips in six hours", async () => {
  await signup.signUp(ada);
  await world.assertAdded("mail", { name: "welcome", data: { to: ada.email } });
  await world.assertAdded("mail", { name: "tips", delay: "6h" });
});

test("signing up twice sends one welcome mail", async () => {
  await signup.signUp(ada);
  await signup.signUp(ada);
  await world.assertAdded("mail", { name: "welcome" }, { times: 1 });
});

test("the tips are sent after six hours", async () => {
  await signup.signUp(ada);
  await world.advance("6h");
  assert.deepEqual(sent, [
    ["welcome", ada.email],
    ["tips", ada.email],
  ]);
});

test("a sign-up can be retried when its reply is lost", async () => {
  world.faults.dropNextReply({ command: "ADMIT" });
  await assert.rejects(signup.signUp(ada), { code: "disconnected" });
  await signup.signUp(ada);
  await world.drain();
  assert.deepEqual(sent, [["welcome", ada.email]]);
});
