"""Ctrl-C and SIGTERM end a run at once, except while something is moved into place."""

import contextlib
import signal

import pytest

from feitian_sim.experiments.results.signals import Terminated, raise_if_requested, raise_on_signals
from feitian_sim.kernel.signals import defer_signals


def test_sigterm_is_an_interruption_of_its_own() -> None:
    with pytest.raises(Terminated), raise_on_signals():
        signal.raise_signal(signal.SIGTERM)


def test_ctrl_c_is_a_keyboard_interrupt() -> None:
    with pytest.raises(KeyboardInterrupt) as caught, raise_on_signals():
        signal.raise_signal(signal.SIGINT)
    assert not isinstance(caught.value, Terminated)


def test_a_swallowed_interruption_is_remembered() -> None:
    with raise_on_signals():
        with contextlib.suppress(KeyboardInterrupt):
            signal.raise_signal(signal.SIGTERM)
        with pytest.raises(Terminated):
            raise_if_requested()
    raise_if_requested()


def test_a_deferred_interruption_comes_after_the_block() -> None:
    steps = []

    def work() -> None:
        with raise_on_signals():
            with defer_signals():
                signal.raise_signal(signal.SIGTERM)
                steps.append("whole")
            steps.append("never")

    with pytest.raises(Terminated):
        work()
    assert steps == ["whole"]


def test_handlers_are_put_back() -> None:
    before = signal.getsignal(signal.SIGTERM)
    with raise_on_signals(), defer_signals():
        pass
    assert signal.getsignal(signal.SIGTERM) is before


@pytest.mark.filterwarnings("error::pytest.PytestUnraisableExceptionWarning")
def test_a_signal_in_a_destructor_prints_no_traceback() -> None:
    class Writer:
        def __del__(self) -> None:
            signal.raise_signal(signal.SIGTERM)

    with raise_on_signals():
        Writer()
        with pytest.raises(Terminated):
            raise_if_requested()
