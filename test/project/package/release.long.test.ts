import { execFile, execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { tempFolder } from "../../servers/upgrade/resources.ts";
import { whyNoNative } from "../../support/server/native-module.ts";
import { root } from "../tidy/repository.ts";

const REPOSITORY = "https://example.test/owner/name";

it("npm run release builds four packages and runs a job with each", async ({ skip }) => {
  skip(whyNoNative() !== undefined, whyNoNative());
  const out = tempFolder();
  const args = ["tools/release/main.mjs", "--as-built", "--out", out, "--repository", REPOSITORY];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: root });
  const tried = [...stdout.matchAll(/ran a job with (.+)/g)].map(([, name]) => name!);
  expect(tried).toHaveLength(4);
  expect(tried.toSorted()).toEqual(readdirSync(out).toSorted());

  const packed = (name: string, path: string) => String(execFileSync("tar", ["-xzOf", name, path], { cwd: out }));
  const [tarball = "", native = "", , sdist = ""] = tried;
  for (const name of [tarball, native]) {
    expect(JSON.parse(packed(name, "package/package.json"))).toHaveProperty("repository.url", `git+${REPOSITORY}.git`);
  }
  for (const page of [packed(tarball, "package/README.md"), packed(sdist, sdist.replace(".tar.gz", "/PKG-INFO"))]) {
    expect(page).toContain(`](${REPOSITORY}/blob/v`);
    expect(page).not.toMatch(/from source|\]\((?!https?:|#)/);
  }
});

it("npm run release refuses a tag of another version, and one without a repository", async () => {
  const release = promisify(execFile)(process.execPath, ["tools/release/main.mjs", "--tag", "v0.0.1"], { cwd: root });
  await expect(release).rejects.toThrow(/Pass --repository.*The tag must be v/s);
});
