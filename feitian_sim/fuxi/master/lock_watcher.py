"""The FuxiMaster's watch on the lock of a service, by which it finds a dead, paused or isolated ServiceMaster.

A ServiceMaster has an ephemeral file in the lock's directory while it holds the lock or waits for it. Nuwa deletes the
file after ``fuxi.services.session`` of silence. That is long before the FuxiMaster gives a silent machine up, and before
the leases of the workers end. Bigtable's master watches the locks of its tablet servers in the same way (OSDI 2006,
sec. 5.2).

Safety does not depend on this watch. A needless successor only waits for the lock, as any other successor does.
"""

from collections.abc import Callable

from feitian_sim.fuxi.master.effects import WatchLock
from feitian_sim.fuxi.service.table_file import lock_folder, parse_attempts, parse_last_holder
from feitian_sim.kernel import Owner
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.messages import Fired
from feitian_sim.nuwa.results import Answer


class LockWatcher:
    """Calls ``on_missing()`` if one attempt of a ServiceMaster has lost its lock file, or has not created it in time.

    The watch ends with ``owner``, or once ``is_current()`` is false. A failed read is retried after ``retry_ns``.
    """

    def __init__(
        self,
        owner: Owner,
        client: NuwaClient,
        order: WatchLock,
        *,
        retry_ns: int,
        is_current: Callable[[], bool],
        on_missing: Callable[[], object],
    ) -> None:
        self._owner = owner
        self._client = client
        self._order = order
        self._retry_ns = retry_ns
        self._is_current = is_current
        self._on_missing = on_missing
        # Whether the file must exist by now: it is known to have existed, or the time for its creation is over.
        self._is_expected = False

    def start(self) -> None:
        """Read the lock's directory, and watch it."""
        self._watch()
        self._owner.call_later(self._order.grace_ns, self._end_grace)

    @property
    def _is_active(self) -> bool:
        return self._owner.alive and self._is_current()

    def _has_file(self, answer: Answer) -> bool:
        return answer.ok and self._order.attempt in parse_attempts(answer)

    def _end_grace(self) -> None:
        if not self._is_expected:
            self._is_expected = True
            self._confirm()

    def _watch(self, _: Fired | None = None) -> None:
        if self._is_active:
            self._client.read("values", lock_folder(self._order.app), self._on_watched_read, watch=self._watch)

    def _on_watched_read(self, answer: Answer) -> None:
        if _has_failed(answer):
            self._owner.call_later(self._retry_ns, self._watch)
        elif self._has_file(answer):
            self._is_expected = True
        elif self._is_expected or (answer.ok and parse_last_holder(answer) == self._order.attempt):
            self._confirm()

    def _confirm(self) -> None:
        """Check the file's absence with a linearizable read, since a watched read may show an earlier state."""
        if self._is_active:
            self._client.read("values", lock_folder(self._order.app), self._on_confirming_read, fresh=True)

    def _on_confirming_read(self, answer: Answer) -> None:
        if _has_failed(answer):
            self._owner.call_later(self._retry_ns, self._confirm)
        elif self._is_active and not self._has_file(answer):
            self._on_missing()


def _has_failed(answer: Answer) -> bool:
    """Return whether a read says nothing about the lock. A missing directory shows that the lock has no files."""
    return not answer.ok and answer.error != "no-node"
