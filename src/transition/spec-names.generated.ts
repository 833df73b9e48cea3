/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

// Bounds, reply codes, item positions (`_ITEM_`), argument letters (`_LETTER_`) and their order (`_LETTERS`).
// They are separate constants, which the Lua build and bundlers inline. See docs/protocol/command-reference.md.

export const CHILD_ADDED = 1;
export const CHILD_DUPLICATE = 0;
export const CHILD_TAKEN = -1;
export const CHILD_ALIAS_HELD = 1;
export const CHILD_DEDUPLICATED = 2;

export const EXPECT_OVER = 0;
export const EXPECT_GONE = -1;

export const FCLEAR_REST_MAX = 1000;

export const FDELIVER_COUNTED = 1;
export const FDELIVER_IDLE = 0;

export const FEDIT_RETRY_GONE = -1;
export const FEDIT_RETRY_WRONG_STATE = 0;
export const FEDIT_RETRY_OK = 1;
export const FEDIT_RETRY_HAS_CHILDREN = 2;
export const FEDIT_RETRY_FULL = 3;

export const FFAIL_COUNTED = 1;
export const FFAIL_FURTHER = 2;
export const FFAIL_IDLE = 0;

export const FPAGE_LIMIT_MAX = 500;
export const FPAGE_NO_INDEX = -1;
export const FPAGE_ITEM_COUNT = 0;
export const FPAGE_ITEM_ENTRIES = 1;

export const HOLD_N_MAX = 1000;
export const HOLD_ADDED = 1;
export const HOLD_DUPLICATE = 0;
export const HOLD_TAKEN = -1;

export const PARK_PARKED = 1;
export const PARK_OPEN = 0;
export const PARK_DEAD = "dead";

export const ACK_OK = 1;
export const ACK_GONE = 0;

export const ADMIT_DUPLICATE = 0;
export const ADMIT_ALIAS_HELD = 1;
export const ADMIT_DEDUPLICATED = 2;
export const ADMIT_REPLACED_WAITING = 3;
export const ADMIT_REPLACED_FINISHED = 4;
export const ADMIT_BACKLOG_FULL = 5;
export const ADMIT_LETTER_NAME = "n";
export const ADMIT_LETTER_PRIORITY = "p";
export const ADMIT_LETTER_LANE = "g";
export const ADMIT_LETTER_OPTS = "o";
export const ADMIT_LETTER_DUE_AT = "a";
export const ADMIT_LETTER_DELAY = "i";
export const ADMIT_LETTER_DEDUP = "d";
export const ADMIT_LETTER_DEDUP_MODE = "m";
export const ADMIT_LETTER_DEDUP_TTL = "t";
export const ADMIT_LETTER_MAX_WAIT = "w";
export const ADMIT_LETTER_ALIAS = "j";
export const ADMIT_LETTER_REPLACING_ALIAS = "k";
export const ADMIT_LETTER_LANE_LIMIT = "l";
export const ADMIT_LETTER_EXPIRE_IN = "x";
export const ADMIT_LETTER_COST = "c";
export const ADMIT_LETTER_LIFO = "f";
export const ADMIT_LETTER_DEADLINE = "e";
export const ADMIT_LETTER_TAGS = "y";
export const ADMIT_LETTER_RESULT_WAIT = "r";
export const ADMIT_LETTER_RECEIPT = "q";
export const ADMIT_LETTER_RECEIPT_TTL = "u";
export const ADMIT_LETTERS = "npgoaidmtwjklxcfeyrqu";

export const BCLAIM_LEASE_MS_MAX = 2147483648;
export const BCLAIM_SIZE_MAX = 1000;

export const CANCEL_MARKED = 1;
export const CANCEL_REMOVED = 2;
export const CANCEL_DEAD = 3;
export const CANCEL_GONE = -1;

export const CLAIM_LEASE_MS_MAX = 2147483648;
export const CLAIM_ITEM_ID = 0;
export const CLAIM_ITEM_PAYLOAD = 1;
export const CLAIM_ITEM_TOKEN = 2;

