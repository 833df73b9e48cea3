"""Add and process EchoMQ jobs from Python."""

from .async_queue import AsyncQueue
from .errors import EchoMQError, UnrecoverableError
from .job import Job
from .lost_parts import LostResult
from .options import Deduplication, JobOptions
from .queue import Queue
from .waits import RateLimitError, Snooze
from .worker import Worker

__all__ = [
    "AsyncQueue",
    "Deduplication",
    "EchoMQError",
    "Job",
    "JobOptions",
    "LostResult",
    "Queue",
    "RateLimitError",
    "Snooze",
    "UnrecoverableError",
    "Worker",
]
