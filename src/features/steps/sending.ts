/** The entry file for sending messages and questions to workflows from outside. */

export type { SendOutcome, SentMessage } from "./journal/step-commands.ts";
export { type Ask, noReply } from "./messages/ask-errors.ts";
export type { AskArguments, AskName, AskOptions, ReplyTo } from "./messages/ask-types.ts";
export { Asks } from "./messages/asks.ts";
export { type RetriedQueue, warnOfHeld } from "./messages/held-retries.ts";
export { MessageOrder } from "./messages/message-order.ts";
export type { JobToAdd } from "./messages/send-and-add.ts";
export {
  type MessageFor,
  type MessageRules,
  MessageSender,
  type MessageTarget,
  type MessageWith,
  type SendArguments,
  type SendOptions,
  type TypedJobToAdd,
} from "./messages/send-message.ts";
