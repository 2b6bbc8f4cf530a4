"""The retry helper of set-ups, and the error code of an expired capability."""

from typing import Any

import pytest

from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kuafu import CallError
from feitian_sim.runtime.retry import retry_setup
from feitian_sim.runtime.service_error import CAPABILITY_EXPIRED, ServiceError, choose_denial_code


def run_setup(errors: list[ServiceError], codes: tuple[str, ...] | None, attempt_s: int = 0) -> list[float]:
    """Return the start of each attempt, in seconds."""
    sim, starts = Simulation(seed=1), []

    def attempt() -> Any:
        starts.append(sim.now / SECOND)
        yield sim.timeout(attempt_s * SECOND)
        if errors:
            raise errors.pop(0)

    sim.process(retry_setup(sim, attempt, ServiceError, codes))
    sim.run_until(60 * SECOND)
    return starts


def test_listed_codes_and_expiry_are_retried() -> None:
    assert run_setup([ServiceError("Busy"), ServiceError(CAPABILITY_EXPIRED)], ("Busy",)) == [0, 1, 2]


def test_the_time_of_an_attempt_counts_towards_the_interval() -> None:
    assert run_setup([ServiceError("Timeout")], None, attempt_s=3) == [0, 3]


def test_the_text_of_an_error_does_not_matter() -> None:
    with pytest.raises(ServiceError, match="Forbidden"):
        run_setup([ServiceError("Forbidden", "the token: expired")], ("Busy",))


@pytest.mark.parametrize(
    ("kind", "text", "code"),
    [("denied", "expired", CAPABILITY_EXPIRED), ("denied", "revoked", "Forbidden"), ("remote", "expired", "Forbidden")],
)
def test_only_a_denial_for_expiry_has_its_code(kind: Any, text: str, code: str) -> None:
    assert choose_denial_code(CallError(kind, "tcp://r0/m0:1", text), "Forbidden") == code
