/** A minimal RESP client, for reading server statistics and for measuring without a client library. */

import { once } from "node:events";
import { connect, type Socket } from "node:net";

export type Reply = string | number | null | Error | readonly Reply[];

interface Counter {
  calls: number;
  us: number;
}

/** A caller of `send` that still lacks some of its replies. */
interface Wait {
  readonly count: number;
  readonly replies: Reply[];
  readonly resolve: (replies: Reply[]) => void;
  readonly reject: (error: Error) => void;
}

/** Sends one command on a new connection and returns its scalar reply as text. */
export async function ask(url: string, ...words: string[]): Promise<string> {
  const socket = await dial(url);
  let text = "";
  socket.setEncoding("latin1");
  socket.write(encode(words));
  for await (const chunk of socket) {
    text += chunk;
    if (endOf(text, 0) > 0) break;
  }
  socket.destroy();
  if (text.startsWith("-")) throw new Error(`${words[0]}: ${text.slice(1).trim()}`);
  return text.startsWith("$") ? text.slice(text.indexOf("\r\n") + 2, -2) : text.slice(1, -2);
}

/** The fields of a section of `INFO`. */
export async function infoOf(url: string, section: string): Promise<Record<string, string>> {
  const lines = (await ask(url, "INFO", section)).split("\r\n");
  return Object.fromEntries(
    lines.filter((line) => line.includes(":")).map((line) => line.split(/:(.*)/s, 2) as [string, string]),
  );
}

/** Parses the fields of `INFO commandstats` into calls and µs per command. */
export function countersOf(fields: Record<string, string>): Record<string, Counter> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, text]) => {
      const [, calls, us] = /calls=(\d+),usec=(\d+)/.exec(text) ?? [];
      return [name.replace("cmdstat_", ""), { calls: Number(calls), us: Number(us) }];
    }),
  );
}

/** Returns the total calls and µs of the named commands. */
export async function countedOf(url: string, names: readonly string[]): Promise<Counter> {
  const counters = countersOf(await infoOf(url, "commandstats"));
  const sum = { calls: 0, us: 0 };
  for (const name of names) {
    sum.calls += counters[name]?.calls ?? 0;
    sum.us += counters[name]?.us ?? 0;
  }
  return sum;
}

/** A pipelining connection that returns parsed replies. */
export class Exchange {
  #socket: Socket;
  #waits: Wait[] = [];
  #text = "";

  static async open(url: string): Promise<Exchange> {
    return new Exchange(await dial(url));
  }

  constructor(socket: Socket) {
    this.#socket = socket;
    // One character for each byte, so that the lengths of replies hold.
    socket.setEncoding("latin1");
    socket.on("data", (text: string) => {
      this.#text += text;
      this.#take();
    });
  }

  /** Sends `count` encoded commands. Rejects if any of them fails. */
  send(text: string, count: number): Promise<Reply[]> {
    return new Promise((resolve, reject) => {
      this.#waits.push({ count, replies: [], resolve, reject });
      this.#socket.write(text);
    });
  }

  /** Sends one command and resolves to its reply. */
  async ask(...words: string[]): Promise<Reply | undefined> {
    return (await this.send(encode(words), 1))[0];
  }

  close(): void {
    this.#socket.destroy();
  }

  #take(): void {
    const cursor = { text: this.#text, at: 0 };
    let start = 0;
    for (let wait = this.#waits[0]; wait !== undefined; wait = this.#waits[0]) {
      const reply = readReply(cursor);
      if (reply === undefined) break;
      start = cursor.at;
      wait.replies.push(reply);
      if (wait.replies.length < wait.count) continue;
      this.#waits.shift();
      const rejection = wait.replies.find((one) => one instanceof Error);
      if (rejection === undefined) wait.resolve(wait.replies);
      else wait.reject(rejection);
    }
    this.#text = this.#text.slice(start);
  }
}

/** Parses one reply and advances the cursor. Returns `undefined` if the reply is incomplete. */
export function readReply(cursor: { readonly text: string; at: number }): Reply | undefined {
  const { text, at } = cursor;
  const line = text.indexOf("\r\n", at);
  if (line < 0) return undefined;
  const kind = text[at];
  const head = text.slice(at + 1, line);
  cursor.at = line + 2;
  if (kind === "+") return head;
  if (kind === "-") return new Error(head);
  const size = Number(head);
  if (kind === ":") return size;
  if (size < 0) return null;
  if (kind === "$") {
    cursor.at += size + 2;
    return cursor.at > text.length ? undefined : text.slice(line + 2, line + 2 + size);
  }
  const items: Reply[] = [];
  for (let left = size; left > 0; left -= 1) {
    const item = readReply(cursor);
    if (item === undefined) return undefined;
    items.push(item);
  }
  return items;
}

export function encode(words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join("")}`;
}

/** Returns the end of the reply at `start`, or -1 if it is incomplete. */
export function endOf(text: string, start: number): number {
  const line = text.indexOf("\r\n", start);
  if (line < 0) return -1;
  const kind = text[start];
  const size = Number(text.slice(start + 1, line));
  let end = line + 2;
  if (kind === "$") end += size < 0 ? 0 : size + 2;
  if (kind === "*") for (let at = 0; at < size && end > 0; at += 1) end = endOf(text, end);
  return end > text.length ? -1 : end;
}

export async function dial(url: string): Promise<Socket> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  await once(socket, "connect");
  socket.setNoDelay(true);
  return socket;
}
