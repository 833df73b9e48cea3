/** Reads the users of docs/operate/access.md, so that the page and the test can never differ. */

import { readText } from "../../tidy/repository.ts";

const SOURCES = [
  ...["producer", "worker", "reader", "operator"].map((role) => `acl/${role}.txt`),
  "docs/operate/access.md",
];

/** The password in place of the one that the page leaves open. */
export const PASSWORD = "open-sesame";

/** The commands of the page in its order, each as its parts, for the queue given in place of `mail`. */
export function accessCommands(queue: string, sources = SOURCES): string[][] {
  const lines = sources.flatMap((path) => readText(path).split("\n"));
  return lines
    .filter((line) => line.startsWith("ACL SETUSER "))
    .map((line) => line.replaceAll("{mail}", `{${queue}}`).replaceAll("PASSWORD", PASSWORD))
    .map((line) => [...line.matchAll(/"([^"]*)"|(\S+)/g)].map((match) => match[1] ?? match[2] ?? ""));
}
