"""One-to-many publish and subscribe (N5): subscribers are notified of every published change, in order."""

from collections import deque
from collections.abc import Callable

from feitian_sim.kernel import noop
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.messages import Fired
from feitian_sim.nuwa.results import Answer

OnMessage = Callable[[str, int], object]


class Subscription:
    """Calls ``received(path, zxid)`` once for each change below ``directory``, in order, on any server."""

    def __init__(self, client: NuwaClient, directory: str, received: OnMessage) -> None:
        self._received = received
        client.read("stat", directory, noop, watch=self._on_watch_fired, what="below")

    def _on_watch_fired(self, fired: Fired) -> None:
        self._received(fired.path, fired.zxid)


class Publisher:
    """Publishes values as successive versions of one file, in order.

    Only one write is in flight at a time. Otherwise a write retried after a leader change could arrive after newer writes
    and overwrite them.
    """

    def __init__(self, client: NuwaClient, path: str) -> None:
        self._client = client
        self._path = path
        self._waiting: deque[tuple[bytes, Callable[[Answer], object]]] = deque()

    def publish(self, value: bytes, done: Callable[[Answer], object]) -> None:
        """Publish a value. The file must exist."""
        self._waiting.append((value, done))
        if len(self._waiting) == 1:
            self._put()

    def _put(self) -> None:
        self._client.put(self._path, self._waiting[0][0], self._on_put_answer)

    def _on_put_answer(self, answer: Answer) -> None:
        _, done = self._waiting.popleft()
        if self._waiting:
            self._put()
        done(answer)
