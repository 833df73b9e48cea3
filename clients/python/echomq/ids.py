"""Encodes job IDs (spec/ids.json), and custom ones (docs/protocol/jobs.md)."""

import re
import string
from typing import Literal

from .errors import EchoMQError

ALPHABET = string.digits + string.ascii_uppercase + string.ascii_lowercase
WEIGHTS = [62**place for place in range(10, -1, -1)]
EPOCH_MS = 1_704_067_200_000
ID_MAX = "JOBAzL8n0Y58m7"
ALIAS_BYTES_MAX = 252
NODES = 1024
POSITIONS_PER_NODE = 2048
POSITIONS = NODES * POSITIONS_PER_NODE


def job_id(unix_ms: int, counter: int) -> str:
    """Returns the ID for a server time and a reply of `HINCRBY {emq}:ids next 1`."""
    node, offset = divmod((counter - 1) % POSITIONS, POSITIONS_PER_NODE)
    number = (unix_ms - EPOCH_MS) << 22 | node << 12 | (2048 + offset)
    return "JOB" + "".join([ALPHABET[number // weight % 62] for weight in WEIGHTS])


def created_at(job_id: str) -> int:
    """Returns the Unix time in an ID, in milliseconds."""
    number = 0
    for digit in job_id[3:]:
        number = number * 62 + ALPHABET.find(digit)
    return (number >> 22) + EPOCH_MS


def is_job_id(text: object) -> bool:
    """Whether this is a generated ID, and not a custom `job_id`."""
    return isinstance(text, str) and re.fullmatch("JOB[0-9A-Za-z]{11}", text) is not None and text <= ID_MAX


def alias_name(alias: str | int, kind: Literal["id", "rs"]) -> str:
    """Returns the name that maps a `job_id` to its job (`id`) or its kept result (`rs`)."""
    if is_job_id(alias):
        raise EchoMQError("invalid_job_id", f"{alias!r} looks like a generated ID: choose another job_id")
    escaped = re.sub("[%{}\0]", lambda found: f"%{ord(found[0]):02X}", str(alias))
    is_text = isinstance(alias, str | int) and type(alias) is not bool and not re.search("[\ud800-\udfff]", escaped)
    if not is_text or not 0 < len(escaped.encode()) <= ALIAS_BYTES_MAX:
        raise EchoMQError("invalid_job_id", f"A job_id must be an int, or a str of 1 to 252 bytes, not {alias!r}")
    return f"%{kind}:{escaped}"
