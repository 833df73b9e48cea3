/** What a worker knows of its lease on one job. */
export class Lease {
  /** The earliest client time at which the lease can expire. */
  until: number;
  /** Another worker may own the job by now. */
  isLost = false;
  /** The job has been put back because the process is about to end. Its handler still runs, and must not notice. */
  isReturned = false;
  #isReleasing = false;

  constructor(until: number) {
    this.until = until;
  }

  renew(until: number): void {
    this.until = until;
  }

  /**
   * Says whether a command that suspends the job may have reached the server. A renewal that runs right after such a
   * command finds the lease gone, and must not report that as a loss.
   */
  setReleasing(isReleasing: boolean): void {
    this.#isReleasing = isReleasing;
  }

  noteReturn(): void {
    this.isReturned = true;
  }

  /** Never resolves. A handler's call awaits this once the lease is returned, so that it throws no `lease_lost`. */
  untilExit(): Promise<never> {
    return new Promise(() => {});
  }

  /** Marks the lease as lost, unless that is known or the job is being suspended. Returns whether it did. */
  lose(): boolean {
    if (this.isLost || this.#isReleasing || this.isReturned) return false;
    this.isLost = true;
    return true;
  }
}
