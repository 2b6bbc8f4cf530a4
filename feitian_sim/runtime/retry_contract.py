"""The contract for retried requests to a master.

1. A request takes effect at most once, however its attempts are duplicated, delayed or reordered.
2. A rejection is definite: no attempt of the request has had an effect, and none will.
3. In every other case the client reports an unknown outcome.

All attempts of a request carry the same token. A master keeps the first outcome of each token in a :class:`RetryCache`,
in the same log entry as the effect, and answers later attempts from there. Rejections and requests that found nothing to
do are kept too: a delayed attempt could otherwise delete what has been created since. A replicated state machine holds
the cache in its state. Other masters serve their calls through a :class:`RequestTable`.

A denial or an overload turns away one attempt, before the cache is consulted. A client reports it only if no earlier
attempt may have run (:attr:`~feitian_sim.kuafu.call.CallError.may_have_run`).

What a successor knows, and why some systems use no :class:`RetryCache` for it. The invariant CO2 checks the first four
systems.

- Pangu and Dayu: the cache, which is part of the replicated state.
- ECS and ODPS: each answer, logged with its effect. A failover during a reboot, a migration, an attachment or a
  detachment leaves the outcome unknown.
- Fuxi: applications by name, and the latest 1,000 tokens of drains, returns, and stops that found no application. The
  durable tokens must fit into one file of Nuwa, so a cache serves only within a term.
- ACE: the tokens of releases, which are a field of the application's immutable record in Nuwa.
- Zhongkui: nothing, and it answers that the outcome is unknown. It uses Kuafu's reply table, which is in a lower layer.
- Nuwa: the answers to the numbered writes of each session, until the client confirms them. Nuwa is in a lower layer.
- Shennong: each subscription with its epoch. Storing it again changes nothing. A replaced subscriber gets an unknown
  outcome.
- OTS and OSS: the outcome for each row, for ``ots.storage.dedup_window``. Outcomes expire by their dates, after which
  an attempt is rejected. They move with their rows when a partition splits.
- RDS: the last committed transaction of each connection. A retry is a new transaction, which starts only when the
  earlier one can no longer commit.

Fuxi does not store rejected submissions, nor ACE rejected releases: they follow from the request and the configuration.

A request can be served long after its caller has given up, so no timeout is a fence. A server that drops what has
expired in its own queue only sheds load. Besides the tokens, these guards stop late requests:

- A registration with the FuxiMaster, or a chunk server's report, after its retry: the number of the call
  (:mod:`.call_order`).
- A drain or a return from a deposed controller of Dayu: its epoch (:mod:`.fencing`), which servers keep in memory.
- A chunk's lease, or a periodic chunk report: a time on the master's clock, which a chunk server bounds by its last
  heartbeat (``pangu/chunkserver/master_clock.py``).
- A chunk server's registration has no date. Until it is answered, the server takes no lease from a new master, and no
  new version of a random access file.
- A request for a chunk of a file that has been replaced: the token of the file's creation, or its previous chunk.
- A step of a write by an earlier primary: the chunk's version.
- A JobMaster's claim of the snapshot of a job that has ended: the job's end record in Nuwa.

``docs/explanation/limitations.md`` has the gaps of the contract.

Sources: Lee and others, "Implementing linearizability at large scale and low latency", SOSP 2015; HDFS-4942.
"""

from collections import OrderedDict
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import Any, Protocol

from feitian_sim.kuafu import CallError, IncomingCall

#: Requests that are remembered; the oldest go first. At 10,000 changes a second it covers a client's retries of 6 s.
CACHED_REQUESTS = 65_536


def get_request_key(message: Any) -> str:
    """Return what identifies a request: its token, which is unique for its user. Empty if it has no token."""
    token = getattr(message, "token", "")
    return f"{getattr(message, 'user', '')}/{token}" if token else ""


