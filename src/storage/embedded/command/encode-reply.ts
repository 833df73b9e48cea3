/**
 * Encodes replies as RESP2 or RESP3.
 *
 * @see ReplyForm for how values map to RESP types.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { CommandReply } from "./command.ts";
import type { ListForm, ReplyForm } from "./reply-form.ts";

export type Resp = 2 | 3;

export function encodeReply(reply: CommandReply, form: ReplyForm, resp: Resp): Bytes {
  if (reply === false) return nullFrame(form, resp);
  if (Array.isArray(reply)) return listFrame(reply, form as ListForm, resp);
  if (form === "integer") return `:${reply}\r\n`;
  if (form === "status") return `+${reply}\r\n`;
  if (form === "double" && resp === 3) return `,${reply}\r\n`;
  const text = String(reply);
  return `$${text.length}\r\n${text}\r\n`;
}

/** Encodes an error. As in Valkey, line breaks become spaces so they cannot end the frame. */
export function encodeError(text: Bytes): Bytes {
  return `-${text.replace(/^[\r\n]+|[\r\n]+$/g, "").replace(/[\r\n]/g, " ")}\r\n`;
}

function nullFrame(form: ReplyForm, resp: Resp): Bytes {
  if (resp === 3) return "_\r\n";
  const isBulk = typeof form === "string" || (form.list === "tuple" && form.isBulkNull === true);
  return isBulk ? "$-1\r\n" : "*-1\r\n";
}

function listFrame(items: readonly CommandReply[], form: ListForm, resp: Resp): Bytes {
  const isTyped = resp === 3;
  let frames = "";
  switch (form.list) {
    case "array":
    case "set":
      for (const item of items) frames += encodeReply(item, form.of, resp);
      return head(isTyped && form.list === "set" ? "~" : "*", items.length) + frames;
    case "tuple":
      for (let at = 0; at < items.length; at++)
        frames += encodeReply(items[at] as CommandReply, form.of[at] ?? "bulk", resp);
      return head("*", items.length) + frames;
    case "map":
      frames = turns(items, { first: form.key, second: form.value, resp, isNested: false });
      return isTyped ? head("%", items.length / 2) + frames : head("*", items.length) + frames;
    case "record":
      for (let at = 0; at < items.length; at += 2) {
        frames += encodeReply(items[at] as CommandReply, "bulk", resp);
        frames += encodeReply(items[at + 1] as CommandReply, form.of[items[at] as string] ?? "bulk", resp);
      }
      return isTyped ? head("%", items.length / 2) + frames : head("*", items.length) + frames;
    case "entries":
      for (const pair of items as [CommandReply, CommandReply][]) {
        if (!isTyped) frames += head("*", 2);
        frames += encodeReply(pair[0], form.key, resp) + encodeReply(pair[1], form.value, resp);
      }
      return head(isTyped ? "%" : "*", items.length) + frames;
    case "pairs":
      frames = turns(items, { first: form.first, second: form.second, resp, isNested: isTyped });
      return head("*", isTyped ? items.length / 2 : items.length) + frames;
  }
}

interface Turns {
  readonly first: ReplyForm;
  readonly second: ReplyForm;
  readonly resp: Resp;
  readonly isNested: boolean;
}

function turns(items: readonly CommandReply[], { first, second, resp, isNested }: Turns): Bytes {
  let frames = "";
  for (let at = 0; at < items.length; at += 2) {
    if (isNested) frames += head("*", 2);
    frames +=
      encodeReply(items[at] as CommandReply, first, resp) + encodeReply(items[at + 1] as CommandReply, second, resp);
  }
  return frames;
}

function head(sign: string, count: number): Bytes {
  return `${sign}${count}\r\n`;
}