export const COMPLETE_OK = 1;
export const COMPLETE_GONE = 0;

export const CYCLE_NOW_MAX = 4503599627370495;
export const CYCLE_LEASE_MS_MAX = 2147483648;
export const CYCLE_POINTS_MAX = 1000000;
export const CYCLE_ITEM_HAS_SIGNALLED = 0;
export const CYCLE_ITEM_VERDICTS = 1;
export const CYCLE_ITEM_JOBS = 2;
export const CYCLE_ITEM_LIMITED_MS = 3;
export const CYCLE_ITEM_NEXT_AT = 4;

export const DTRIM_ITEM_CHECKED = 0;
export const DTRIM_ITEM_RESERVED = 1;

export const EDIT_NOW_MAX = 4503599627370495;
export const EDIT_ITEM_HAS_SIGNALLED = 0;
export const EDIT_ITEM_GROUPS = 1;

export const ENQUEUE_ENQUEUED = 1;
export const ENQUEUE_DUPLICATE = 0;

export const EXTEND_LEASE_MS_MAX = 2147483648;
export const EXTEND_OK = 1;
export const EXTEND_CANCEL = 2;
export const EXTEND_GONE = -1;

export const EXTENDM_LEASE_MS_MAX = 2147483648;
export const EXTENDM_ITEM_FAILED = 0;
export const EXTENDM_ITEM_CANCELLED = 1;

export const HTRIM_REST_MAX = 1000;

export const LOG_KEEP_MAX = 1000000;
export const LOG_GONE = -1;

export const MAINTAIN_MAX_STALLED_MAX = 2147483648;

export const OOPEN_NO_OUTPUT = 0;
export const OOPEN_ITEM_GENERATION = 0;
export const OOPEN_ITEM_LENGTH = 1;
export const OOPEN_ITEM_LAST_ENTRY = 2;
export const OOPEN_ITEM_PARTS = 3;

export const OTRIM_PLACE_MAX = 9999999;
export const OTRIM_ITEM_PLACE = 0;
export const OTRIM_ITEM_CHUNKS = 1;
export const OTRIM_ITEM_BYTES = 2;

export const OVERDUE_REST_MAX = 100;
export const OVERDUE_ITEM_CANCELLED = 0;
export const OVERDUE_ITEM_NEXT_IN_MS = 1;

export const OWATCH_COUNT_MAX = 1000;
export const OWATCH_ITEM_STATE = 0;
export const OWATCH_ITEM_OUTCOME = 1;
export const OWATCH_ITEM_NOTICES = 2;
export const OWATCH_ITEM_PROGRESS = 3;
export const OWATCH_ITEM_STEPS = 4;
export const OWATCH_ITEM_GENERATION = 5;
export const OWATCH_ITEM_FROM = 6;
export const OWATCH_ITEM_LENGTH = 7;
export const OWATCH_ITEM_PAGE = 8;

export const OWNED_LEASE_MS_MAX = 2147483648;

export const OWRITE_KEEP_MS_MAX = 2592000000;

export const PROGRESS_OK = 1;
export const PROGRESS_GONE = -1;

export const PROMOTE_BATCH_MAX = 1000;

export const PUT_NOW_MAX = 4503599627370495;
export const PUT_ITEM_HAS_SIGNALLED = 0;
export const PUT_ITEM_GROUPS = 1;

export const REAP_LIMIT_MAX = 1000;

export const RELAY_KEEP_MS_MAX = 31536000000;

export const RELEASE_OK = 1;
export const RELEASE_GONE = -1;

export const REMOVE_OK = 1;
export const REMOVE_GONE = -1;
export const REMOVE_UNDO_OWED = -2;

export const REPROCESS_OK = 1;
export const REPROCESS_GONE = -1;

export const RESULT_WAIT_MS_MAX = 2147483648;
export const RESULT_ITEM_STATE = 0;
export const RESULT_ITEM_OUTCOME = 1;

export const RETRY_MAX_ATTEMPTS_MAX = 2147483648;

