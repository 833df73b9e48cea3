/**
 * The TLS options for a server that a cluster or a sentinel has announced.
 *
 * Nodes are often announced by IP address, while they share one certificate for the host that the user has configured.
 * Accepting that name trusts nobody new, because its holder already says where the nodes are.
 */

import { checkServerIdentity, type PeerCertificate } from "node:tls";
import type { Address } from "./cluster/address.ts";
import { type Connection, tlsFor } from "./connection.ts";

/** Accepts a certificate for the node's own host or for a configured one, unless the user has chosen the check. */
export function nodeTls(connection: Connection, { host }: Address): Pick<Connection, "tls"> | undefined {
  const { tls, cluster, sentinel } = connection;
  if (tls === undefined) return undefined;
  if ("servername" in tls || "checkServerIdentity" in tls) return { tls: tlsFor(host, tls) };
  const configured = cluster ?? sentinel?.sentinels ?? [];
  const check = (name: string, certificate: PeerCertificate): Error | undefined =>
    configured.some((each) => checkServerIdentity(each.host, certificate) === undefined)
      ? undefined
      : checkServerIdentity(name, certificate);
  return { tls: { ...tlsFor(host, tls), checkServerIdentity: check } };
}
