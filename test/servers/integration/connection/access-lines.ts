/** Reads the users of docs/operate/access.md, so that the page and the test can never differ. */

import { readText } from "../../../project/tidy/repository.ts";

const FILES = ["producer", "worker", "reader", "operator"].map((role) => `acl/${role}.txt`);
const PAGE = "docs/operate/access.md";

/** The password in place of the one that the page leaves open. */
export const PASSWORD = "open-sesame";

/** The commands of the page in its order, each as its parts, for the queue given in place of `mail`. */
export function accessCommands(queue: string, sources = [...FILES, PAGE]): string[][] {
  return sources.flatMap((path) => commandsIn(readText(path), queue));
}

/** The basic rules for a queue, and only those of the page that are directly under these headings. */
export function rulesWith(headings: readonly string[], queue = "mail"): string[][] {
  const basic = accessCommands(queue, FILES);
  const producer = basic.filter((rule) => rule[2] === "producer");
  const sections = readText(PAGE).split(/^#+ /m);
  const added = headings.flatMap((heading) => {
    const section = sections.find((text) => text.startsWith(`${heading}\n`));
    if (section === undefined) throw new Error(`${PAGE} has no section "${heading}"`);
    return commandsIn(section, queue);
  });
  const producers = [...producer, ...added.filter((rule) => rule[2] === "producer")];
  return [...basic, ...["sender", "watcher"].flatMap((user) => producers.map((rule) => rule.with(2, user))), ...added];
}

/** The permissions that the page's text gives right after these words. */
export function grantsAfter(words: string): string[] {
  const grants = readText(PAGE).replaceAll("\n", " ").split(`${words} \``)[1]?.split("`")[0];
  if (grants === undefined) throw new Error(`${PAGE} has no permissions after "${words}"`);
  return grants.split(" ");
}

export function accessHeadings(): string[] {
  return readText(PAGE).match(/(?<=^##+ ).*/gm) ?? [];
}

function commandsIn(text: string, queue: string): string[][] {
  return text
    .split("\n")
    .filter((line) => line.startsWith("ACL SETUSER "))
    .map((line) => line.replaceAll("{mail}", `{${queue}}`).replaceAll("PASSWORD", PASSWORD))
    .map((line) => [...line.matchAll(/"([^"]*)"|(\S+)/g)].map((match) => match[1] ?? match[2] ?? ""));
}
