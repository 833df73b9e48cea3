/** The definition that the server and the worker share. */

import { defineQueue, typed } from "echomq";

export const chats = defineQueue("assistant", {
  workflows: { ask: { messages: { approve: typed(), reject: typed() } } },
});
