"""Generates job IDs (spec/ids.json)."""

import string

ALPHABET = string.digits + string.ascii_uppercase + string.ascii_lowercase
EPOCH_MS = 1_704_067_200_000


def job_id(unix_ms: int, counter: int) -> str:
    """Returns the ID for a server time and a reply of `HINCRBY {emq}:ids next 1`."""
    node, offset = divmod((counter - 1) % 2**21, 2048)
    number = (unix_ms - EPOCH_MS) << 22 | node << 12 | (2048 + offset)
    return "JOB" + "".join(ALPHABET[number // 62**place % 62] for place in range(10, -1, -1))


def created_at(job_id: str) -> int:
    """Returns the Unix time in an ID, in milliseconds."""
    number = sum(ALPHABET.find(digit) * 62**place for place, digit in enumerate(reversed(job_id[3:])))
    return (number >> 22) + EPOCH_MS
