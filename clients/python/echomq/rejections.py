"""Says why the server has rejected a call. Its reply is only a text, which this file reads for the others."""

import re

from valkey import exceptions

REASONS = {
    "job_gone": r"\AEMQSTALE job gone",
    "late_call": r"\AEMQSTALE the call arrived too late, at \d+\Z",
    "child_exists": r"\AEMQSTATE child exists .",
    "own_parent": r"\AEMQSTATE job is its own parent",
    "jobs_active": r"\AEMQSTATE active",
    "history_full": r"\AEMQBACKLOG history is full\Z",
    "lane_full": r"\AEMQBACKLOG no room in lane ",
    "key_denied": r"(?s)\A(?:NOPERM|ERR ACL failure|ERR The user).*emq:\{",
    "unreadable": "The folder could not read",
    "heap_full": r"\AOOM .* share of the heap",
    "disk_full": r"\AOOM .* share of the disk",
    "disk_nearly_full": r"\AOOM The folder's disk",
    "wrong_type": "WRONGTYPE",
    "not_primary": r"\b(?:UNBLOCKED|READONLY|MOVED|ASK|CLUSTERDOWN|cluster is down)\b",
    "bad_argument": "(?i)bad argument",
    "too_large": "(?i)invalid bulk length|max request size",
    "wrong_arity": "wrong number of arguments",
    "no_such_key": "no such key",
    "id_not_above_top": "equal or smaller than the target stream top item",
    "replica": "replica instances",
    "cluster_disabled": "cluster support disabled",
    "other_error": r"\AERR ",
}
"""The values of `details.reason` in Node.js, which a test compares with these. The first match counts."""

KINDS = {
    "stale": r"\AEMQSTA(?:LE|TE)",
    "full": "EMQFULL",
    "moved": r"\AMOVED ",
    "try_again": r"\ATRYAGAIN",
    "unknown_command": "unknown command",
    "script_denied": r"\A(?:ERR )?(?:ACL failure in script|The user executing the script can't)",
    "key_count": r"takes \d+ keys",
    "cluster_unavailable": r"\Amax number of clients| while the cluster is down",
}
"""What only this client tells apart."""

DROPPED_WORDS: dict[type[BaseException], str] = {
    exceptions.OutOfMemoryError: "OOM",
    exceptions.NoPermissionError: "NOPERM",
    exceptions.ReadOnlyError: "READONLY",
    exceptions.NoScriptError: "NOSCRIPT",
    exceptions.ExecAbortError: "EXECABORT",
}
"""valkey-py turns these first words of a reply into classes, and drops `ERR`."""
FIRST_WORD = re.compile(r"(?!ACL )[A-Z]{3,}(?: |\Z)")
SCRIPT_PREFIX = re.compile(r"\AError running script \(call to f_\w+\): (?:@user_script: ?\d+: )+-?")
"""Redis 6.2 puts this before the error of a command inside a script."""


def reason_of(error: BaseException) -> str | None:
    """Returns `None` unless the error is a rejection whose class and first word leave its cause open."""
    if not isinstance(error, exceptions.ResponseError):
        return None
    text = SCRIPT_PREFIX.sub("", str(error))
    word = DROPPED_WORDS.get(type(error), "" if FIRST_WORD.match(text) else "ERR")
    return _first_match(REASONS, f"{word} {text}".lstrip())


def kind_of(error: BaseException) -> str | None:
    return _first_match(KINDS, str(error))


def _first_match(patterns: dict[str, str], text: str) -> str | None:
    return next((name for name, pattern in patterns.items() if re.search(pattern, text)), None)
