"""Encodes payloads and results as plain JSON (docs/protocol/payload.md)."""

import io
import json
from typing import Any

from .errors import EchoMQError, message_of

PAYLOAD_BYTES_MAX = 16 * 2**20
HEADER_MARK = b"\xffemq"
LOST_VALUE = "echomq.damaged"
DROPPED_RESULT = HEADER_MARK + b"\x0eechomq.dropped"
"""Starts the stand-in for a result that could not be stored. The reason follows."""


def _to_plain(value: Any) -> object:
    """Converts the arrays and numbers of NumPy, PyTorch and similar libraries."""
    if hasattr(value, "tolist"):
        return value.tolist()
    advice = '. Use its model_dump(mode="json")' if hasattr(value, "model_dump") else ""
    raise TypeError(f"it contains an object of type {type(value).__name__}{advice}")


_ENCODER = json.JSONEncoder(separators=(",", ":"), ensure_ascii=False, allow_nan=False, default=_to_plain)


def _encode_in_pieces(value: object) -> str:
    text = io.StringIO()
    text.writelines(_ENCODER.iterencode(value))
    return text.getvalue()


def encode(value: object, *, shares_gil: bool = False) -> bytes:
    """`shares_gil` is slower, but lets other threads run meanwhile, such as that of an event loop."""
    try:
        text = _encode_in_pieces(value) if shares_gil else _ENCODER.encode(value)
    except Exception as error:  # Also whatever a `tolist` method raises.
        raise EchoMQError("invalid_payload", f"The value cannot be encoded as JSON: {message_of(error)}") from None
    # JavaScript strings can contain half of a surrogate pair, which only a JSON escape can represent.
    encoded = text.encode(errors="backslashreplace")
    if len(encoded) > PAYLOAD_BYTES_MAX:
        raise EchoMQError("payload_too_large", f"The value has {len(encoded)} bytes, but the limit is 16 MiB")
    return encoded


def decode(payload: bytes) -> Any:
    if payload.startswith(DROPPED_RESULT):
        return None
    if payload.startswith(HEADER_MARK) and len(payload) > 4:
        end = 5 + payload[4]
        codec, payload = payload[5:end].decode(errors="replace"), payload[end:]
        if codec == LOST_VALUE:
            message = "The value was damaged on the folder's disk, and is lost: add the job again, or restore a backup"
            raise EchoMQError("folder_damaged", message)
        if codec != "json":
            message = f"The payload is encoded as {codec!r}, but the Python client reads only JSON: remove the codec"
            raise EchoMQError("unknown_codec", message)
    try:
        return json.loads(payload.decode())
    except (ValueError, RecursionError) as error:
        raise EchoMQError("invalid_payload", f"The payload is not valid JSON: {error}") from None
