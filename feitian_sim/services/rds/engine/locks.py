"""Row locks: shared and exclusive, held until the transaction ends (two-phase), with deadlock detection.

A conflicting request queues behind earlier ones. A cycle in the wait-for graph is detected when it closes, and the
transaction in it with the fewest rows written is the victim, as in InnoDB.
"""

from collections.abc import Callable, Hashable, Iterator
from typing import Protocol


class Holder(Protocol):
    """Transaction that holds locks or waits for one."""

    @property
    def number(self) -> int:
        """The transaction's sequence number, in start order."""
        ...

    @property
    def weight(self) -> int:
        """The number of rows that the transaction has written."""
        ...


class Request:
    """A pending lock request. ``granted(ok)`` is called once, with False if the wait was cancelled."""

    __slots__ = ("exclusive", "granted", "holder", "row")

    def __init__(self, holder: Holder, row: Hashable, exclusive: bool, granted: Callable[[bool], object]) -> None:
        self.holder = holder
        self.row = row
        self.exclusive = exclusive
        self.granted = granted


class _RowLock:
    """The lock on one row: its holders by transaction number, and the requests that wait for it."""

    __slots__ = ("exclusive", "holders", "queue")

    def __init__(self) -> None:
        self.exclusive = False
        self.holders: dict[int, Holder] = {}
        self.queue: list[Request] = []

    def admits(self, holder: Holder, exclusive: bool) -> bool:
        """Whether the request conflicts with no current holder."""
        others = len(self.holders) - (holder.number in self.holders)
        return not others or not (exclusive or self.exclusive)


class RowLocks:
    """The locks of all transactions of a server."""

    def __init__(self) -> None:
        self._locks: dict[Hashable, _RowLock] = {}
        self._held: dict[int, dict[Hashable, None]] = {}
        self._waiting: dict[int, Request] = {}

    def take(self, holder: Holder, row: Hashable, exclusive: bool) -> bool:
        """Try to acquire a lock without waiting, and return whether that succeeded."""
        lock = self._locks.get(row)
        if lock is None:
            lock = self._locks[row] = _RowLock()
        has = holder.number in lock.holders
        if has and (lock.exclusive or not exclusive):
            return True
        if not lock.admits(holder, exclusive) or (lock.queue and not has):
            return False
        self._grant(lock, holder, row, exclusive)
        return True

    def _grant(self, lock: _RowLock, holder: Holder, row: Hashable, exclusive: bool) -> None:
        lock.holders[holder.number] = holder
        lock.exclusive = exclusive
        self._held.setdefault(holder.number, {})[row] = None

    def wait(self, request: Request) -> None:
        """Wait for a lock that :meth:`take` could not grant."""
        lock, holder = self._locks[request.row], request.holder
        # A lock upgrade goes first: the others wait for this holder in any case.
        place = 0 if holder.number in lock.holders else len(lock.queue)
        lock.queue.insert(place, request)
        self._waiting[holder.number] = request

    def choose_victim(self, holder: Holder) -> Holder | None:
        """The deadlock victim if this transaction is in a cycle: fewest rows written, then the youngest."""
        circle = self._find_cycle(holder) if self._may_block_others(holder) else []
        return min(circle, key=lambda candidate: (candidate.weight, -candidate.number)) if circle else None

    def _may_block_others(self, holder: Holder) -> bool:
        """Whether any request may wait for this transaction. If none does, a long queue need not be searched."""
        request = self._waiting.get(holder.number)
        if request is not None and self._locks[request.row].queue[-1] is not request:
            return True
        return any(self._locks[row].queue for row in self._held.get(holder.number, ()))

    def list_blockers(self, request: Request) -> Iterator[Holder]:
        """The transactions for which a request waits: conflicting holders, and conflicting requests before it."""
        lock, number = self._locks[request.row], request.holder.number
        if request.exclusive or lock.exclusive:
            for other, holder in lock.holders.items():
                if other != number:
                    yield holder
        for before in lock.queue:
            if before is request:
                return
            if before.exclusive or request.exclusive:
                yield before.holder

    def _find_cycle(self, start: Holder) -> list[Holder]:
        """The transactions of a wait-for cycle through ``start``; empty if there is none."""
        seen: dict[int, None] = {}
        path: list[tuple[Holder, Iterator[Holder]]] = [(start, self._list_holder_blockers(start))]
        while path:
            for holder in path[-1][1]:
                if holder.number == start.number:
                    return [waiter for waiter, _ in path]
                if holder.number not in seen:
                    seen[holder.number] = None
                    path.append((holder, self._list_holder_blockers(holder)))
                    break
            else:
                path.pop()
        return []

    def _list_holder_blockers(self, holder: Holder) -> Iterator[Holder]:
        request = self._waiting.get(holder.number)
        return self.list_blockers(request) if request is not None else iter(())

    def give_up(self, holder: Holder) -> None:
        """Cancel a transaction's pending lock request, if it has one."""
        request = self._waiting.pop(holder.number, None)
        if request is not None:
            lock = self._locks[request.row]
            lock.queue.remove(request)
            request.granted(False)
            self._admit(request.row, lock)

    def release(self, holder: Holder) -> None:
        """The transaction has ended: release all its locks."""
        self.give_up(holder)
        for row in self._held.pop(holder.number, ()):
            lock = self._locks[row]
            del lock.holders[holder.number]
            if not lock.holders:
                lock.exclusive = False
            self._admit(row, lock)

    def _admit(self, row: Hashable, lock: _RowLock) -> None:
        """Grant a row's queued lock requests in order, stopping at the first conflict."""
        while lock.queue and lock.admits(lock.queue[0].holder, lock.queue[0].exclusive):
            request = lock.queue.pop(0)
            del self._waiting[request.holder.number]
            self._grant(lock, request.holder, row, request.exclusive)
            request.granted(True)
        if not lock.holders and not lock.queue:
            self._locks.pop(row, None)
