/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

// The positions of keys and arguments. Further keys start at `more`, and repeated arguments at `rest`.
// The other tables hold offsets within a repeated group.

export const CHILD_KEY = { row: 0, pending: 1, base: 2 } as const;
export const CHILD_ARG = { parentId: 0, parentQueue: 1, policy: 2, shape: 3, id: 4, payload: 5, rest: 6 } as const;
export const CHILD_NEW = { kind: 0, id: 1, receiptMs: 2, aliasReceipt: 3, dedupReceipt: 4 } as const;
export const EXPECT_KEY = { row: 0, base: 1 } as const;
export const EXPECT_ARG = { id: 0, token: 1, rest: 2 } as const;
export const EXPECT_CHILD = { id: 0, queue: 1, policy: 2, substitute: 3, key: 4 } as const;
export const FADD_KEY = { pending: 0, base: 1 } as const;
export const FADD_ARG = { rest: 0 } as const;
export const FADD_STEP = { op: 0, count: 1, values: 2 } as const;
export const FCLEAR_KEY = { outbox: 0, base: 1 } as const;
export const FCLEAR_ARG = { mode: 0, rest: 1 } as const;
export const FDELIVER_KEY = { dependencies: 0, processed: 1, row: 2, base: 3 } as const;
export const FDELIVER_ARG = { childId: 0, result: 1, parentId: 2 } as const;
export const FEDIT_KEY = { pending: 0, base: 1 } as const;
export const FEDIT_ARG = { rest: 0 } as const;
export const FFAIL_KEY = { dependencies: 0, failed: 1, unsuccessful: 2, row: 3, base: 4 } as const;
export const FFAIL_ARG = { childId: 0, error: 1, policy: 2, parentId: 3 } as const;
export const FLOW_KEY = { row: 0, pending: 1, base: 2, more: 3 } as const;
export const FLOW_ARG = { shape: 0, id: 1, payload: 2, rest: 3 } as const;
export const FLOW_JOB = { shape: 0, id: 1, payload: 2, values: 3 } as const;
export const FLOW_CHILD = { policy: 0, shape: 1, id: 2, payload: 3, values: 4 } as const;
export const FPAGE_KEY = { row: 0, base: 1 } as const;
export const FPAGE_ARG = { id: 0, state: 1, offset: 2, limit: 3 } as const;
export const HOLD_KEY = { row: 0, pending: 1, base: 2 } as const;
export const HOLD_ARG = { n: 0, shape: 1, id: 2, payload: 3, rest: 4 } as const;
export const HOLD_LINK = { id: 0, queue: 1, policy: 2 } as const;
export const HOLD_CLAUSE = { kind: 0, id: 1, queue: 2, policy: 3, key: 4 } as const;
export const PARK_KEY = { active: 0, row: 1, base: 2 } as const;
export const PARK_ARG = { id: 0, token: 1, timeoutMs: 2, deadN: 3, deadMs: 4, resultMs: 5, lane: 6, rerun: 7 } as const;
export const ACK_KEY = { base: 0, pending: 1 } as const;
export const ACK_ARG = { id: 0, token: 1, result: 2 } as const;
export const ADMIT_KEY = { base: 0, pending: 1, wake: 2 } as const;
export const ADMIT_ARG = { rest: 0 } as const;
export const ADMIT_RUN = { shape: 0, count: 1, rows: 2 } as const;
export const ADMIT_ROW = { id: 0, payload: 1, values: 2 } as const;
export const BCLAIM_KEY = { pending: 0, active: 1, base: 2 } as const;
export const BCLAIM_ARG = { leaseMs: 0, size: 1 } as const;
export const CANCEL_KEY = { row: 0, active: 1, base: 2 } as const;
export const CANCEL_ARG = { id: 0, reason: 1, parents: 2, force: 3 } as const;
export const CLAIM_KEY = { pending: 0, active: 1, base: 2 } as const;
export const CLAIM_ARG = { leaseMs: 0 } as const;
export const COMPLETE_KEY = { active: 0, row: 1, base: 2 } as const;
export const COMPLETE_ARG = { id: 0, token: 1, result: 2, keepN: 3, keepMs: 4, resultMs: 5 } as const;
export const CYCLE_KEY = { base: 0, pending: 1 } as const;
export const CYCLE_ARG = { now: 0, worker: 1, leaseMs: 2, rateMax: 3, rateMs: 4, points: 5, rest: 6 } as const;
export const CYCLE_KEEP = { op: 0, count: 1, cutoff: 2, limit: 3 } as const;
export const CYCLE_DONE = { op: 0, reference: 1, token: 2, result: 3 } as const;
export const CYCLE_FAIL = { op: 0, reference: 1, token: 2, error: 3, stack: 4, attempts: 5 } as const;
export const CYCLE_TAKE = { op: 0, token: 1 } as const;
export const DELAY_KEY = { row: 0, active: 1, schedule: 2, base: 3 } as const;
export const DELAY_ARG = { id: 0, token: 1, mode: 2, ms: 3 } as const;
export const DTRIM_KEY = { base: 0, dead: 1 } as const;
export const DTRIM_ARG = { mode: 0, count: 1, ageMs: 2 } as const;
export const EDIT_KEY = { base: 0, pending: 1 } as const;
export const EDIT_ARG = { now: 0, rest: 1 } as const;
export const EDIT_STEP = { op: 0, operand: 1 } as const;
export const EDIT_FIELD = { op: 0, name: 1, value: 2 } as const;
export const EDIT_MOVE = { op: 0, target: 1, time: 2 } as const;
export const EDIT_LOG = { op: 0, line: 1, keep: 2 } as const;
export const EDIT_PRIORITY = { op: 0, level: 1, side: 2 } as const;
export const EDIT_EXPECT = { op: 0, child: 1, queue: 2, policy: 3, reference: 4 } as const;
export const EDIT_SIGNAL = { op: 0, child: 1, how: 2, value: 3 } as const;
export const EDIT_EMIT = { op: 0, event: 1, value: 2 } as const;
export const EDIT_SERIES = { op: 0, name: 1, old: 2, new: 3, score: 4 } as const;
export const ENQUEUE_KEY = { row: 0, pending: 1 } as const;
export const ENQUEUE_ARG = { id: 0, payload: 1 } as const;
export const EXTEND_KEY = { active: 0, row: 1 } as const;
export const EXTEND_ARG = { id: 0, token: 1, leaseMs: 2 } as const;
export const EXTENDM_KEY = { active: 0, base: 1 } as const;
export const EXTENDM_ARG = { leaseMs: 0, rest: 1 } as const;
export const EXTENDM_LEASE = { id: 0, token: 1 } as const;
export const GIVEBACK_KEY = { active: 0, row: 1, pending: 2, base: 3 } as const;
export const GIVEBACK_ARG = { id: 0, token: 1 } as const;
export const HTRIM_KEY = { base: 0, completed: 1 } as const;
export const HTRIM_ARG = { rest: 0 } as const;
export const LOG_KEY = { row: 0, logs: 1 } as const;
export const LOG_ARG = { line: 0, keep: 1, token: 2 } as const;
export const MAINTAIN_KEY = { base: 0, pending: 1 } as const;
export const MAINTAIN_ARG = { maxStalled: 0 } as const;
export const MEASURE_KEY = { base: 0, pending: 1 } as const;
export const MEASURE_ARG = { minute: 0, hour: 1, rest: 2 } as const;
export const MEASURE_PAIR = { counter: 0, amount: 1 } as const;
export const NACK_KEY = { base: 0, pending: 1 } as const;
export const NACK_ARG = { id: 0, token: 1, error: 2, mode: 3 } as const;
export const OOPEN_KEY = { row: 0, base: 1 } as const;
export const OOPEN_ARG = { id: 0, token: 1 } as const;
export const OTRIM_KEY = { row: 0, base: 1 } as const;
export const OTRIM_ARG = { id: 0, token: 1, part: 2, place: 3 } as const;
export const OVERDUE_KEY = { base: 0, deadlines: 1 } as const;
export const OVERDUE_ARG = { deadN: 0, deadMs: 1, rest: 2 } as const;
export const OWATCH_KEY = { row: 0, base: 1 } as const;
export const OWATCH_ARG = { id: 0, generation: 1, from: 2, count: 3, seen: 4 } as const;
export const OWNED_KEY = { active: 0, base: 1 } as const;
export const OWNED_ARG = { worker: 0, leaseMs: 1, rest: 2 } as const;
export const OWRITE_KEY = { active: 0, base: 1 } as const;
export const OWRITE_ARG = { worker: 0, keepMs: 1, rest: 2 } as const;
export const PROGRESS_KEY = { row: 0, base: 1 } as const;
export const PROGRESS_ARG = { progress: 0, id: 1, token: 2 } as const;
export const PROMOTE_KEY = { schedule: 0, pending: 1, base: 2 } as const;
export const PROMOTE_ARG = { batch: 0 } as const;
export const PUT_KEY = { base: 0, pending: 1 } as const;
export const PUT_ARG = { now: 0, rest: 1 } as const;
export const PUT_ADD = {
  op: 0,
  id: 1,
  alias: 2,
  name: 3,
  payload: 4,
  opts: 5,
  priority: 6,
  time: 7,
  delay: 8,
  target: 9,
} as const;
export const PUT_BARE_ADD = {
  job: 0,
  reference: 1,
  add: 2,
  id: 3,
  alias: 4,
  name: 5,
  payload: 6,
  opts: 7,
  priority: 8,
  time: 9,
  delay: 10,
  target: 11,
} as const;
export const PUT_DEDUP = { op: 0, name: 1, flags: 2, ttl: 3 } as const;
export const PUT_PARENT = { op: 0, reference: 1, queue: 2, policy: 3, info: 4 } as const;
export const REAP_KEY = { active: 0, pending: 1, base: 2 } as const;
export const REAP_ARG = { limit: 0 } as const;
export const RELAY_KEY = { base: 0, pending: 1 } as const;
export const RELAY_ARG = { receipt: 0, from: 1, to: 2, keepMs: 3, rest: 4 } as const;
export const RELEASE_KEY = { row: 0, schedule: 1, pending: 2, base: 3 } as const;
export const RELEASE_ARG = { id: 0, turn: 1, token: 2 } as const;
export const REMOVE_KEY = { row: 0, pending: 1, active: 2, schedule: 3, dead: 4, base: 5 } as const;
export const REMOVE_ARG = { id: 0, dedup: 1, force: 2 } as const;
export const REPROCESS_KEY = { row: 0, dead: 1, pending: 2, base: 3 } as const;
export const REPROCESS_ARG = { id: 0, from: 1 } as const;
export const RESULT_KEY = { row: 0, base: 1 } as const;
export const RESULT_ARG = { id: 0, waitMs: 1, join: 2 } as const;
export const RETRY_KEY = { active: 0, schedule: 1, dead: 2, row: 3, base: 4 } as const;
export const RETRY_ARG = {
  id: 0,
  token: 1,
  delayMs: 2,
  maxAttempts: 3,
  error: 4,
  deadN: 5,
  deadMs: 6,
  resultMs: 7,
} as const;
export const SCHEDULE_KEY = { row: 0, schedule: 1 } as const;
export const SCHEDULE_ARG = { id: 0, payload: 1, mode: 2, ms: 3 } as const;
export const SWEEP_KEY = { active: 0, pending: 1, dead: 2, base: 3 } as const;
export const SWEEP_ARG = {
  maxStalled: 0,
  limit: 1,
  deadN: 2,
  deadMs: 3,
  resultMs: 4,
  horizonMs: 5,
  report: 6,
  watch: 7,
  describe: 8,
  index: 9,
  ages: 10,
} as const;
export const TAKE_KEY = { base: 0, pending: 1 } as const;
export const TAKE_ARG = { worker: 0, leaseMs: 1, want: 2, concurrency: 3, names: 4 } as const;
export const TPRUNE_KEY = { base: 0, pending: 1 } as const;
export const TPRUNE_ARG = { runLength: 0 } as const;
export const TURN_KEY = { pending: 0, active: 1, schedule: 2, wake: 3, base: 4 } as const;
export const TURN_ARG = { worker: 0, leaseMs: 1, want: 2, rest: 3 } as const;
export const TURN_RUN = { letter: 0, count: 1, values: 2 } as const;
export const TURN_JOB = { id: 0, token: 1 } as const;
export const TURN_COMPLETE = { id: 0, token: 1, result: 2 } as const;
export const TURN_FAIL = { id: 0, token: 1, delayMs: 2, maxAttempts: 3, error: 4 } as const;
export const TURN_KILL = { id: 0, token: 1, error: 2 } as const;
export const TURN_DELAY = { id: 0, token: 1, ms: 2 } as const;
export const TURN_MOVE = { id: 0, token: 1, lane: 2 } as const;
export const TURN_RESTORE_TTL = { id: 0, token: 1, deadline: 2 } as const;
export const TURN_TRIES_UNTIL = { id: 0, token: 1, ms: 2 } as const;
export const TURN_RETENTION = { keepN: 0, keepMs: 1, deadN: 2, deadMs: 3, resultMs: 4 } as const;
export const TURN_PREFETCH = { ahead: 0, suspectAt: 1 } as const;
export const TURN_PREFETCH_RUN = { letter: 0, count: 1, ahead: 2, suspectAt: 3 } as const;
export const TURN_REGISTER_RUN = { letter: 0, count: 1, heartbeatMs: 2, concurrency: 3, names: 4 } as const;
export const UPDATE_KEY = { row: 0 } as const;
export const UPDATE_ARG = { payload: 0, token: 1 } as const;
export const GBCLAIM_KEY = { ring: 0, active: 1, base: 2 } as const;
export const GBCLAIM_ARG = { leaseMs: 0, size: 1 } as const;
export const GCAP_KEY = { gcap: 0, base: 1 } as const;
export const GCAP_ARG = { group: 0, cap: 1, exempt: 2 } as const;
export const GCLAIM_KEY = { ring: 0, active: 1, base: 2 } as const;
export const GCLAIM_ARG = { leaseMs: 0 } as const;
export const GDEFAULTS_KEY = { meta: 0, base: 1 } as const;
export const GDEFAULTS_ARG = {
  concurrency: 0,
  ordered: 1,
  max: 2,
  duration: 3,
  way: 4,
  burst: 5,
  laneMaxWaiting: 6,
  maxWaiting: 7,
  fairness: 8,
  onDead: 9,
  recordWas: 10,
  record: 11,
} as const;
export const GDRAIN_KEY = { lane: 0, ring: 1, base: 2 } as const;
export const GDRAIN_ARG = { group: 0, budget: 1, parents: 2, offset: 3 } as const;
export const GENQUEUE_KEY = { row: 0, lane: 1, ring: 2, paused: 3, glimit: 4, gactive: 5, wake: 6 } as const;
export const GENQUEUE_ARG = { id: 0, payload: 1, group: 2 } as const;
export const GINDEX_KEY = { ring: 0, base: 1 } as const;
export const GINDEX_ARG = { ages: 0 } as const;
export const GLIMIT_KEY = { glimit: 0, gactive: 1, ring: 2, paused: 3, wake: 4, base: 5 } as const;
export const GLIMIT_ARG = { group: 0, limit: 1, exempt: 2 } as const;
export const GORDER_KEY = { gordered: 0, glimit: 1, gactive: 2, ring: 3, paused: 4, wake: 5, base: 6 } as const;
export const GORDER_ARG = { group: 0, mode: 1, inherit: 2 } as const;
export const GPAUSE_KEY = { paused: 0, ring: 1, base: 2 } as const;
export const GPAUSE_ARG = { group: 0 } as const;
export const GRATE_KEY = { rate: 0, rest: 1, ring: 2, wake: 3, base: 4 } as const;
export const GRATE_ARG = {
  group: 0,
  max: 1,
  duration: 2,
  way: 3,
  burst: 4,
  exempt: 5,
  recordWas: 6,
  record: 7,
} as const;
export const GREAP_KEY = { active: 0, base: 1 } as const;
export const GREAP_ARG = { group: 0, limit: 1 } as const;
export const GREASSIGN_KEY = { row: 0, lane: 1, ring: 2, paused: 3, glimit: 4, gactive: 5, wake: 6, base: 7 } as const;
export const GREASSIGN_ARG = { id: 0, dst: 1 } as const;
export const GRESUME_KEY = { paused: 0, ring: 1, glimit: 2, gactive: 3, wake: 4, base: 5 } as const;
export const GRESUME_ARG = { group: 0 } as const;
export const GREVIEW_KEY = { ring: 0, base: 1 } as const;
export const GREVIEW_ARG = { part: 0, cursor: 1, group: 2 } as const;
export const GROUTE_KEY = { rate: 0, glimit: 1, gweight: 2, paused: 3 } as const;
export const GROUTE_ARG = { group: 0 } as const;
export const GWCLAIM_KEY = { ring: 0, active: 1, base: 2 } as const;
export const GWCLAIM_ARG = { leaseMs: 0 } as const;
export const GWEIGHT_KEY = { gweight: 0 } as const;
export const GWEIGHT_ARG = { group: 0, weight: 1 } as const;
export const LANECOUNTS_KEY = { ring: 0, base: 1 } as const;
export const LANECOUNTS_ARG = { rest: 0 } as const;
export const LANEJOBS_KEY = { active: 0, base: 1 } as const;
export const LANEJOBS_ARG = { group: 0, most: 1, rest: 2 } as const;
export const LANES_KEY = { ring: 0, base: 1 } as const;
export const LANES_ARG = { cursor: 0, n: 1 } as const;
export const LANESTATUS_KEY = { ring: 0, base: 1 } as const;
export const LANESTATUS_ARG = { rest: 0 } as const;
export const LINEDUE_KEY = { lines: 0, base: 1 } as const;
export const LINEDUE_ARG = { overdueMs: 0 } as const;
export const LINEJOIN_KEY = { row: 0, base: 1 } as const;
export const LINEJOIN_ARG = { id: 0, token: 1, line: 2, limiter: 3, level: 4, cost: 5, latest: 6, mode: 7 } as const;
export const LINENEXT_KEY = { lines: 0, base: 1 } as const;
export const LINENEXT_ARG = { line: 0, count: 1, units: 2, batch: 3, checkMs: 4, lane: 5 } as const;
export const PADJUST_KEY = { permits: 0, waiting: 1, usage: 2 } as const;
export const PADJUST_ARG = { pauseMs: 0, refund: 1, chargedAt: 2, rest: 3 } as const;
export const PERMIT_KEY = { permits: 0, waiting: 1, usage: 2 } as const;
export const PERMIT_ARG = { permit: 0, leaseMs: 1, heldMs: 2 } as const;
export const POFFER_KEY = { permits: 0, waiting: 1, usage: 2, lanes: 3 } as const;
export const POFFER_ARG = { queue: 0, waiting: 1, cost: 2, unused: 3, concurrency: 4, pollMs: 5, rest: 6 } as const;
export const PSTATUS_KEY = { permits: 0, waiting: 1, usage: 2 } as const;
export const PSTATUS_ARG = { rest: 0 } as const;
export const PTAKE_KEY = { permits: 0, waiting: 1, usage: 2, lanes: 3 } as const;
export const PTAKE_ARG = {
  permit: 0,
  queue: 1,
  lane: 2,
  rank: 3,
  offer: 4,
  cost: 5,
  concurrency: 6,
  leaseMs: 7,
  waitMs: 8,
  patience: 9,
  rest: 10,
} as const;
export const PTAKE_RATE = { max: 0, duration: 1, way: 2, burst: 3 } as const;
export const BULK_KEY = { pending: 0, base: 1 } as const;
export const BULK_ARG = { action: 0, reason: 1, rest: 2 } as const;
export const CLEAN_KEY = { pending: 0, schedule: 1, dead: 2, base: 3 } as const;
export const CLEAN_ARG = { state: 0, rest: 1 } as const;
export const DRAIN_KEY = { pending: 0, base: 1, schedule: 2 } as const;
export const DRAIN_ARG = { budget: 0, lanes: 1, parents: 2, offset: 3 } as const;
export const HALT_KEY = { halts: 0, base: 1 } as const;
export const HALT_ARG = { holder: 0, group: 1, tag: 2, halted: 3 } as const;
export const LIMITS_KEY = { meta: 0, limiter: 1, wake: 2, base: 3 } as const;
export const LIMITS_ARG = {
  concurrency: 0,
  max: 1,
  duration: 2,
  way: 3,
  burst: 4,
  part: 5,
  recordWas: 6,
  record: 7,
} as const;
export const OBLITERATE_KEY = { meta: 0, base: 1 } as const;
export const OBLITERATE_ARG = { force: 0, budget: 1, parents: 2 } as const;
export const PASTDROP_KEY = { state: 0, base: 1 } as const;
export const PASTDROP_ARG = { count: 0, last: 1 } as const;
export const PASTNOTE_KEY = { state: 0, base: 1 } as const;
export const PASTNOTE_ARG = { note: 0, value: 1, ms: 2 } as const;
export const PASTPOLICY_KEY = { state: 0, base: 1 } as const;
export const PASTPOLICY_ARG = { when: 0, bound: 1, required: 2, ageMs: 3 } as const;
export const PASTRESTORE_KEY = { row: 0, base: 1 } as const;
export const PASTRESTORE_ARG = { id: 0, action: 1, time: 2, sequence: 3, stage: 4, items: 5 } as const;
export const PASTSTAGE_KEY = { state: 0, base: 1 } as const;
export const PASTSTAGE_ARG = { stage: 0, part: 1, rest: 2 } as const;
export const PLAINJOBS_KEY = { pending: 0, base: 1 } as const;
export const PLAINJOBS_ARG = { rest: 0 } as const;
export const PRIORITY_KEY = { row: 0, pending: 1, schedule: 2, base: 3 } as const;
export const PRIORITY_ARG = { id: 0, priority: 1, lifo: 2 } as const;
export const PURGE_KEY = { meta: 0, base: 1, more: 2 } as const;
export const QPAUSE_KEY = { meta: 0 } as const;
export const QRESUME_KEY = { meta: 0, wake: 1 } as const;
export const REPAIR_KEY = { pending: 0, base: 1, more: 2 } as const;
export const REPAIR_ARG = { subject: 0, name: 1, lane: 2, mode: 3, rest: 4 } as const;
export const RESCHEDULE_KEY = { row: 0, schedule: 1, base: 2 } as const;
export const RESCHEDULE_ARG = { id: 0, mode: 1, ms: 2, turn: 3 } as const;
export const WPAUSE_KEY = { workers: 0, base: 1 } as const;
export const WPAUSE_ARG = { worker: 0, paused: 1 } as const;
export const COUNTS_KEY = { base: 0, pending: 1, more: 2 } as const;
export const COUNTS_ARG = { rest: 0 } as const;
export const EXAMINE_KEY = { pending: 0, base: 1 } as const;
export const EXAMINE_ARG = { lane: 0, dedup: 1, count: 2, rest: 3 } as const;
export const EXPLAIN_KEY = { pending: 0, active: 1, schedule: 2, dead: 3, row: 4, base: 5 } as const;
export const EXPLAIN_ARG = { id: 0 } as const;
export const MAXED_KEY = { meta: 0, active: 1 } as const;
export const RATETTL_KEY = { limiter: 0, meta: 1 } as const;
export const RATETTL_ARG = { max: 0 } as const;
export const STATE_KEY = { pending: 0, active: 1, schedule: 2, dead: 3, row: 4, base: 5 } as const;
export const STATE_ARG = { id: 0 } as const;
export const ADVANCE_KEY = { set: 0, record: 1 } as const;
export const ADVANCE_ARG = { name: 0, nextAt: 1 } as const;
export const DUE_KEY = { repeat: 0, cron: 1, base: 2 } as const;
export const DUE_ARG = { cronOffset: 0, repeatOffset: 1, limit: 2 } as const;
export const FIRE_KEY = { set: 0, record: 1, row: 2, base: 3 } as const;
export const FIRE_ARG = {
  name: 0,
  id: 1,
  dueAt: 2,
  nextAt: 3,
  rev: 4,
  slot: 5,
  delayMs: 6,
  skipped: 7,
  skipSlot: 8,
  why: 9,
} as const;
export const FIRENOW_KEY = { set: 0, record: 1, row: 2, base: 3 } as const;
export const FIRENOW_ARG = { name: 0, id: 1 } as const;
export const IDSUFFIX_KEY = { set: 0, record: 1 } as const;
export const IDSUFFIX_ARG = { name: 0, mode: 1, suffix: 2 } as const;
export const REPEAT_KEY = { set: 0, record: 1, base: 2 } as const;
export const REPEAT_ARG = { name: 0, mode: 1, everyMs: 2, template: 3, firstAt: 4, rest: 5 } as const;
export const REPEAT_PAIR = { word: 0, value: 1 } as const;
export const RPAUSE_KEY = { set: 0, record: 1, base: 2 } as const;
export const RPAUSE_ARG = { name: 0, mode: 1, rev: 2, nextAt: 3 } as const;
export const SHOW_KEY = { set: 0, base: 1 } as const;
export const SHOW_ARG = { rest: 0 } as const;
export const SKIP_KEY = { set: 0, record: 1, base: 2 } as const;
export const SKIP_ARG = { name: 0, dueAt: 1, rev: 2, nextAt: 3, skipped: 4, skipSlot: 5, why: 6 } as const;
export const UNREPEAT_KEY = { set: 0, record: 1, base: 2 } as const;
export const UNREPEAT_ARG = { name: 0 } as const;
export const SAMEND_KEY = { row: 0, base: 1 } as const;
export const SAMEND_ARG = { id: 0, token: 1, write: 2, rest: 3 } as const;
export const SAMEND_CHANGE = { field: 0, value: 1 } as const;
export const SASKED_KEY = { base: 0, pending: 1 } as const;
export const SASKED_ARG = { receipt: 0, waitMs: 1 } as const;
export const SCHARGE_KEY = { row: 0, base: 1 } as const;
export const SCHARGE_ARG = { id: 0, token: 1 } as const;
export const SFINISH_KEY = { row: 0, base: 1 } as const;
export const SFINISH_ARG = {
  id: 0,
  token: 1,
  nextId: 2,
  keepN: 3,
  keepMs: 4,
  resultMs: 5,
  result: 6,
  maxAttempts: 7,
  delayMs: 8,
  historyN: 9,
  historyMs: 10,
} as const;
export const SNOTE_KEY = { row: 0, base: 1 } as const;
export const SNOTE_ARG = { id: 0, token: 1, note: 2 } as const;
export const SPARK_KEY = { row: 0, base: 1 } as const;
export const SPARK_ARG = { id: 0, token: 1, version: 2, due: 3, children: 4, messages: 5, retry: 6 } as const;
export const SPOLL_KEY = { row: 0, base: 1 } as const;
export const SPOLL_ARG = { id: 0, seen: 1, rest: 2 } as const;
export const SREAD_KEY = { row: 0, base: 1 } as const;
export const SREAD_ARG = { id: 0, size: 1 } as const;
export const SRESET_KEY = { row: 0, base: 1 } as const;
export const SRESET_ARG = { id: 0, token: 1, payload: 2 } as const;
export const SRESUME_KEY = { row: 0, base: 1 } as const;
export const SRESUME_ARG = { id: 0, token: 1, calls: 2 } as const;
export const SREWIND_KEY = { row: 0, base: 1 } as const;
export const SREWIND_ARG = { id: 0, state: 1, step: 2, only: 3 } as const;
export const SSAVE_KEY = { row: 0, base: 1 } as const;
export const SSAVE_ARG = { id: 0, token: 1, write: 2, rest: 3 } as const;
export const SSAVE_CHANGE = { field: 0, value: 1 } as const;
export const SSEND_KEY = { row: 0, base: 1 } as const;
export const SSEND_ARG = { id: 0, name: 1, data: 2, key: 3, resume: 4, receipt: 5, receiptMs: 6, alias: 7 } as const;
export const SSTART_KEY = { base: 0, pending: 1 } as const;
export const SSTART_ARG = { name: 0, data: 1, key: 2, rest: 3 } as const;
export const SAPPEND_KEY = { stream: 0, base: 1 } as const;
export const SAPPEND_ARG = { name: 0, rest: 1 } as const;
export const SLEAVE_KEY = { stream: 0, base: 1 } as const;
export const SLEAVE_ARG = { name: 0, group: 1, consumer: 2 } as const;
