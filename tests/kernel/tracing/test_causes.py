"""A run with causes is the same run, and its chains are the true ones on simulations made by hand."""

from collections.abc import Callable
from typing import Any

import pytest

from feitian_sim.kernel import SECOND, Fact, Simulation, Timer, fact
from feitian_sim.kernel.tracing.cause_chain import CauseChains
from feitian_sim.kernel.tracing.causes import START, CausalSimulation, Causes


@fact("test.struck", is_root=True)
class Injected(Fact):
    target: str


@fact("test.given_up", due_to="{item.target} is silent")
class GivenUp(Fact):
    target: str


class Story:
    """A simulation with causes, in which functions name their steps."""

    def __init__(self) -> None:
        self.causes = Causes()
        self.sim = CausalSimulation(self.causes, seed=1)
        self.names: dict[int, str] = {START: "start"}

    def step(self, name: str, *then: tuple[int, Callable[[], object]]) -> Callable[[], None]:
        """A callback that marks its step and schedules others, each after some seconds."""

        def happen() -> None:
            self.mark(name)
            for delay_s, callback in then:
                self.sim.call_later(delay_s * SECOND, callback)

        return happen

    def mark(self, name: str) -> None:
        self.names[self.sim.cause] = name

    def chain(self, name: str, start_s: int | None = None, loads: tuple[str, ...] = ()) -> list[str]:
        """The names of the steps from this one back to the root."""
        step = next(number for number, known in self.names.items() if known == name)
        found = CauseChains(self.causes, loads).trace_back(step, None if start_s is None else start_s * SECOND)
        return [self.names[event.number] for event in found if event.number in self.names]


@pytest.fixture
def story() -> Story:
    return Story()


def test_what_is_scheduled_in_an_event_has_it_as_its_cause(story: Story) -> None:
    last, other = story.step("c"), story.step("x")
    story.sim.call_later(1, story.step("a", (1, story.step("b", (5, last))), (2, other)))
    story.sim.run()
    assert story.chain("c") == ["c", "b", "a", "start"]
    assert story.chain("x") == ["x", "a", "start"]


def test_a_process_continues_because_of_the_event_for_which_it_waits(story: Story) -> None:
    sim, bell = story.sim, story.sim.event()

    def waits() -> Any:
        story.mark("began")
        yield bell | sim.timeout(9 * SECOND)
        story.mark("woke")
        yield sim.timeout(SECOND)
        story.mark("ended")

    def ring() -> None:
        story.mark("rang")
        bell.succeed()

    sim.process(waits())
    sim.call_later(SECOND, story.step("a", (1, ring)))
    sim.run()
    assert story.chain("ended") == ["ended", "woke", "rang", "a", "start"]


