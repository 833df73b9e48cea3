import { expect, it } from "vitest";
import { publishedPage, repositoryUrl } from "../../../tools/release/published-page.ts";
import { readText } from "../tidy/repository.ts";

const repository = "https://example.test/owner/name";
const version = "1.2.3";

it("links to files that the reader lacks lead to the release's tag", () => {
  const options = { path: "pages/a.md", repository, version, isIncluded: (path: string) => path === "pages/b.md" };
  const kept = "[b](b.md) [top](#top) [web](https://example.test) `calls[0](x)`\n```ts\ncalls[0](x)\n```\n";
  expect(publishedPage(`${kept}[\`c\`\nd](../c.md#e) ![f](f.png)`, options)).toBe(
    `${kept}[\`c\`\nd](${repository}/blob/v1.2.3/c.md#e) ![f](${repository}/raw/v1.2.3/pages/f.png)`,
  );
});

it("such links become text if no repository is given", () => {
  expect(publishedPage("See [this](b.md).", { path: "a.md", version })).toBe("See this.");
});

it.each([
  ["README.md", "npm install echomq\n"],
  ["docs/start/getting-started.md", "npm install echomq\n"],
  ["docs/operate/native-module.md", "npm install echomq-trafikey-"],
  ["clients/python/README.md", "pip install echomq\n"],
])("the published %s installs from a registry and has no relative link", (path, command) => {
  const shown = publishedPage(readText(path), { path, repository, version }).replaceAll(/<!--[\s\S]*?-->/g, "");
  expect(shown).toContain(command);
  expect(shown).not.toMatch(/on npm yet|is published|\]\((?!https?:|#)/);
});

it.each(["", "/", ".git"])("a repository's address may end in %j", (end) => {
  expect(repositoryUrl(repository + end)).toBe(repository);
});

it.each(["", "owner/name", "https://user:secret@example.test/owner/name", `${repository}/tree/main`])(
  "%j is rejected as a repository's address",
  (text) => expect(() => repositoryUrl(text)).toThrow("https://HOST/OWNER/NAME"),
);
