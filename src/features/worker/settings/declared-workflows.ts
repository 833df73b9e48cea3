/** The worker option `workflows`: which job names are workflows, which messages each knows, and whether it blocks. */

import { assertKnownOptions, invalidOption } from "../../../core/support/option-check.ts";
import { NAME_DEFAULT } from "../../../protocol/shared-values.ts";
import { KnownNames } from "../../job/job-rules.ts";
import { checkedSchemas, type StandardSchema } from "../../payload/schema.ts";

type IfExhausted = "block" | "dead" | undefined;

/** What this release knows of one workflow. */
interface DeclaredWorkflow {
  /** Names and patterns. */
  readonly messageNames: readonly string[];
  readonly ifExhausted: IfExhausted;
  readonly schemaOf: (message: string) => StandardSchema | undefined;
}

/** Looks up a claimed job's name. Returns `undefined` for a plain job. */
export type DeclaredWorkflows = (name: string) => DeclaredWorkflow | undefined;

/** Validates the option. Throws `invalid_option`, `unknown_option` and `invalid_name`. */
export function checkedWorkflows(
  option: Readonly<Record<string, { readonly messages?: object; readonly ifExhausted?: IfExhausted }>> | undefined,
): DeclaredWorkflows | undefined {
  if (option === undefined) return undefined;
  const example = "{ order: { messages: { paid: schema } } }";
  assertKnownOptions(option, { owner: "workflows", known: Object.keys(option ?? {}), example });
  const byName = new Map<string, DeclaredWorkflow>();
  for (const [name, workflow = {}] of Object.entries(option)) {
    assertKnownOptions(workflow, { owner: `workflows.${name}`, known: ["messages", "ifExhausted"], example });
    const { ifExhausted } = workflow;
    assertIfExhausted(ifExhausted, `workflows.${name}`);
    const schemas = checkedSchemas(workflow.messages, `workflows.${name}.messages`);
    const messageNames = Object.keys(schemas ?? {});
    const known = new KnownNames("message", messageNames);
    byName.set(name, {
      messageNames,
      ifExhausted,
      schemaOf: (message) => schemas?.[known.entryFor(message) ?? message],
    });
  }
  return (name) => byName.get(name || NAME_DEFAULT);
}

/** @throws EchoMQError `invalid_option` unless `value` is a setting of `ifExhausted`, or none. */
export function assertIfExhausted(value: unknown, owner: string): void {
  if (value !== undefined && value !== "block" && value !== "dead")
    throw invalidOption(`${owner}.ifExhausted`, '"block" or "dead"', value);
}
