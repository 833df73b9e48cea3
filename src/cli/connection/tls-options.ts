/** The `--tls-*` options of commands that connect to a server. */

import type { Command } from "commander";
import { normalizeConnection } from "../../runtime/connection/connection-forms.ts";
import type { ConnectionOptions } from "../../runtime/connection/connection-input.ts";
import { CliError } from "../cli-error.ts";
import { readPemFile } from "../input/pem-file.ts";

/** The parsed options. Each of them enables TLS. */
export interface TlsFlags {
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly tlsServername?: string;
  readonly tlsInsecure?: boolean;
}

/** The start of each option's name. `echomq migrate` has a second set for its source. */
export type TlsPrefix = "--tls" | "--from-tls";

/** Adds the options to a command. */
export function withTlsFlags(command: Command, prefix: TlsPrefix = "--tls"): Command {
  const scope = prefix === "--tls" ? "" : "for --from: ";
  return command
    .option(`${prefix}-ca <file>`, `${scope}trust this certificate authority (PEM)`)
    .option(`${prefix}-cert <file>`, `${scope}client certificate (PEM)`)
    .option(`${prefix}-key <file>`, `${scope}client private key (PEM)`)
    .option(`${prefix}-servername <name>`, `${scope}host name to expect in the server's certificate`)
    .option(`${prefix}-insecure`, `${scope}use TLS without verifying the server's certificate`);
}

/** Combines `--url` with the TLS options. Returns a string only for `memory:` and `file:`. */
export function connectionOf(
  url: string,
  flags: TlsFlags = {},
  prefix: TlsPrefix = "--tls",
): string | ConnectionOptions {
  const connection: string | ConnectionOptions = normalizeConnection(url);
  if ((flags.tlsCert === undefined) !== (flags.tlsKey === undefined)) {
    throw new CliError("usage", `${prefix}-cert and ${prefix}-key must be used together`);
  }
  const pem = (name: string, path: string | undefined) =>
    path === undefined
      ? undefined
      : readPemFile(`${prefix}-${name}`, path, name === "key" ? "PRIVATE KEY" : "CERTIFICATE");
  const given = Object.entries({
    ca: pem("ca", flags.tlsCa),
    cert: pem("cert", flags.tlsCert),
    key: pem("key", flags.tlsKey),
    servername: flags.tlsServername,
    rejectUnauthorized: flags.tlsInsecure === true ? false : undefined,
  }).filter(([, value]) => value !== undefined);
  if (given.length === 0) return connection;
  if (typeof connection === "string") throw new CliError("usage", "the --tls options need a server URL");
  const ofUrl = typeof connection.tls === "object" ? connection.tls : {};
  return { ...connection, tls: { ...ofUrl, ...Object.fromEntries(given) } };
}