export const SCHEDULE_SCHEDULED = 1;
export const SCHEDULE_DUPLICATE = 0;

export const SWEEP_MAX_STALLED_MAX = 2147483648;
export const SWEEP_LIMIT_MAX = 1000;
export const SWEEP_HORIZON_MS_MAX = 2147483648;
export const SWEEP_ITEM_RECOVERED = 0;
export const SWEEP_ITEM_DEAD = 1;
export const SWEEP_ITEM_RETAINED_CHECKED = 2;
export const SWEEP_ITEM_DROPPED_LEASES = 3;
export const SWEEP_ITEM_HAS_WAKE_SIGNAL = 4;
export const SWEEP_ITEM_EXPIRED = 5;
export const SWEEP_ITEM_TTL_CHECKED = 6;
export const SWEEP_ITEM_HAS_FLOW_SIGNALS = 7;
export const SWEEP_ITEM_SCHEDULER_IN_MS = 8;
export const SWEEP_ITEM_QUIET_MS = 9;
export const SWEEP_UPKEEP_NONE = 0;
export const SWEEP_UPKEEP_WAITING = 1;
export const SWEEP_UPKEEP_IMPLICIT_LANES = 2;
export const SWEEP_UPKEEP_BOTH = 3;
export const SWEEP_ITEM_UPKEEP = 10;
export const SWEEP_ITEM_HAS_DEADLINES = 11;
export const SWEEP_ITEM_HAS_LINES = 12;
export const SWEEP_ITEM_DEATHS = 13;
export const SWEEP_ITEM_HAS_TAGS = 14;

export const TAKE_LEASE_MS_MAX = 2147483648;
export const TAKE_WANT_MAX = 1000;
export const TAKE_CONCURRENCY_MAX = 1000000;
export const TAKE_ITEM_EXCEPTIONS = 0;
export const TAKE_ITEM_DUE_MS = 1;
export const TAKE_ITEM_MOVED = 2;
export const TAKE_ITEM_JOBS = 3;
export const TAKE_ITEM_WORKER = 4;
export const TAKE_PREFETCH_DENIED = 0;
export const TAKE_PREFETCH_GRANTED = 1;
export const TAKE_PREFETCH_BLOCKED = 2;
export const TAKE_ITEM_PREFETCH = 5;

export const TPRUNE_RUN_LENGTH_MAX = 50;
export const TPRUNE_ITEM_CHECKED = 0;
export const TPRUNE_ITEM_DROPPED = 1;

export const TURN_LEASE_MS_MAX = 2147483648;
export const TURN_WANT_MAX = 1000;
export const TURN_ITEM_EXCEPTIONS = 0;
export const TURN_ITEM_DUE_MS = 1;
export const TURN_ITEM_MOVED = 2;
export const TURN_ITEM_JOBS = 3;
export const TURN_WORKER_UNKNOWN = -1;
export const TURN_WORKER_RUNNING = 0;
export const TURN_WORKER_PAUSED = 1;
export const TURN_ITEM_WORKER = 4;
export const TURN_PREFETCH_DENIED = 0;
export const TURN_PREFETCH_GRANTED = 1;
export const TURN_PREFETCH_BLOCKED = 2;
export const TURN_PREFETCH_GRANTED_UNANNOUNCED = 3;
export const TURN_PREFETCH_BLOCKED_UNANNOUNCED = 4;
export const TURN_ITEM_PREFETCH = 5;
export const TURN_ITEM_DEADLINES = 6;
export const TURN_ITEM_STEP_JOURNAL = 7;
export const TURN_LETTER_COMPLETE = "c";
export const TURN_LETTER_COMPLETE_WITH_RESULT = "r";
export const TURN_LETTER_FAIL = "f";
export const TURN_LETTER_MISMATCH = "m";
export const TURN_LETTER_KILL = "k";
export const TURN_LETTER_DELAY = "d";
export const TURN_LETTER_DELAY_UNTIL = "a";
export const TURN_LETTER_DELAY_ASKED = "A";
export const TURN_LETTER_REQUEUE = "b";
export const TURN_LETTER_MOVE_TO_LANE = "L";
export const TURN_LETTER_LIMIT_QUEUE = "l";
export const TURN_LETTER_UNCLAIM = "u";
export const TURN_LETTER_REGISTER = "w";
export const TURN_LETTER_REGISTER_LONG = "v";
export const TURN_LETTER_RETENTION = "t";
export const TURN_LETTER_KEEP_COUNT = "n";
export const TURN_LETTER_START = "s";
export const TURN_LETTER_ANNOUNCE = "e";
export const TURN_LETTER_START_WITHIN = "i";
export const TURN_LETTER_PREFETCH_LANES = "y";
export const TURN_LETTER_START_LATER = "I";
export const TURN_LETTER_START_LATER_IN_LANES = "Y";
export const TURN_LETTER_PREFETCH = "p";
export const TURN_LETTER_PREFETCH_WITH_DEADLINES = "q";
export const TURN_LETTER_PREFETCH_ANY_NAME = "h";
export const TURN_LETTER_TRIES_UNTIL = "U";
export const TURN_LETTER_RESTORE_TTL = "x";
export const TURN_LETTER_LIMIT_LANE = "g";
export const TURN_LETTER_LANE_BATCH = "o";
export const TURN_LETTER_STEP_JOURNAL = "j";
export const TURN_LETTERS = "crfmkdaAbLluwvtnseiyIYpqhUxgoj";

