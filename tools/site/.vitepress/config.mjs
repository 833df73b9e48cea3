/** Renders the staged pages as GitHub does, so that one Markdown source serves both. */

import { slug } from "github-slugger";
import { contentsOf } from "../contents.mjs";

function sidebarItem({ text, path, items }) {
  return {
    text,
    link: path && `/${path.replace("README.md", "")}`,
    ...(items && { collapsed: true, items: items.map(sidebarItem) }),
  };
}

function configureMarkdown(md) {
  const { rules } = md.renderer;
  const { fence, code_inline: inlineCode } = rules;
  rules.fence = (tokens, at, ...rest) =>
    tokens[at].info === "mermaid"
      ? `<MermaidDiagram source="${md.utils.escapeHtml(tokens[at].content)}" />`
      : fence(tokens, at, ...rest);
  // Vue would take a placeholder such as <folder> for an element.
  rules.html_inline = (tokens, at) => {
    const { content } = tokens[at];
    return content.startsWith("&") || /^<\/?(?:a|br)\b/.test(content) ? content : md.utils.escapeHtml(content);
  };
  // Vue would evaluate double braces.
  rules.code_inline = (...args) => inlineCode(...args).replace("<code", "<code v-pre");
}

export default {
  title: "EchoMQ",
  description: "The EchoMQ manual",
  srcDir: "staged",
  srcExclude: ["public/**"],
  outDir: "dist",
  metaChunk: true,
  head: [["link", { rel: "icon", href: "data:," }]],
  markdown: { anchor: { slugify: slug }, attrs: { disable: true }, config: configureMarkdown },
  // The search index is one large file, which loads on the first search.
  vite: { build: { chunkSizeWarningLimit: 4096 } },
  themeConfig: {
    nav: [
      { text: "Tutorial", link: "/docs/start/getting-started" },
      { text: "Manual", link: "/docs/" },
      { text: "API", link: "/docs/reference/api/" },
    ],
    sidebar: contentsOf().map(sidebarItem),
    outline: [2, 3],
    search: {
      provider: "local",
      options: {
        miniSearch: {
          searchOptions: { boostDocument: (id) => (/\/(?:start|guide|operate|recipes)\//.test(id) ? 3 : 1) },
        },
      },
    },
  },
};
