/** Types of published-page.mjs, for its tests. */

export function repositoryUrl(text: string): string;

export function publishedPage(
  text: string,
  options: { path: string; repository?: string; version: string; isIncluded?: (path: string) => boolean },
): string;
