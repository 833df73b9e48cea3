/**
 * Formats and parses `host:port` addresses, as used in cluster redirects.
 *
 * Redirects omit the brackets around IPv6 hosts, so the port follows the last colon.
 */

/** A server's host and port. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Maps the `host:port` that a cluster node announces to an address that this client can reach. */
export type NatMap = Readonly<Record<string, Address>> | ((announced: string) => Address | null | undefined);

/** Applies a {@link NatMap}. An address without an entry stays unchanged. */
export function reachableAddress(announced: string, natMap: NatMap | undefined): string {
  const mapped = typeof natMap === "function" ? natMap(announced) : natMap?.[announced];
  return mapped ? addressText(mapped) : announced;
}

/** Formats an address for messages and map keys. */
export function addressText({ host, port }: Address): string {
  return `${host}:${port}`;
}

/**
 * Parses `host:port`, or returns `undefined` if it is malformed. A node that does not know its own host leaves it
 * empty, in which case `requestedHost` is used.
 */
export function parseAddress(text: string, requestedHost: string): Address | undefined {
  const colon = text.lastIndexOf(":");
  const port = Number(text.slice(colon + 1));
  if (colon < 0 || !Number.isInteger(port) || port < 1 || port > 65_535) return undefined;
  return { host: text.slice(0, colon) || requestedHost, port };
}
