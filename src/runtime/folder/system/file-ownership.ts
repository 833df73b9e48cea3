/** Keeps a `file:` store readable by its service after another user has opened it. */

import { fchmodSync, fchownSync, lstatSync, readdirSync, type Stats, statSync } from "node:fs";
import { join } from "node:path";

/** Setgid and group-writable, as Kubernetes sets up a volume for `fsGroup`. */
const GROUP_SHARED = 0o2020;
const STICKY = 0o1000;

/** Gives a file that root just created to the store's owner, and opens it to the group of a shared folder. */
export function inheritOwnership(fd: number, folder: string): void {
  try {
    const stats = statSync(folder);
    if ((stats.mode & GROUP_SHARED) === GROUP_SHARED) fchmodSync(fd, 0o660);
    const owner = process.geteuid?.() === 0 ? storeOwner(folder, stats) : undefined;
    if (owner !== undefined) fchownSync(fd, owner.uid, owner.gid);
  } catch {
    // Some file systems have no owners or forbid changing them. The file still works for this user.
  }
}

/** The folder's owner. In a root-owned volume, the owner of the files, unless anyone may have put them there. */
function storeOwner(folder: string, stats: Stats): Stats | undefined {
  if (stats.uid !== 0) return stats;
  if ((stats.mode & STICKY) !== 0) return undefined;
  return readdirSync(folder)
    .map((name) => lstatSync(join(folder, name), { throwIfNoEntry: false }))
    .find((file) => file?.isFile() === true && file.uid !== 0);
}
