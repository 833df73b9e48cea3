/**
 * Positions in the list of fields that `readHolder` returns for an acknowledged job. The build inlines them.
 */

/** `attempts`, which is the fencing token. */
export const JOB_TOKEN = 0;
export const JOB_STATE = 1;
export const JOB_OWNER = 2;
/** `group`. */
export const JOB_LANE = 3;
export const JOB_PRIORITY = 4;
export const JOB_STALLED = 5;
export const JOB_DEFERRED = 6;
export const JOB_CANCEL = 7;
export const JOB_DEDUP = 8;
export const JOB_WAIT = 9;
export const JOB_PARENT = 10;
export const JOB_RESERVED = 11;
export const JOB_STARTED_AT = 12;
