/** The handler of primes.mjs. It never yields to the event loop. */

import { primes } from "./queues.mjs";

// oxlint-disable-next-line import/no-default-export -- A sandbox loads the default export.
export default primes.handlers({
  count(job) {
    let count = 0;
    for (let number = 2; number < job.data.below; number++) {
      let divisor = 2;
      while (divisor * divisor <= number && number % divisor !== 0) divisor++;
      if (divisor * divisor > number) count++;
    }
    return count;
  },
});
