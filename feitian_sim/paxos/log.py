"""One member's log: the accepted entries, the chosen prefix, and the slot up to which it is compacted."""

from collections.abc import Sequence

from feitian_sim.paxos.log_entries import Ballot, Entry


class Log:
    """One member's log entries, in slots numbered from 1.

    The slots up to ``base`` have been compacted into a snapshot; ``base <= chosen``.
    """

    __slots__ = ("_entries", "base", "chosen", "last")

    def __init__(self) -> None:
        self._entries: dict[int, Entry] = {}
        self.base = 0
        #: Every slot up to this one is known to be chosen, with the value stored here.
        self.chosen = 0
        #: The highest slot that ever held an entry.
        self.last = 0

    def get_entry(self, slot: int) -> Entry | None:
        """Return the entry in ``slot``, or None if the slot is empty or compacted."""
        return self._entries.get(slot)

    def put(self, slot: int, entry: Entry) -> None:
        """Store an accepted entry in ``slot``, which is not known to be chosen."""
        assert slot > self.chosen, f"slot {slot} is chosen and cannot be accepted again"
        present = self._entries.get(slot)
        assert present is None or entry.ballot >= present.ballot, f"slot {slot} goes back to an older ballot"
        assert present is None or entry.ballot > present.ballot or entry.value == present.value, (
            f"two values in slot {slot} under one ballot"
        )
        self._entries[slot] = entry
        if slot > self.last:
            self.last = slot

    def extend(self, first: int, entries: Sequence[Entry]) -> None:
        """Store accepted entries from slot ``first`` on, above all slots used so far."""
        assert first > self.last >= self.chosen, f"slot {first} is not above the last, {self.last}"
        for slot, entry in enumerate(entries, first):
            self._entries[slot] = entry
        self.last = first + len(entries) - 1 if entries else self.last

    def learn(self, slot: int, entry: Entry) -> None:
        """Store ``entry`` as chosen in ``slot``, which must directly follow the chosen prefix."""
        assert slot == self.chosen + 1, f"slot {slot} learned where {self.chosen + 1} is next"
        self._entries[slot] = entry
        self.chosen = slot
        if slot > self.last:
            self.last = slot

    def find_last_chosen(self, ballot: Ballot, upto: int) -> int:
        """Return the last slot known to be chosen, given the leader's report that slots up to ``upto`` are.

        Only an entry accepted under the leader's ``ballot`` is certain to hold the chosen value. An entry of an older
        ballot may have been superseded.
        """
        slot = self.chosen
        while slot < upto:
            entry = self._entries.get(slot + 1)
            if entry is None or entry.ballot != ballot:
                break
            slot += 1
        return slot

    def choose_next(self) -> Entry:
        """Extend the chosen prefix by one slot, which must already hold an entry, and return that entry."""
        self.chosen = slot = self.chosen + 1
        assert slot in self._entries, f"slot {slot} is chosen and empty here"
        return self._entries[slot]

    def list_chosen_from(self, first: int, limit_bytes: int) -> list[Entry]:
        """Chosen entries from slot ``first`` on: at least one, then as many as fit into ``limit_bytes``."""
        assert first > self.base, f"slot {first} is cut"
        found: list[Entry] = []
        total_bytes = 0
        for slot in range(first, self.chosen + 1):
            entry = self._entries[slot]
            total_bytes += entry.size_bytes
            if found and total_bytes > limit_bytes:
                break
            found.append(entry)
        return found

    def list_accepted_from(self, first: int) -> tuple[tuple[int, Entry], ...]:
        """All accepted entries from slot ``first`` on, by slot."""
        assert first > self.base, f"slot {first} is cut"
        return tuple((slot, self._entries[slot]) for slot in range(first, self.last + 1) if slot in self._entries)

    def cut(self, index: int) -> None:
        """Drop the slots up to ``index``, which a snapshot now covers, and mark them as chosen."""
        for slot in range(self.base + 1, min(index, self.last) + 1):
            self._entries.pop(slot, None)
        self.base = max(self.base, index)
        self.chosen = max(self.chosen, index)
        self.last = max(self.last, index)

    def refill(self, entries: Sequence[tuple[int, Entry]], chosen: int) -> None:
        """During recovery, restore the entries and the chosen prefix stored in one journal record."""
        for slot, entry in entries:
            if slot > self.base:
                self._entries[slot] = entry
                self.last = max(self.last, slot)
        while self.chosen < chosen and self.chosen + 1 in self._entries:
            self.chosen += 1
