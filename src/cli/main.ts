#!/usr/bin/env node
/**
 * The `echomq` entry point. The package build points its import at the bundle.
 *
 * It sets the exit code without forcing an exit, so piped output is flushed. Commands must close what they open.
 */

import { runProcess } from "./cli.ts";

process.exitCode = await runProcess();
