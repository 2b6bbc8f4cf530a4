"""Who fetches which piece of a package from whom: decided by one tracker, against the closed form and rule by rule."""

from math import ceil, log2

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.runtime.packages.config import SpreadConfig
from feitian_sim.runtime.packages.messages import PieceAt, SeekPiece
from feitian_sim.runtime.packages.tracker import NOTHING, Tracker

TIMEOUT_NS = 30 * SECOND


class Machines:
    """Machines that ask one tracker; tickets are their turns."""

    def __init__(self, pieces: int, imports: int | None = None, **spread: int) -> None:
        self.pieces = pieces
        self.tracker = Tracker(pieces, SpreadConfig(**spread), TIMEOUT_NS, imports)
        self.now_ns = 0
        self.ticket = 0

    def query(self, machine: str, have: int = 0, **more: int | str) -> dict[int, PieceAt]:
        """What is answered, by ticket."""
        self.ticket += 1
        request = SeekPiece("p", machine, int(more.pop("incarnation", 1)), self.pieces, have, **more)
        return dict(self.tracker.seek(self.ticket, request, self.now_ns))

    def report(self, machine: str, have: int = 0, **more: int | str) -> PieceAt | None:
        """What that machine receives at once."""
        answers = self.query(machine, have, **more)
        return answers.get(self.ticket)


def test_the_first_fetch_different_pieces_from_pangu_and_no_more_of_them_than_are_to() -> None:
    machines = Machines(pieces=4, seeds=3)
    reported = [machines.report(f"r0/m{number}") for number in range(4)]
    assert {place.piece for place in reported[:3]} == {0, 1, 2}
    assert all(place.source == "" for place in reported[:3])
    assert reported[3] is None


def test_a_machine_that_waits_is_reported_as_soon_as_somebody_can_send() -> None:
    machines = Machines(pieces=2, seeds=1)
    first = machines.report("r0/m0")
    assert machines.report("r0/m1") is None
    waiting = machines.ticket
    answers = machines.query("r0/m0", have=1 << first.piece, ended=first.piece)
    # The rest is read from Pangu by whoever has waited longest, as nobody has it.
    assert answers[waiting] == PieceAt(1 - first.piece)
    assert machines.report("r0/m2") == PieceAt(first.piece, "r0/m0")


def test_the_rarest_piece_comes_first_and_from_the_own_rack() -> None:
    machines = Machines(pieces=3, seeds=1, uploads=9)
    machines.report("r0/m0", have=0b011)
    machines.report("r1/m0", have=0b101)
    machines.report("r1/m1", have=0b100)
    # The first reads piece 2 from Pangu, the second fetches 1 from it, the third 1 or 0.
    assert machines.report("r0/m8", have=0b010) == PieceAt(0, "r0/m0")
    there = machines.report("r1/m8", have=0b010)
    assert (there.piece, there.source.partition("/")[0]) == (2, "r1")


def test_a_rack_fetches_no_more_from_others_at_a_time_than_it_may() -> None:
    machines = Machines(pieces=3, imports=1, seeds=1, uploads=9)
    machines.report("r0/m0", have=0b011)
    machines.report("r0/m9", have=0b011)
    first = machines.report("r1/m0")
    assert first.source.startswith("r0/")
    assert machines.report("r1/m1") is None
    waiting = machines.ticket
    # The next piece may come now. What has come is handed on within the rack.
    answers = machines.query("r1/m0", have=1 << first.piece, ended=first.piece)
    assert answers == {waiting: PieceAt(1 - first.piece, "r0/m9")}
    assert machines.report("r1/m2") == PieceAt(first.piece, "r1/m0")


def test_nobody_sends_more_at_a_time_than_it_may() -> None:
    machines = Machines(pieces=1, seeds=1, uploads=2)
    machines.report("r0/m0", have=1)
    reported = [machines.report(f"r0/m{number}") for number in range(1, 6)]
    assert reported == [PieceAt(0, "r0/m0"), PieceAt(0, "r0/m0"), PieceAt(0), None, None]
    assert machines.tracker.answer_now(machines.ticket) == [(machines.ticket, NOTHING)]


def test_who_could_not_send_is_not_named_until_it_says_what_it_has() -> None:
    machines = Machines(pieces=2, seeds=1)
    machines.report("r0/m0", have=0b11)
    # The second one reads from Pangu meanwhile.
    place = machines.report("r0/m1")
    assert place == PieceAt(place.piece, "r0/m0")
    assert machines.report("r0/m1", ended=place.piece, failed="r0/m0").source == ""
    assert machines.report("r0/m2") is None
    waiting = machines.ticket
    assert machines.query("r0/m0", have=0b11)[waiting].source == "r0/m0"


def test_a_tubo_that_was_started_again_fetches_nothing_of_before() -> None:
    machines = Machines(pieces=1, seeds=1)
    assert machines.report("r0/m0") == PieceAt(0)
    assert machines.report("r0/m0", incarnation=2) == PieceAt(0)


def test_what_nobody_learns_of_is_given_up() -> None:
    machines = Machines(pieces=1, seeds=1)
    assert machines.report("r0/m0") == PieceAt(0)
    machines.now_ns = TIMEOUT_NS - 1
    assert machines.report("r0/m1") is None
    waiting = machines.ticket
    machines.now_ns = TIMEOUT_NS
    assert machines.query("r0/m2") == {waiting: PieceAt(0)}


def test_a_tracker_that_knows_nothing_learns_from_who_asks() -> None:
    machines = Machines(pieces=3, seeds=1)
    assert machines.report("r0/m0", have=0b111) == NOTHING
    assert machines.report("r0/m1", have=0b110) == PieceAt(0, "r0/m0")


@pytest.mark.parametrize("many", [2, 8, 31, 100])
@pytest.mark.parametrize("pieces", [1, 7, 25])
def test_in_step_all_have_all_about_as_soon_as_is_possible(many: int, pieces: int) -> None:
    """Each sends and takes one piece a round: none can be done before pieces + ceil(log2 n) rounds (Mundinger, 2008)."""
    machines = Machines(pieces, seeds=1, uploads=1)
    have = [0] * many
    whole = (1 << pieces) - 1
    tickets: dict[int, int] = {}
    fetching: dict[int, int] = {}

    def request(number: int, ended: int = -1) -> None:
        answers = machines.query(f"r{number % 4}/m{number}", have[number], ended=ended)
        tickets[machines.ticket] = number
        for ticket, place in answers.items():
            if place.piece >= 0:
                assert not place.source or have[int(place.source.partition("/m")[2])] >> place.piece & 1
                fetching[tickets[ticket]] = place.piece

    for number in range(many):
        request(number)
    rounds = 0
    while any(pieces != whole for pieces in have):
        rounds += 1
        came, fetching = fetching, {}
        assert came, "nobody fetches anything"
        for number, piece in came.items():
            have[number] |= 1 << piece
        for number, piece in came.items():
            request(number, piece)
    best = pieces + ceil(log2(many))
    assert best - 1 <= rounds <= 1.35 * best + 2