class RetryCache[Outcome]:
    """The outcomes of the latest requests, by token. It is pure, so it can be part of a replicated state."""

    __slots__ = ("_outcomes",)

    def __init__(self, outcomes: Iterable[tuple[str, Outcome | None]] = ()) -> None:
        self._outcomes = OrderedDict(outcomes)

    def __copy__(self) -> RetryCache[Outcome]:
        return RetryCache(self._outcomes.items())

    def __eq__(self, other: object) -> bool:
        # The order counts: it decides which request is forgotten next.
        return isinstance(other, RetryCache) and self._outcomes == other._outcomes

    def note(self, token: str, outcome: Outcome | None = None) -> None:
        """Record that the request with this token was decided, with any details. An empty token is ignored."""
        if not token:
            return
        self._outcomes[token] = outcome
        if len(self._outcomes) > CACHED_REQUESTS:
            self._outcomes.popitem(last=False)

    def knows(self, token: str) -> bool:
        """Return whether the request with this token was decided, and so must not be executed again."""
        return token in self._outcomes

    def get(self, token: str) -> Outcome | None:
        """Return the details that were noted for this token; None if there are none."""
        return self._outcomes.get(token)


class AnswerLog(Protocol):
    """Where a master keeps answers for its successors. The answer None stands for a request that has only started."""

    def read(self) -> Iterable[tuple[str, object]]:
        """Return the stored answers with their keys, the oldest first."""
        ...

    def batch(self) -> AbstractContextManager[None]:
        """Return a context in which all writes of the master become one atomic entry."""
        ...

    def write(self, key: str, answer: object) -> None:
        """Store the answer to a request."""
        ...

    def call_when_durable(self, then: Callable[[], object]) -> None:
        """Call ``then()`` when all writes so far are durable."""
        ...


class Execution(IncomingCall):
    """The one execution of a request, as its handler sees it. Its answer goes to all waiting attempts."""

    __slots__ = ("_on_end", "answer", "attempts", "is_repeatable")

    def __init__(self, call: IncomingCall, on_end: Callable[[Execution], object]) -> None:
        super().__init__(call.server, call.request)
        self._on_end = on_end
        self.attempts = [call]
        #: A message or a :class:`CallError`; None until it is known.
        self.answer: object = None
        #: Set by the handler, before it returns, for an answer that is not kept: that of a read, or "try again".
        self.is_repeatable = False

    def promise(self, message: object) -> Callable[[], None]:
        """Declare the answer that the handler's writes guarantee, and return the callback that sends it.

        It is stored with those writes. Without a promise, a failover before the reply leaves the outcome unknown.
        """
        self.answer = message
        return partial(self.reply, message)

    def reply(self, message: object) -> None:
        """Answer all attempts, once the answer is durable."""
        self.answer = message
        self.answered = True
        self._on_end(self)

    def fail(self, text: str) -> None:
        """Answer all attempts with a ``remote`` error."""
        self.reply(CallError("remote", self.server.address, text))


class RequestTable:
    """Executes each request at most once, during one term of a master and, with a ``log``, across failovers."""

    def __init__(self, log: AnswerLog | None = None) -> None:
        self._log = log
        self._answers: RetryCache[object] = RetryCache(() if log is None else log.read())
        # The requests whose answer is not yet known or not yet durable.
        self._running: dict[str, Execution] = {}

    def serve(self, call: IncomingCall, execute: Callable[[Execution], object]) -> None:
        """Pass the first attempt of a request to ``execute``, and give every other attempt the same answer."""
        key = get_request_key(call.message)
        if key in self._running:
            self._running[key].attempts.append(call)
        elif self._answers.knows(key):
            _send(call, self._answers.get(key))
        else:
            execution = Execution(call, partial(self._end, key))
            if key:
                self._running[key] = execution
            with nullcontext() if self._log is None else self._log.batch():
                execute(execution)
                self._record(key, execution)

    def _record(self, key: str, execution: Execution) -> None:
        is_recorded = self._answers.knows(key) and self._answers.get(key) is execution.answer
        if is_recorded or execution.is_repeatable or not key:
            return
        self._answers.note(key, execution.answer)
        if self._log is not None:
            self._log.write(key, execution.answer)

    def _end(self, key: str, execution: Execution) -> None:
        def send() -> None:
            self._running.pop(key, None)
            for attempt in execution.attempts:
                _send(attempt, execution.answer)

        self._record(key, execution)
        if self._log is None:
            send()
        else:
            self._log.call_when_durable(send)


def _send(call: IncomingCall, answer: object) -> None:
    if call.answered:
        # The end of the term has failed it.
        return
    if answer is None:
        call.fail_uncertain("an earlier master has started the request")
    elif isinstance(answer, CallError):
        call.fail(answer.text)
    else:
        call.reply(answer)
