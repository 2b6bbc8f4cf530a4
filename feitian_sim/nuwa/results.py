"""Results of operations: an answer holds a value or one of the known errors. Errors are answers, not exceptions."""

from typing import Any

from feitian_sim.kernel import record

#: Every kind of error, with its meaning.
ERRORS = {
    "bad-path": "the path is none",
    "no-node": "there is nothing at the path",
    "no-parent": "the directory in which it would stand is not there",
    "exists": "there is something at the path already",
    "bad-version": "the version is another one",
    "not-empty": "the directory is not empty",
    "too-large": "the value is larger than any may be",
    "is-directory": "a directory has no value",
    "ephemeral-parent": "what belongs to a session has nothing below it",
    "session-expired": "the session is over",
    "no-leader": "no leader is known at the moment",
    "detached": "the client is not connected to this server any more, and must say again what it watches",
    "other-cell": "the name is of another cell",
    "bad-request": "the request means nothing",
    "denied": "the guard did not let it through",
    "uncertain": "a retry was denied, and an earlier attempt of the write may have taken effect",
}
#: The errors that servers answer. A client finds the other three by itself.
SERVER_ERRORS = tuple(error for error in ERRORS if error not in ("other-cell", "denied", "uncertain"))


@record
class Stat:
    """A file's or directory's properties apart from its value. Numbers called ``zxid`` are slots of the log."""

    created_zxid: int
    modified_zxid: int
    version: int
    creator: str
    created_ns: int
    modified_ns: int
    session: int
    children: int


@record
class Answer:
    """Result of an operation. ``error``: empty on success. ``zxid``: log slot of the state it reflects."""

    zxid: int
    value: Any = None
    error: str = ""
    text: str = ""

    @property
    def ok(self) -> bool:
        """Whether it succeeded."""
        return not self.error

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        value = self.value
        if isinstance(value, bytes):
            return 128 + len(value)
        if isinstance(value, tuple):
            return 128 + _count_characters(value) + 8 * len(value)
        return 192


def _count_characters(items: tuple[Any, ...]) -> int:
    try:
        # Each of n candidates for a lock reads n names, so strings are measured in one step.
        return len("".join(items))
    except TypeError:
        return sum(len(str(item)) for item in items)


def make_error(zxid: int, error: str, text: str = "") -> Answer:
    """An answer with one of the known errors."""
    assert error in ERRORS, f"{error!r} is no kind of error"
    return Answer(zxid, None, error, text or ERRORS[error])
