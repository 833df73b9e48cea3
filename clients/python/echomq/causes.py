"""Why a job was told to stop (docs/protocol/history.md).

Releases up to 0.12.0 record only a text, and neither write nor clear `cancel_cause`. That field therefore ends with the
reason that it describes, and counts only while `cancel` has that reason.
"""

STOP_FIELDS = ("cancel", "cancel_cause", "withdrawn")


def cause_in_text(text: bytes) -> str | None:
    """The only reader of a stored text: returns the cause for which EchoMQ writes it."""
    return {
        b"deadline exceeded": "deadline",
        b"its deadline has passed": "call_deadline",
        b"no reason was given": "requested",
    }.get(text)


def stop_cause(reason: bytes | None, record: bytes | None, withdrawn: bytes | None) -> str | None:
    """Decodes `STOP_FIELDS` to `requested`, `deadline` or `call_deadline`, or `None` if the job was not cancelled."""
    if reason is None:
        return None
    cause, _, stamp = (record or b"").partition(b" ")
    if cause and stamp == reason:
        return cause.decode()
    return (withdrawn != reason and cause_in_text(reason)) or "requested"
