"""A machine's list of a service's servers never goes back to an older one."""

from feitian_sim.nuwa.discovery import Resolver
from feitian_sim.nuwa.results import Answer


class _Client:
    """Keeps each read, so that the test chooses the order of the answers."""

    is_over = False

    def __init__(self) -> None:
        self.reads = []

    def read(self, kind, path, done, watch) -> None:
        self.reads.append((done, watch))


def test_an_answer_that_the_next_read_has_overtaken_is_ignored():
    """Found by late replies (RG3): the older list stayed, with no watch left that would correct it."""
    client, seen = _Client(), []
    Resolver(client).follow("web", seen.append)
    ((first_answered, first_fired),) = client.reads
    first_fired(None)
    client.reads[1][0](Answer(217, (("a", b"tcp://a"), ("b", b"tcp://b"))))
    first_answered(Answer(216, (("a", b"tcp://a"),)))
    assert seen == [("tcp://a", "tcp://b")]
