/** Types of `versions.mjs`. */

export function checkVersions(read: (path: string) => string): {
  version: string;
  isDated: boolean;
  problems: string[];
};
