/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Verb } from "../protocol/verbs.generated.ts";
import { child } from "./flow/child.ts";
import { expect } from "./flow/expect.ts";
import { fadd } from "./flow/fadd.ts";
import { fclear } from "./flow/fclear.ts";
import { fdeliver } from "./flow/fdeliver.ts";
import { fedit } from "./flow/fedit.ts";
import { ffail } from "./flow/ffail.ts";
import { flow } from "./flow/flow.ts";
import { fpage } from "./flow/fpage.ts";
import { hold } from "./flow/hold.ts";
import { park } from "./flow/park.ts";
import { ack } from "./job/ack.ts";
import { admit } from "./job/admit.ts";
import { bclaim } from "./job/bclaim.ts";
import { cancel } from "./job/cancel.ts";
import { claim } from "./job/claim.ts";
import { complete } from "./job/complete.ts";
import { cycle } from "./job/cycle.ts";
import { delay } from "./job/delay.ts";
import { dtrim } from "./job/dtrim.ts";
import { edit } from "./job/edit.ts";
import { enqueue } from "./job/enqueue.ts";
import { extend } from "./job/extend.ts";
import { extendm } from "./job/extendm.ts";
import { giveback } from "./job/giveback.ts";
import { htrim } from "./job/htrim.ts";
import { log } from "./job/log.ts";
import { maintain } from "./job/maintain.ts";
import { measure } from "./job/measure.ts";
import { nack } from "./job/nack.ts";
import { oopen } from "./job/oopen.ts";
import { otrim } from "./job/otrim.ts";
import { overdue } from "./job/overdue.ts";
import { owatch } from "./job/owatch.ts";
import { owned } from "./job/owned.ts";
import { owrite } from "./job/owrite.ts";
import { progress } from "./job/progress.ts";
import { promote } from "./job/promote.ts";
import { put } from "./job/put.ts";
import { reap } from "./job/reap.ts";
import { relay } from "./job/relay.ts";
import { release } from "./job/release.ts";
import { remove } from "./job/remove.ts";
import { reprocess } from "./job/reprocess.ts";
import { result } from "./job/result.ts";
import { retry } from "./job/retry.ts";
import { schedule } from "./job/schedule.ts";
import { sweep } from "./job/sweep.ts";
import { take } from "./job/take.ts";
import { tprune } from "./job/tprune.ts";
import { turn } from "./job/turn.ts";
import { update } from "./job/update.ts";
import { gbclaim } from "./lane/gbclaim.ts";
import { gcap } from "./lane/gcap.ts";
import { gclaim } from "./lane/gclaim.ts";
import { gdefaults } from "./lane/gdefaults.ts";
import { gdrain } from "./lane/gdrain.ts";
import { genqueue } from "./lane/genqueue.ts";
import { gindex } from "./lane/gindex.ts";
import { glimit } from "./lane/glimit.ts";
import { gorder } from "./lane/gorder.ts";
import { gpause } from "./lane/gpause.ts";
import { grate } from "./lane/grate.ts";
import { greap } from "./lane/greap.ts";
import { greassign } from "./lane/greassign.ts";
import { gresume } from "./lane/gresume.ts";
import { greview } from "./lane/greview.ts";
import { groute } from "./lane/groute.ts";
import { gwclaim } from "./lane/gwclaim.ts";
import { gweight } from "./lane/gweight.ts";
import { lanecounts } from "./lane/lanecounts.ts";
import { lanejobs } from "./lane/lanejobs.ts";
import { lanes } from "./lane/lanes.ts";
import { lanestatus } from "./lane/lanestatus.ts";
import { linedue } from "./limiter/linedue.ts";
import { linejoin } from "./limiter/linejoin.ts";
import { linenext } from "./limiter/linenext.ts";
import { padjust } from "./limiter/padjust.ts";
import { permit } from "./limiter/permit.ts";
import { poffer } from "./limiter/poffer.ts";
import { pstatus } from "./limiter/pstatus.ts";
import { ptake } from "./limiter/ptake.ts";
import { bulk } from "./operator/bulk.ts";
import { clean } from "./operator/clean.ts";
import { drain } from "./operator/drain.ts";
import { halt } from "./operator/halt.ts";
import { limits } from "./operator/limits.ts";
import { obliterate } from "./operator/obliterate.ts";
import { pastdrop } from "./operator/pastdrop.ts";
import { pastnote } from "./operator/pastnote.ts";
import { pastpolicy } from "./operator/pastpolicy.ts";
import { pastrestore } from "./operator/pastrestore.ts";
import { paststage } from "./operator/paststage.ts";
import { plainjobs } from "./operator/plainjobs.ts";
import { priority } from "./operator/priority.ts";
import { purge } from "./operator/purge.ts";
import { qpause } from "./operator/qpause.ts";
import { qresume } from "./operator/qresume.ts";
import { repair } from "./operator/repair.ts";
import { reschedule } from "./operator/reschedule.ts";
import { wpause } from "./operator/wpause.ts";
import { counts } from "./read/counts.ts";
import { examine } from "./read/examine.ts";
import { explain } from "./read/explain.ts";
import { maxed } from "./read/maxed.ts";
import { ratettl } from "./read/ratettl.ts";
import { state } from "./read/state.ts";
import { advance } from "./repeat/advance.ts";
import { due } from "./repeat/due.ts";
import { fire } from "./repeat/fire.ts";
import { firenow } from "./repeat/firenow.ts";
import { idsuffix } from "./repeat/idsuffix.ts";
import { upsertRepeat } from "./repeat/repeat.ts";
import { rpause } from "./repeat/rpause.ts";
import { show } from "./repeat/show.ts";
import { skip } from "./repeat/skip.ts";
import { unrepeat } from "./repeat/unrepeat.ts";
import type { Transition } from "./server.ts";
import { samend } from "./steps/samend.ts";
import { sasked } from "./steps/sasked.ts";
import { scharge } from "./steps/scharge.ts";
import { sfinish } from "./steps/sfinish.ts";
import { snote } from "./steps/snote.ts";
import { spark } from "./steps/spark.ts";
import { spoll } from "./steps/spoll.ts";
import { sread } from "./steps/sread.ts";
import { sreset } from "./steps/sreset.ts";
import { sresume } from "./steps/sresume.ts";
import { srewind } from "./steps/srewind.ts";
import { ssave } from "./steps/ssave.ts";
import { ssend } from "./steps/ssend.ts";
import { sstart } from "./steps/sstart.ts";
import { sappend } from "./stream/sappend.ts";
import { sleave } from "./stream/sleave.ts";

