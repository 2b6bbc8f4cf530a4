"""Faults of a working disk: it hangs, fails IOs, is read-only or full, tears writes in a crash, or will be wiped.

Fault actions set these and reset them; several may hold at once. The disk checks each IO only while a fault is active.
"""

from collections.abc import Callable

from feitian_sim.kernel import Stream

#: Makes the random stream that decides what a crash leaves of a journal, by the journal's name.
Tear = Callable[[str], Stream]


class DiskFaults:
    """The faults of one disk. ``on_hang(hung)`` is called when it starts or stops hanging."""

    __slots__ = (
        "_hung",
        "_on_hang",
        "_shares",
        "damage_counts",
        "failed_syncs",
        "failing_syncs",
        "occupied_bytes",
        "read_only",
        "tears",
        "torn_tails",
        "wipes",
    )

    def __init__(self, on_hang: Callable[[bool], object]) -> None:
        self._on_hang = on_hang
        self._hung = False
        # Shares of IOs that fail, each with its random stream.
        self._shares: dict[object, tuple[float, Stream]] = {}
        #: Number of the next syncs that fail.
        self.failing_syncs = 0
        #: How many of them have failed so far.
        self.failed_syncs = 0
        #: Bytes occupied by data from outside the simulated platform.
        self.occupied_bytes = 0
        #: Whether it rejects writes.
        self.read_only = False
        #: The torn-write faults in force, for the tails of its journals in a crash; the last one counts.
        self.tears: dict[object, Tear] = {}
        #: How often such a fault has met unsynced records.
        self.torn_tails = 0
        #: Whether it will be empty after the next crash of its machine.
        self.wipes = False
        #: How often the disk has suffered each kind of damage.
        self.damage_counts: dict[str, int] = {}

    @property
    def active(self) -> bool:
        """Whether an IO may fail."""
        return bool(self.failing_syncs or self.read_only or self._shares)

    @property
    def hung(self) -> bool:
        """Whether the disk hangs, so that IO neither completes nor fails."""
        return self._hung

    @hung.setter
    def hung(self, hung: bool) -> None:
        self._hung = hung
        self._on_hang(hung)

    def fail_share(self, share: float, stream: Stream) -> Callable[[], None]:
        """Make the fraction ``share`` of all IOs fail; return a function that clears the fault."""
        token = object()
        self._shares[token] = (share, stream)

        def end() -> None:
            del self._shares[token]

        return end

    def tear_with(self, tear: Tear) -> Callable[[], None]:
        """Make future crashes tear unsynced writes; return a function that clears the fault."""
        token = object()
        self.tears[token] = tear

        def end() -> None:
            del self.tears[token]

        return end

    def io_fails(self) -> bool:
        """Decide at random whether the IO that completes now fails."""
        # Every stream draws, whatever the results of the others.
        failing = [stream.uniform() < share for share, stream in self._shares.values()]
        return any(failing)

    def sync_fails(self) -> bool:
        """Whether the sync that ends now fails; a read-only disk cannot make anything durable."""
        if self.failing_syncs:
            self.failing_syncs -= 1
            self.failed_syncs += 1
            return True
        return self.io_fails() or self.read_only

    def tear(self, journal: str) -> Stream | None:
        """Return the random stream that decides which unsynced records survive a crash; None if all are lost."""
        return list(self.tears.values())[-1](journal) if self.tears else None
