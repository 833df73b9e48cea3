/** The size of a bulk action's batches, which the page needs to say how many jobs a failed request may have changed. */

export const BATCH_JOBS = 200;
