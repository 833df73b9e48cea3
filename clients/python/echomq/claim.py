"""The jobs in the reply to a claim (spec/job/turn.json)."""

from contextlib import suppress
from typing import Any, NamedTuple

from .errors import EchoMQError
from .payload import decode

WIDTH = 8


class Claim(NamedTuple):
    id: str
    token: int
    payload: bytes
    name: str
    options: dict[str, Any]
    lane: str | None
    stalls: int
    interruptions: int
    expires_at: int | None
    """The end of the time to live that this claim has deleted, in Unix ms."""

    @property
    def attempt(self) -> int:
        return self.token - self.stalls - self.interruptions


def read_claims(jobs: list[Any], expiries: list[Any]) -> list[Claim]:
    expiry_of = dict(zip(expiries[::3], expiries[1::3], strict=True))
    claims = []
    for start in range(0, len(jobs), WIDTH):
        job_id, token, payload, name, options, lane, stalls, interruptions = jobs[start : start + WIDTH]
        claim = Claim(
            id=job_id.decode(),
            token=token,
            payload=payload,
            name=name.decode(errors="replace") or "default",
            options=_read_options(options),
            lane=lane.decode(errors="replace") or None,
            stalls=int(stalls or 0),
            interruptions=int(interruptions or 0),
            expires_at=expiry_of.get(job_id),
        )
        claims.append(claim)
    return claims


def _read_options(stored: bytes) -> dict[str, Any]:
    with suppress(EchoMQError):
        if stored and isinstance(options := decode(stored), dict):
            return options
    return {}
