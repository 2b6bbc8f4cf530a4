"""What tests use instead of real time, so that none depends on the computer's speed."""

import cProfile
import time
from collections.abc import Callable
from dataclasses import dataclass

#: The limit of every wait. It only ends a test that hangs, so it is far above what any computer needs.
HANG_TIMEOUT_S = 900


@dataclass
class FakeClock:
    """Replaces a clock of the module ``time``. It advances only when the test changes ``now_s``."""

    now_s: float = 0.0

    def __call__(self) -> float:
        return self.now_s


def wait_until(condition: Callable[[], object]) -> None:
    """Poll until ``condition()`` is true."""
    deadline_s = time.monotonic() + HANG_TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline_s, "the condition never became true"
        time.sleep(0.02)


def count_calls(work: Callable[[], object]) -> int:
    """Return the number of function calls that ``work()`` makes, including those of built-in functions."""
    profile = cProfile.Profile()
    profile.runcall(work)
    return sum(entry.callcount for entry in profile.getstats())
