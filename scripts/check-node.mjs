/**
 * Stops the build on a Node.js that its bundlers do not support. npm leaves out their native packages there, so they
 * would fail with an error about a missing binding.
 */

const [major, minor] = process.versions.node.split(".").map(Number);

if (!(major > 22 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19))) {
  console.error(
    `Building EchoMQ from source needs Node.js 20.19 or a later 20.x, or 22.12 or later, but this is ${process.version}. ` +
      "Switch to such a version, and run npm ci again.",
  );
  process.exitCode = 1;
}