def test_the_timer_of_a_paused_process_fires_because_it_resumes(story: Story) -> None:
    sim, owner = story.sim, story.sim.owner("paused")

    def resume() -> None:
        story.mark("resumed")
        owner.resume()

    owner.start_timer(2 * SECOND, story.step("late"))
    owner.start_timer(SECOND // 2, story.step("in time"))
    sim.call_later(SECOND, owner.pause)
    sim.call_later(5 * SECOND, resume)
    sim.run()
    assert story.chain("late") == ["late", "resumed", "start"]
    assert story.chain("in time") == ["in time", "start"]


def _served_after(story: Story, waits_s: int) -> None:
    """Work is asked for at 10 s and waits for other work, which was started long before and ends ``waits_s`` later."""
    sim, waiting = story.sim, []

    def request() -> None:
        story.mark("asked")
        waiting.append(sim.mark_queued(story.step("served", (2, story.step("answered")))))

    def free() -> None:
        story.mark("freed")
        waiting.pop()()

    sim.call_later(SECOND, story.step("other work", (9 + waits_s, free)))
    sim.call_later(10 * SECOND, request)
    sim.run()


def test_a_short_wait_in_a_queue_is_no_reason(story: Story) -> None:
    _served_after(story, waits_s=1)
    assert story.chain("answered", start_s=10) == ["answered", "served", "asked", "start"]


def test_a_long_wait_is_due_to_the_work_before(story: Story) -> None:
    _served_after(story, waits_s=5)
    assert story.chain("answered", start_s=10) == ["answered", "served", "freed", "other work", "start"]
    # Without a beginning there is nothing to measure the wait by.
    assert story.chain("answered") == ["answered", "served", "asked", "start"]


def test_a_queue_that_own_work_lets_continue_hides_no_step(story: Story) -> None:
    sim, waiting = story.sim, []

    def request() -> None:
        story.mark("asked")
        waiting.append(sim.mark_queued(story.step("served")))
        sim.call_later(SECOND, story.step("looked up", (1, lambda: waiting.pop()())))

    sim.call_later(SECOND, request)
    sim.run()
    assert story.chain("served", start_s=0) == ["served", "looked up", "asked", "start"]


def test_a_continuation_follows_from_where_it_was_made(story: Story) -> None:
    sim, waiting = story.sim, []

    def start() -> None:
        story.mark("begun")
        waiting.append(sim.wrap_continuation(story.step("ended")))

    sim.call_later(SECOND, start)
    sim.call_later(9 * SECOND, story.step("solved for others", (0, lambda: waiting.pop()())))
    sim.run()
    assert story.chain("ended", start_s=1) == ["ended", "begun", "start"]


def test_a_failure_is_due_to_the_state_and_that_to_the_fault(story: Story) -> None:
    sim = story.sim

    def inject(target: str) -> None:
        sim.emit(Injected(target))
        story.mark(f"struck {target}")
        sim.note_condition_start(f"{target} is silent")

    def inject_both() -> None:
        inject("m1")
        inject("m2")

    def give_up() -> None:
        sim.emit(GivenUp("m1"))
        sim.call_later(SECOND, story.step("moved"))

    sim.call_later(SECOND, inject_both)
    sim.call_later(SECOND // 2, sim.call_later, 8 * SECOND, give_up)
    sim.run()
    assert story.chain("moved") == ["moved", "struck m1"]
    reported = [story.causes[step].label[1] for step in story.causes.fact_steps["test.given_up"]]
    assert reported == ["m1 is silent"]


@pytest.mark.parametrize(("since_s", "reason"), [(8, "changed"), (2, "tried again")])
def test_what_was_possible_only_late_is_due_to_what_made_it_possible(story: Story, since_s: int, reason: str) -> None:
    sim = story.sim

    def change() -> None:
        story.mark("changed")
        sim.note_condition_start("table")

    def read() -> None:
        sim.note_prerequisite("table")
        sim.call_later(SECOND, story.step("answered"))

    sim.call_later(since_s * SECOND, change)
    sim.call_later(SECOND, story.step("asked", (4, story.step("tried again", (4, read)))))
    sim.run()
    assert story.chain("answered", start_s=1)[1] == reason


def test_an_operation_of_a_load_is_a_root_and_one_of_the_platform_is_not(story: Story) -> None:
    sim = story.sim

    def arrive(load: str, then: Callable[[], object]) -> Callable[[], None]:
        def start() -> None:
            sim.unfinished.start(sim.now, "test.ended", "read", load)
            story.mark(load)
            sim.call_later(SECOND, then)

        return start

    sim.call_later(SECOND, story.step("arrival before", (1, arrive("pages", arrive("server", story.step("ended"))))))
    sim.run()
    assert story.chain("ended", loads=("pages",)) == ["ended", "server", "pages"]
    assert story.chain("ended") == ["ended", "server", "pages", "arrival before", "start"]


def _busy(sim: Simulation) -> list[tuple[int, str]]:
    """Everything that can be in the queue, at equal times and at different ones."""
    log: list[tuple[int, str]] = []
    owner = sim.owner("busy")
    draws = sim.stream("busy")

    def note(name: str) -> None:
        log.append((sim.now, name))

    def process(number: int) -> Any:
        for turn in range(20):
            yield sim.timeout(draws.integer(3)) | sim.timeout(1)
            note(f"process {number} {turn}")
            timer = owner.start_timer(draws.integer(4), note, f"timer {number} {turn}")
            if turn % 3 == 0:
                timer.cancel()
            sim.call_with_priority(draws.integer(3), 1, note, f"first {number} {turn}")
            owner.call_later(draws.integer(3), note, f"call {number} {turn}")

    for number in range(5):
        owner.process(process(number))
    sim.call_later(7, owner.pause)
    sim.call_later(12, owner.resume)
    sim.run_until(30)
    sim.call_later(1, owner.kill)
    sim.run_until(60)
    return log


@pytest.mark.parametrize("ties", [False, True])
def test_recording_changes_nothing(ties: bool) -> None:
    plain, causal = Simulation(seed=3, drawn_ties=ties), CausalSimulation(Causes(), seed=3, drawn_ties=ties)
    log = _busy(plain)
    assert len(log) > 200
    assert _busy(causal) == log
    assert causal.event_count == plain.event_count


def test_a_cancelled_timer_leaves_no_step(story: Story) -> None:
    timer: Timer = story.sim.start_timer(SECOND, story.step("never"))
    timer.cancel()
    story.sim.run()
    assert len(story.causes) == 1
