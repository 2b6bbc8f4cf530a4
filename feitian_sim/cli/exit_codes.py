"""Exit codes of the command."""

from enum import IntEnum


class ExitCode(IntEnum):
    """Exit code of a ``feitian`` process."""

    DONE = 0
    #: An expectation, an invariant or a validation did not hold.
    FAILED = 1
    #: Wrong usage, rejected input, or a problem of the environment (a folder that cannot be written, a full disk).
    REJECTED = 2
    #: An internal error: a bug of this program.
    INTERNAL = 3
    #: A sweep finished, but some of its runs failed.
    SOME_FAILED = 4
    #: Ctrl-C.
    INTERRUPTED = 130
    #: SIGTERM.
    TERMINATED = 143
