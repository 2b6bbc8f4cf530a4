"""The reply table of a process: at-most-once execution of repeated requests.

A caller numbers the calls that must not run twice (:class:`~feitian_sim.kuafu.call.Once`). The server keeps each answer,
and a repeated request gets it without being executed again. Each request says which of its caller's calls have all ended.
The server forgets those, and rejects their requests, which may still arrive at any time. So no clock is involved (Lee et
al., "Implementing linearizability at large scale and low latency", SOSP 2015).

The table does not survive the process. A retry therefore names the incarnation to which it was first sent. Another
incarnation cannot know whether the call ran, and answers ``uncertain`` (Birrell and Nelson, "Implementing remote
procedure calls", TOCS 1984).
"""

from collections import defaultdict
from collections.abc import Callable
from heapq import heappop, heappush
from typing import Any

from feitian_sim.kuafu.call import CallError, IncomingCall, Once


class Entry:
    """A running or finished call. ``waiting``: duplicate requests that arrived while it was running."""

    __slots__ = ("end", "is_open", "waiting")

    def __init__(self) -> None:
        self.end: tuple[Any, CallError | None] | None = None
        self.waiting: list[IncomingCall] = []
        #: Whether the call was turned away, so that the next duplicate executes it.
        self.is_open = False


class ReplyTable:
    """Deduplicates requests during one process lifetime. ``answer(call, message, error)`` ends a call."""

    def __init__(self, incarnation: int, answer: Callable[[IncomingCall, Any, CallError | None], object]) -> None:
        self._incarnation = incarnation
        self._answer = answer
        self._entries: dict[tuple[str, int], Entry] = {}
        # By caller: a heap of the numbers of its entries, and the number below which it has ended all calls.
        self._numbers: defaultdict[str, list[int]] = defaultdict(list)
        self._oldest_open: dict[str, int] = {}

    def __len__(self) -> int:
        return len(self._entries)

    def admit(self, call: IncomingCall, once: Once) -> bool:
        """Return whether the call must be executed. If not, the table answers it now or later."""
        if once.number < self._oldest_open.get(once.caller, 0):
            self._reject_ended(call)
            return False
        self._forget(once.caller, once.oldest_open)
        key = (once.caller, once.number)
        entry = self._entries.get(key)
        if entry is None:
            if once.again and once.incarnation != self._incarnation:
                text = "another incarnation was asked first, and may have done it"
                self._answer(call, None, CallError("uncertain", call.server.address, text))
                return False
            self._entries[key] = Entry()
            heappush(self._numbers[once.caller], once.number)
            return True
        if entry.is_open:
            entry.is_open, entry.end = False, None
            return True
        if entry.end is None:
            entry.waiting.append(call)
        else:
            self._answer(call, *entry.end)
        return False

    def store_result(self, once: Once, message: Any, error: CallError | None) -> None:
        """Store a call's result and send it to any duplicates of the call that are waiting."""
        entry = self._entries.get((once.caller, once.number))
        if entry is None or entry.end is not None:
            return
        entry.end = (message, error)
        waiting, entry.waiting = entry.waiting, []
        for call in waiting:
            self._answer(call, message, error)

    def reopen(self, once: Once) -> None:
        """Discard the stored result of a call that was not executed."""
        if (entry := self._entries.get((once.caller, once.number))) is not None:
            entry.is_open = True

    def _forget(self, caller: str, oldest_open: int) -> None:
        if oldest_open > self._oldest_open.get(caller, 0):
            self._oldest_open[caller] = oldest_open
        numbers = self._numbers[caller]
        while numbers and numbers[0] < oldest_open:
            for call in self._entries.pop((caller, heappop(numbers))).waiting:
                self._reject_ended(call)

    def _reject_ended(self, call: IncomingCall) -> None:
        self._answer(call, None, CallError("uncertain", call.server.address, "the caller has ended this call"))
