"""The reply table of a process: at-most-once execution of repeated requests.

A caller numbers the calls that must not run twice (:class:`~feitian_sim.kuafu.call.Once`). The server keeps each answer
until the call's deadline has passed, after which no retry can arrive; a repeated request gets the same answer without
being executed again. The table does not survive the process. A retry therefore names the incarnation to which it was
first sent. Another incarnation cannot know whether the call ran, and answers ``uncertain``. (Birrell and Nelson,
"Implementing remote procedure calls", TOCS 1984.)
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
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
        self._ends: deque[tuple[int, tuple[str, int]]] = deque()

    def __len__(self) -> int:
        return len(self._entries)

    def admit(self, call: IncomingCall, once: Once, now_ns: int) -> bool:
        """Return whether the call must be executed. If not, the table answers it now or later."""
        self._forget(now_ns)
        key = (once.caller, once.number)
        entry = self._entries.get(key)
        if entry is None:
            if once.again and once.incarnation != self._incarnation:
                text = "another incarnation was asked first, and may have done it"
                self._answer(call, None, CallError("uncertain", call.server.address, text))
                return False
            self._entries[key] = Entry()
            self._ends.append((once.until_ns, key))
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

    def _forget(self, now_ns: int) -> None:
        # Entries are in order of arrival, not of deadline: one with a late deadline keeps those behind it a little
        # longer.
        while self._ends and self._ends[0][0] < now_ns:
            _, key = self._ends.popleft()
            del self._entries[key]
