"""The answers of a master, kept in its record log for retried requests (:mod:`feitian_sim.runtime.retry_contract`)."""

from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractContextManager
from dataclasses import fields
from functools import partial
from typing import Any

import msgpack

from feitian_sim.kernel import Simulation, record
from feitian_sim.runtime.command_facts import RequestDecided
from feitian_sim.runtime.retry_contract import CACHED_REQUESTS
from feitian_sim.services.common.record_log import RecordLog


@record
class StoredAnswer:
    """The serialized answer to the request with the key ``id``."""

    id: str
    content: bytes


class RecordedAnswers:
    """The :class:`~feitian_sim.runtime.retry_contract.AnswerLog` of ``service``, in a log with :class:`StoredAnswer`.

    ``rejection``: the class of its rejections. ``kinds``: the other classes in answers, in an order that never changes.
    """

    def __init__(self, sim: Simulation, log: RecordLog, service: str, *, rejection: type, kinds: Sequence[type]) -> None:
        self._sim = sim
        self._log = log
        self._service = service
        self._rejection = rejection
        self._kinds = (rejection, *kinds)
        self._stored = log.get_all(StoredAnswer)

    def read(self) -> Iterable[tuple[str, object]]:
        """Return the stored answers with their keys, the oldest first."""
        return [(key, self._unpack(stored.content)) for key, stored in self._stored.items()]

    def batch(self) -> AbstractContextManager[None]:
        """See :meth:`RecordLog.batch_writes`."""
        return self._log.batch_writes()

    def write(self, key: str, answer: object) -> None:
        """Store the answer to a request, and remove the oldest one if there are too many."""
        self._log.write((StoredAnswer(key, self._pack(answer)),))
        if len(self._stored) > CACHED_REQUESTS:
            self._log.write(((StoredAnswer, next(iter(self._stored))),))
        if answer is not None and self._sim.facts.wants(RequestDecided):
            decided = RequestDecided(self._service, key, is_rejected=isinstance(answer, self._rejection))
            self.call_when_durable(partial(self._sim.emit, decided))

    def call_when_durable(self, then: Callable[[], object]) -> None:
        """Call ``then()`` when all writes so far are durable."""
        self._log.write((), then)

    def _pack(self, value: object) -> bytes:
        def pack_record(item: Any) -> object:
            values = [getattr(item, field.name) for field in fields(item)]
            return msgpack.ExtType(self._kinds.index(type(item)), self._pack(values))

        content: bytes = msgpack.packb(value, default=pack_record)
        return content

    def _unpack(self, content: bytes) -> Any:
        def unpack_record(kind: int, values: bytes) -> object:
            return self._kinds[kind](*self._unpack(values))

        return msgpack.unpackb(content, use_list=False, ext_hook=unpack_record)
