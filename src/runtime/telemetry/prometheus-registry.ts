/**
 * The registry types of the two Prometheus clients, of which an application usually installs only one.
 *
 * The compiler takes a missing package's types for `any`. The directives are doc comments, because only those reach the
 * declaration file.
 */

// biome-ignore-all lint/suspicious/noTsIgnore: whether there is an error depends on the application

/** @ts-ignore It may not be installed. */
type PromClientRegistry = import("prom-client").Registry;

/** @ts-ignore It may not be installed. */
type SuccessorRegistry = import("@prometheus-io/client").Registry;

type IfInstalled<Type, Otherwise> = [unknown] extends [Type] ? Otherwise : Type;

/** The registry of the client that is loaded. */
export type Registry = IfInstalled<PromClientRegistry, SuccessorRegistry>;

/** The registry of any client that is installed. */
// oxlint-disable-next-line typescript/no-duplicate-type-constituents -- they differ if both are installed
export type AnyRegistry = Registry | IfInstalled<SuccessorRegistry, PromClientRegistry>;
