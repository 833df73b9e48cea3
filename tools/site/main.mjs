/**
 * Builds the documentation site into `tools/site/dist/`: `npm run docs:build`. `npm run docs` also serves it on
 * loopback.
 *
 * `--repository <url>` links to source files and shows the installation steps of a published release. `--base </path/>`
 * is for a site below the root of its host.
 */

import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { preview } from "vite";
import { build } from "vitepress";
import { repositoryUrl } from "../release/published-page.ts";
import { stagePages } from "./pages.mjs";

const site = fileURLToPath(new URL(".", import.meta.url));
const options = { repository: { type: "string" }, base: { type: "string", default: "/" }, serve: { type: "boolean" } };
const { repository, base, serve } = parseArgs({ options }).values;

stagePages({ base, repository: repository === undefined ? undefined : repositoryUrl(repository) });
await build(site, { base });
if (serve) (await preview({ root: site, base, appType: "mpa", preview: { host: "127.0.0.1" } })).printUrls();
