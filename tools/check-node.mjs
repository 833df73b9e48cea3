/** Stops the build on an earlier Node.js, where it would fail later with an error that does not name the cause. */

if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error(
    `EchoMQ needs Node.js 26 or later, but this is ${process.version}. Switch to such a version, and run npm ci again.`,
  );
  process.exitCode = 1;
}