export const UPDATE_OK = 1;
export const UPDATE_GONE = -1;

export const GBCLAIM_LEASE_MS_MAX = 2147483648;
export const GBCLAIM_SIZE_MAX = 1000;

export const GCAP_CAP_MAX = 2147483648;

export const GCLAIM_LEASE_MS_MAX = 2147483648;
export const GCLAIM_ITEM_ID = 0;
export const GCLAIM_ITEM_PAYLOAD = 1;
export const GCLAIM_ITEM_TOKEN = 2;
export const GCLAIM_ITEM_LANE = 3;

export const GDEFAULTS_CONCURRENCY_MAX = 2147483648;
export const GDEFAULTS_MAX_MAX = 1048576;
export const GDEFAULTS_DURATION_MAX = 2147483648;
export const GDEFAULTS_BURST_MAX = 1048576;
export const GDEFAULTS_LANE_MAX_WAITING_MAX = 2147483648;
export const GDEFAULTS_MAX_WAITING_MAX = 2147483648;
export const GDEFAULTS_ITEM_LIMITED_LANES = 0;
export const GDEFAULTS_ITEM_RATE_LIMITED_LANES = 1;

export const GDRAIN_BUDGET_MAX = 1000;
export const GDRAIN_OFFSET_MAX = 2147483648;

export const GENQUEUE_ENQUEUED = 1;
export const GENQUEUE_DUPLICATE = 0;

export const GINDEX_ITEM_TOTAL = 0;
export const GINDEX_ITEM_IS_READY = 1;
export const GINDEX_ITEM_PASSES = 2;

export const GLIMIT_LIMIT_MAX = 2147483648;

export const GRATE_MAX_MAX = 1048576;
export const GRATE_DURATION_MAX = 2147483648;
export const GRATE_BURST_MAX = 1048576;

export const GREAP_LIMIT_MAX = 1000;

export const GREASSIGN_REASSIGNED = 1;
export const GREASSIGN_NOOP = 0;
export const GREASSIGN_NOT_FOUND = -1;
export const GREASSIGN_NOT_PENDING = -2;

export const GWCLAIM_LEASE_MS_MAX = 2147483648;

export const GWEIGHT_WEIGHT_MAX = 1000000;

export const LANEJOBS_MOST_MAX = 10000;
export const LANEJOBS_TOO_MANY = -1;

export const LANES_N_MAX = 1000;
export const LANES_ITEM_SIZE = 0;
export const LANES_ITEM_LANES = 1;

