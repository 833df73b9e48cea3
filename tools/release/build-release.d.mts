/** The types of `build-release.mjs`. */

export const COMMITS: Readonly<
  Record<
    | "0.1.0"
    | "0.2.0"
    | "0.3.0"
    | "0.4.0"
    | "0.5.0"
    | "0.6.0"
    | "0.7.0"
    | "0.8.0"
    | "0.9.0"
    | "0.10.0"
    | "0.11.0"
    | "0.12.0"
    | "0.13.0",
    string
  >
>;

export function buildRelease(release: keyof typeof COMMITS): Promise<string>;
