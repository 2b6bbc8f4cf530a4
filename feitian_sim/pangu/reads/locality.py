"""Counts the bytes that a reader gets by how far they have travelled. Both models use it."""

from dataclasses import dataclass


@dataclass(slots=True)
class ReadLocality:
    """Bytes from the reader's own machine, from other machines of its rack, and from other racks.

    Bytes that are decoded, or that a primary forwards, count once, by the farthest server that takes part.
    """

    on_machine_bytes: int = 0
    in_rack_bytes: int = 0
    off_rack_bytes: int = 0

    def count(self, size_bytes: int, distance: int) -> None:
        """Count bytes from a network distance of 0 (the same machine), 1 (the same rack) or more."""
        if distance == 0:
            self.on_machine_bytes += size_bytes
        elif distance == 1:
            self.in_rack_bytes += size_bytes
        else:
            self.off_rack_bytes += size_bytes

    def add(self, other: ReadLocality) -> None:
        """Add the bytes of another reader."""
        self.on_machine_bytes += other.on_machine_bytes
        self.in_rack_bytes += other.in_rack_bytes
        self.off_rack_bytes += other.off_rack_bytes
