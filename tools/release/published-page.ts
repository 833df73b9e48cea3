/**
 * Adapts the repository's Markdown to the places where it is published: npm, PyPI and the site.
 *
 * A page gives its installation steps twice. Those for a clone follow `<!-- from source -->`. Those for a published
 * release come next, hidden in a comment that begins with `<!-- published`.
 */

import { posix } from "node:path";

const VARIANTS = /^<!-- from source -->\n[\s\S]*?^<!-- published\n([\s\S]*?)^-->\n/gm;

/** Matches code first, because brackets mean something else there. */
const CODE_OR_LINK = /^```[\s\S]*?^```|`[^`\n]*`|(!?)(?<!\\)\[((?:`[^`\n]*`|[^[\]`])*)\]\(([^)\s#]*)(#[^)\s]*)?\)/gm;

/** Returns the web address of a repository without a trailing slash or `.git`. Throws for any other text. */
export function repositoryUrl(text: string): string {
  const url = /^(https:\/\/[\w.-]+\/[\w.-]+\/[\w.-]+?)(?:\.git)?\/?$/.exec(text)?.[1];
  if (url === undefined) throw new Error("--repository must have the form https://HOST/OWNER/NAME");
  return url;
}

/** The fields of package.json that name the repository. npm compares them with a package's provenance. */
export function repositoryFields(url: string): object {
  return { repository: { type: "git", url: `git+${url}.git` }, homepage: `${url}#readme`, bugs: `${url}/issues` };
}

interface Publication {
  readonly path: string;
  readonly repository?: string | undefined;
  readonly version: string;
  readonly isIncluded?: (path: string) => boolean;
}

/**
 * Returns the text of the page at `path` for readers who have only the files that `isIncluded` accepts. Links to other
 * files lead to the release's tag in `repository`. Without a repository they become plain text, and the page keeps
 * its steps for a clone.
 */
export function publishedPage(
  text: string,
  { path, repository, version, isIncluded = () => false }: Publication,
): string {
  const variant = repository === undefined ? text : text.replaceAll(VARIANTS, "$1");
  return variant.replaceAll(CODE_OR_LINK, (whole, bang: string, label: string, link?: string, anchor: string = "") => {
    if (!link || /^[a-z]+:/i.test(link)) return whole;
    const target = posix.join(posix.dirname(path), link);
    if (isIncluded(target)) return whole;
    if (repository === undefined) return label;
    return `${bang}[${label}](${repository}/${bang === "" ? "blob" : "raw"}/v${version}/${target}${anchor})`;
  });
}
