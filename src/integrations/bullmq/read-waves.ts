/** Bounds the reads in flight. `getJobs()` asks for all its jobs at once, which could exceed `maxPending`. */

const WAVE_MAX = 500;

export class ReadWaves {
  #previous: Promise<unknown> | undefined;
  #wave = new Set<Promise<unknown>>();

  /** If an earlier wave fails, so does this read. Otherwise each wave would take another timeout. */
  run<Result>(read: () => Promise<Result>): Promise<Result> {
    if (this.#wave.size >= WAVE_MAX) this.#closeWave();
    const wave = this.#wave;
    const result = this.#previous?.then(read) ?? read();
    const leave = () => wave.delete(result);
    wave.add(result);
    result.then(leave, leave);
    return result;
  }

  #closeWave(): void {
    const previous = Promise.all(this.#wave);
    const end = () => {
      if (this.#previous === previous) this.#previous = undefined;
    };
    previous.then(end, end);
    this.#previous = previous;
    this.#wave = new Set();
  }
}
