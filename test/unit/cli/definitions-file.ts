/** A module for `--definitions`. */

import { writeModule } from "../../servers/integration/sandbox/sandboxed.ts";

/** Defines the queue `mail`, whose job `send` needs a numeric `count`. `exports` replaces the module's exports. */
export function writeDefinitions(exports = "export { mail };"): string {
  return writeModule(`
    import { defineQueue } from "echomq";
    const issues = [{ message: "expected number", path: ["count"] }];
    const validate = (value) => (typeof value.count === "number" ? { value } : { issues });
    const data = { "~standard": { version: 1, vendor: "test", validate } };
    const mail = defineQueue("mail", { jobs: { send: { data } } });
    ${exports}`);
}
