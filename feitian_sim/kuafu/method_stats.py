"""Counters for each message class, updated by every call and emitted as facts at the end of a run."""

from __future__ import annotations

#: Name of the project's top-level package.
_PROJECT = __name__.partition(".")[0]


def method_name(message_class: type) -> str:
    """Name of a message class with its subsystem, such as ``pangu.Heartbeat`` or ``oss.ListParts``.

    For a user-defined class the prefix is the last part of its module's name.
    """
    module = message_class.__module__.replace(f"{_PROJECT}.services.", f"{_PROJECT}.").split(".")
    part = module[1] if module[0] == _PROJECT else module[-1]
    return f"{part}.{message_class.__name__}"


class Method:
    """Counters of one message class."""

    __slots__ = ("answered", "calls", "expired", "failed", "latency_ns", "name", "sent_bytes", "told")

    def __init__(self, name: str) -> None:
        self.name = name
        self.calls = 0
        self.told = 0
        self.answered = 0
        self.failed = 0
        #: Requests that arrived after their deadline.
        self.expired = 0
        self.sent_bytes = 0
        #: Sum over the answered calls.
        self.latency_ns = 0
