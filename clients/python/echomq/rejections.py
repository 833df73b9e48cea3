"""Says why the server has rejected a call. Its reply is only a text, which this file reads for the others."""

import re

REASONS = {
    "stale": re.compile(r"\AEMQSTA(?:LE|TE)"),
    "full": re.compile("EMQFULL"),
    "moved": re.compile(r"\AMOVED "),
    "try_again": re.compile(r"\ATRYAGAIN"),
    "unknown_command": re.compile("unknown command"),
    "key_count": re.compile(r"takes \d+ keys"),
    "bad_argument": re.compile("bad argument"),
    "cluster_disabled": re.compile("cluster support disabled"),
    "cluster_unavailable": re.compile(r"\Amax number of clients| while the cluster is down"),
}
"""The first match counts."""


def reason_of(error: BaseException) -> str | None:
    text = str(error)
    return next((reason for reason, pattern in REASONS.items() if pattern.search(text)), None)