export const LANESTATUS_ITEM_NOW = 0;
export const LANESTATUS_ITEM_LANES = 1;

export const LINEDUE_OVERDUE_MS_MAX = 2147483648;
export const LINEDUE_ITEM_DUE_MS = 0;
export const LINEDUE_ITEM_LINE_COUNT = 1;
export const LINEDUE_ITEM_LINES = 2;

export const LINEJOIN_LEVEL_MAX = 100;
export const LINEJOIN_COST_MAX = 1000000000000;

export const LINENEXT_COUNT_MAX = 16;
export const LINENEXT_CHECK_MS_MAX = 2147483648;
export const LINENEXT_ITEM_RELEASED = 0;
export const LINENEXT_ITEM_LENGTH = 1;
export const LINENEXT_ITEM_NEXT_COST = 2;
export const LINENEXT_ITEM_IS_CUT_SHORT = 3;

export const PADJUST_PAUSE_MS_MAX = 31622400000;
export const PADJUST_REFUND_MAX = 1000000000000;
export const PADJUST_REST_MAX = 32;

export const PERMIT_LEASE_MS_MAX = 2147483648;
export const PERMIT_HELD_MS_MAX = 2147483648;

export const POFFER_COST_MAX = 1000000000000;
export const POFFER_CONCURRENCY_MAX = 100000;
export const POFFER_POLL_MS_MAX = 2147483648;
export const POFFER_REST_MAX = 32;
export const POFFER_ITEM_RESERVED = 0;
export const POFFER_ITEM_ASK_AGAIN_MS = 1;
export const POFFER_ITEM_ONLY_LANE = 2;

export const PSTATUS_REST_MAX = 32;
export const PSTATUS_ITEM_HELD = 0;
export const PSTATUS_ITEM_IN_PLACE = 1;
export const PSTATUS_ITEM_PAUSED_MS = 2;
export const PSTATUS_ITEM_REMAINING = 3;
export const PSTATUS_ITEM_QUEUES = 4;

export const PTAKE_COST_MAX = 1000000000000;
export const PTAKE_CONCURRENCY_MAX = 100000;
export const PTAKE_LEASE_MS_MAX = 2147483648;
export const PTAKE_WAIT_MS_MAX = 2147483648;
export const PTAKE_REST_MAX = 32;
export const PTAKE_ITEM_OUTCOME = 0;
export const PTAKE_ITEM_MS = 1;

export const BULK_REST_MAX = 100;

export const CLEAN_REST_MAX = 1000;
export const CLEAN_ITEM_REMOVED = 0;
export const CLEAN_ITEM_OWING = 1;

export const DRAIN_BUDGET_MAX = 1000;

export const LIMITS_CONCURRENCY_MAX = 2147483648;
export const LIMITS_MAX_MAX = 1048576;
export const LIMITS_DURATION_MAX = 2147483648;
export const LIMITS_BURST_MAX = 1048576;

export const OBLITERATE_BUDGET_MAX = 1000;
export const OBLITERATE_OK = 0;
export const OBLITERATE_MORE = 1;

export const PASTDROP_COUNT_MAX = 250;

export const PASTNOTE_MS_MAX = 4000000000000;

export const PASTSTAGE_REST_MAX = 1000;

export const PLAINJOBS_REST_MAX = 100;

export const PRIORITY_PRIORITY_MAX = 2097152;
export const PRIORITY_OK = 1;
export const PRIORITY_GONE = -1;

export const REPAIR_GONE = 0;
export const REPAIR_MENDED = 1;
export const REPAIR_LEFT = 2;

export const RESCHEDULE_OK = 1;
export const RESCHEDULE_GONE = -1;

export const WPAUSE_OK = 1;
export const WPAUSE_UNCHANGED = 0;
export const WPAUSE_GONE = -1;

export const EXAMINE_ITEM_NOW = 0;
export const EXAMINE_ITEM_LANE = 1;
export const EXAMINE_THROTTLE_NONE = 0;
export const EXAMINE_THROTTLE_THROTTLED = 1;
export const EXAMINE_THROTTLE_THROTTLED_WITHOUT_LIMIT = 2;
export const EXAMINE_ITEM_DEDUP = 2;
export const EXAMINE_ITEM_JOBS = 3;