/** All transitions by command name. */
export const TRANSITIONS: Readonly<Record<Verb, Transition>> = {
  CHILD: child,
  EXPECT: expect,
  FADD: fadd,
  FCLEAR: fclear,
  FDELIVER: fdeliver,
  FEDIT: fedit,
  FFAIL: ffail,
  FLOW: flow,
  FPAGE: fpage,
  HOLD: hold,
  PARK: park,
  ACK: ack,
  ADMIT: admit,
  BCLAIM: bclaim,
  CANCEL: cancel,
  CLAIM: claim,
  COMPLETE: complete,
  CYCLE: cycle,
  DELAY: delay,
  DTRIM: dtrim,
  EDIT: edit,
  ENQUEUE: enqueue,
  EXTEND: extend,
  EXTENDM: extendm,
  GIVEBACK: giveback,
  HTRIM: htrim,
  LOG: log,
  MAINTAIN: maintain,
  MEASURE: measure,
  NACK: nack,
  OOPEN: oopen,
  OTRIM: otrim,
  OVERDUE: overdue,
  OWATCH: owatch,
  OWNED: owned,
  OWRITE: owrite,
  PROGRESS: progress,
  PROMOTE: promote,
  PUT: put,
  REAP: reap,
  RELAY: relay,
  RELEASE: release,
  REMOVE: remove,
  REPROCESS: reprocess,
  RESULT: result,
  RETRY: retry,
  SCHEDULE: schedule,
  SWEEP: sweep,
  TAKE: take,
  TPRUNE: tprune,
  TURN: turn,
  UPDATE: update,
  GBCLAIM: gbclaim,
  GCAP: gcap,
  GCLAIM: gclaim,
  GDEFAULTS: gdefaults,
  GDRAIN: gdrain,
  GENQUEUE: genqueue,
  GINDEX: gindex,
  GLIMIT: glimit,
  GORDER: gorder,
  GPAUSE: gpause,
  GRATE: grate,
  GREAP: greap,
  GREASSIGN: greassign,
  GRESUME: gresume,
  GREVIEW: greview,
  GROUTE: groute,
  GWCLAIM: gwclaim,
  GWEIGHT: gweight,
  LANECOUNTS: lanecounts,
  LANEJOBS: lanejobs,
  LANES: lanes,
  LANESTATUS: lanestatus,
  LINEDUE: linedue,
  LINEJOIN: linejoin,
  LINENEXT: linenext,
  PADJUST: padjust,
  PERMIT: permit,
  POFFER: poffer,
  PSTATUS: pstatus,
  PTAKE: ptake,
  BULK: bulk,
  CLEAN: clean,
  DRAIN: drain,
  HALT: halt,
  LIMITS: limits,
  OBLITERATE: obliterate,
  PASTDROP: pastdrop,
  PASTNOTE: pastnote,
  PASTPOLICY: pastpolicy,
  PASTRESTORE: pastrestore,
  PASTSTAGE: paststage,
  PLAINJOBS: plainjobs,
  PRIORITY: priority,
  PURGE: purge,
  QPAUSE: qpause,
  QRESUME: qresume,
  REPAIR: repair,
  RESCHEDULE: reschedule,
  WPAUSE: wpause,
  COUNTS: counts,
  EXAMINE: examine,
  EXPLAIN: explain,
  MAXED: maxed,
  RATETTL: ratettl,
  STATE: state,
  ADVANCE: advance,
  DUE: due,
  FIRE: fire,
  FIRENOW: firenow,
  IDSUFFIX: idsuffix,
  REPEAT: upsertRepeat,
  RPAUSE: rpause,
  SHOW: show,
  SKIP: skip,
  UNREPEAT: unrepeat,
  SAMEND: samend,
  SASKED: sasked,
  SCHARGE: scharge,
  SFINISH: sfinish,
  SNOTE: snote,
  SPARK: spark,
  SPOLL: spoll,
  SREAD: sread,
  SRESET: sreset,
  SRESUME: sresume,
  SREWIND: srewind,
  SSAVE: ssave,
  SSEND: ssend,
  SSTART: sstart,
  SAPPEND: sappend,
  SLEAVE: sleave,
};
