/** Kills this sandbox process and the processes that its handlers spawned. */

export function killGroup(): void {
  try {
    process.kill(-process.pid, "SIGKILL");
  } catch {
    // Windows has no process groups.
    process.kill(process.pid, "SIGKILL");
  }
}
