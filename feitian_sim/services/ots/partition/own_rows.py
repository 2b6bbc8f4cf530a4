"""Handling of requests that span partitions: a partition serves its own rows and lists the others.

Clients group rows by partition. If their partition map predates a split, a request has rows of both halves.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace

from feitian_sim.fuxi.service.messages import Answered
from feitian_sim.services.ots.messages import ELSEWHERE, ReadRows, RowsRead, RowsWritten, WriteRows

Answer = Callable[[Answered], object]


def narrow_read(body: ReadRows, own: Sequence[int], answer: Answer) -> tuple[ReadRows, Answer]:
    """Return a request for only the rows at positions ``own``, and a callback that builds the full reply."""

    def answer_whole(part: Answered) -> None:
        if part.ok:
            found = dict(zip(own, part.body.rows, strict=True))
            rows = tuple([found.get(position) for position in range(len(body.keys))])
            elsewhere = tuple([position for position in range(len(body.keys)) if position not in found])
            part = Answered(True, RowsRead(rows, elsewhere), part.wire_bytes)
        answer(part)

    return replace(body, keys=tuple([body.keys[position] for position in own])), answer_whole


def narrow_write(body: WriteRows, own: Sequence[int], answer: Answer) -> tuple[WriteRows, Answer]:
    """Return a request for only the writes at positions ``own``, and a callback that builds the full reply."""

    def answer_whole(part: Answered) -> None:
        if part.ok:
            errors = dict(zip(own, part.body.errors, strict=True))
            reported = tuple([errors.get(position, ELSEWHERE) for position in range(len(body.writes))])
            part = Answered(True, RowsWritten(reported, part.body.repeated), part.wire_bytes)
        answer(part)

    return replace(body, writes=tuple([body.writes[position] for position in own])), answer_whole
