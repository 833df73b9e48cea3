"""Keeps handlers from repeating their work while a full or evicting server refuses the jobs that they add.

After ten refused runs of one name in a row, its jobs are postponed without running. One still runs now and then, and
the first that is not refused ends the postponing (docs/operate/sizing.md#a-full-server).
"""

import random
import threading
import time
from collections import deque
from dataclasses import dataclass, field
from typing import NamedTuple

from . import throttled_log
from .claim import Claim
from .retries import RERUN_SECONDS_MAX, rerun_seconds

REFUSALS_MAX = 10
NAMES_MAX = 1000
IDS_MAX = 100


class Postponement(NamedTuple):
    slot_seconds: float
    """Each claim counts towards a rate limit, so the job first keeps its slot for as long as a refused run did."""
    delay_seconds: float


@dataclass
class Refusals:
    """The refused runs of one name, since its last run that was not refused."""

    count: int = 0
    total_seconds: float = 0
    ids: deque[str] = field(default_factory=lambda: deque(maxlen=IDS_MAX))
    trials: int = 0
    next_trial_at: float = 0
    untried_due_at: float = 0
    """When the last postponed job that is not in `ids` is due. Those go first, because they may add nothing."""


class PostponedNames:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._names: dict[str, Refusals] = {}

    def has(self, name: str) -> bool:
        """Whether the last run of this name was refused."""
        return name in self._names

    def check(self, claim: Claim) -> Postponement | None:
        """Returns None if the job may run now."""
        with self._lock:
            refusals = self._names.get(claim.name)
            if refusals is None or refusals.count < REFUSALS_MAX:
                return None
            now, run_seconds = time.monotonic(), refusals.total_seconds / refusals.count
            was_refused = claim.id in refusals.ids
            if now >= refusals.next_trial_at and not (was_refused and now < refusals.untried_due_at):
                # No job of the name has come for a long time, so the refusals are outdated.
                if now > refusals.next_trial_at + run_seconds + 3 * RERUN_SECONDS_MAX:
                    del self._names[claim.name]
                refusals.trials += 1
                refusals.next_trial_at = now + run_seconds + rerun_seconds(refusals.trials)
                return None
            # The jitter mixes the backlog, so that jobs that add nothing are not stuck behind those that are refused.
            delay_seconds = rerun_seconds(claim.interruptions + random.random())
            if not was_refused:
                refusals.untried_due_at = now + run_seconds + delay_seconds
            cause = "Jobs named %r are postponed, because a full or evicting server refuses the jobs that they add"
            cures = "Give it more memory, set noeviction, or check the queue's history database"
            throttled_log.warn(f"{cause}. {cures} (JOBS_POSTPONED)", claim.name)
            return Postponement(run_seconds, delay_seconds)

    def note_refusal(self, claim: Claim, run_seconds: float) -> None:
        with self._lock:
            refusals = self._names.setdefault(claim.name, Refusals())
            refusals.count += 1
            refusals.total_seconds += run_seconds
            refusals.ids.append(claim.id)
            refusals.next_trial_at = time.monotonic() + rerun_seconds(refusals.trials)
            if len(self._names) > NAMES_MAX:
                del self._names[next(iter(self._names))]

    def forget(self, name: str) -> None:
        """A run of this name has ended without a refusal."""
        with self._lock:
            self._names.pop(name, None)