export const EXPLAIN_ITEM_NOW = 0;
export const EXPLAIN_ITEM_STATE = 1;
export const EXPLAIN_ITEM_SCORE = 2;
export const EXPLAIN_ITEM_RANK = 3;
export const EXPLAIN_ITEM_IS_PAUSED = 4;
export const EXPLAIN_ITEM_ACTIVE = 5;
export const EXPLAIN_ITEM_ATTEMPTS = 6;
export const EXPLAIN_ITEM_NAME = 7;
export const EXPLAIN_ITEM_LANE = 8;
export const EXPLAIN_ITEM_OWNER = 9;
export const EXPLAIN_ITEM_LAST_ERROR = 10;
export const EXPLAIN_ITEM_STALLED = 11;
export const EXPLAIN_ITEM_DEFERRED = 12;
export const EXPLAIN_ITEM_CANCEL = 13;

export const ADVANCE_ADVANCED = 1;
export const ADVANCE_ABSENT = 0;

export const DUE_CRON_OFFSET_MAX = 100000;
export const DUE_REPEAT_OFFSET_MAX = 100000;
export const DUE_LIMIT_MAX = 1000;
export const DUE_ITEM_NOW = 0;
export const DUE_ITEM_NEXT_AT = 1;
export const DUE_ITEM_ENTRIES = 2;

export const FIRE_SKIPPED_MAX = 1000000000;
export const FIRE_FIRED = 1;
export const FIRE_OVERLAPPING = 2;
export const FIRE_HELD = 3;
export const FIRE_NOT_DUE = 0;
export const FIRE_GONE = -1;

export const FIRENOW_FIRED = 1;
export const FIRENOW_OVERLAPPING = 2;
export const FIRENOW_HELD = 3;
export const FIRENOW_NOT_DUE = 0;
export const FIRENOW_GONE = -1;

export const IDSUFFIX_SUFFIX_MAX = 1048575;

export const REPEAT_ADDED = 1;
export const REPEAT_UNCHANGED = 0;
export const REPEAT_REPLACED = 2;

export const RPAUSE_DONE = 1;
export const RPAUSE_CHANGED = 0;
export const RPAUSE_GONE = -1;

export const SHOW_REST_MAX = 100;

export const SKIP_SKIPPED_MAX = 1000000000;
export const SKIP_SKIPPED = 1;
export const SKIP_CHANGED = 0;
export const SKIP_GONE = -1;

export const UNREPEAT_CANCELLED = 1;
export const UNREPEAT_ABSENT = 0;

export const SASKED_WAIT_MS_MAX = 2147483648;
export const SASKED_ITEM_JOB_ID = 0;
export const SASKED_ITEM_OUTCOME = 1;

export const SFINISH_MAX_ATTEMPTS_MAX = 2147483648;

export const SPOLL_REST_MAX = 1000;
export const SPOLL_GONE = -1;
export const SPOLL_ITEM_NOW = 0;
export const SPOLL_ITEM_CANCEL_REASON = 1;
export const SPOLL_ITEM_VERSION = 2;
export const SPOLL_ITEM_MESSAGES = 3;
export const SPOLL_ITEM_CHILDREN = 4;

export const SREAD_GONE = -1;
export const SREAD_ITEM_NOW = 0;
export const SREAD_ITEM_CANCEL_REASON = 1;
export const SREAD_ITEM_STATE = 2;
export const SREAD_ITEM_FIELDS = 3;

export const SSAVE_ITEM_NOW = 0;
export const SSAVE_ITEM_CANCEL_REASON = 1;
export const SSAVE_ITEM_UNREAD = 2;

export const SSEND_BUFFERED_MAX = 1000;
export const SSEND_BUFFERED_BYTES_MAX = 16777216;
export const SSEND_ASK_PREFIX = "%ak:";
