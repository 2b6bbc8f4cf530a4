"""Revocation of capabilities: all of a subject's by raising its epoch, or a single one by serial number."""

from dataclasses import dataclass, field, replace

#: Wildcard for all subjects.
ALL_SUBJECTS = "*"


@dataclass(frozen=True, slots=True)
class Revocations:
    """Lowest valid epoch of each subject, and revoked serials; ``version`` grows with each change."""

    epochs: dict[str, int] = field(default_factory=dict)
    serials: dict[str, None] = field(default_factory=dict)
    version: int = 0

    def get_min_epoch(self, subject: str) -> int:
        """The lowest valid epoch: capabilities of ``subject`` signed under an older one are void."""
        return max(self.epochs.get(subject, 0), self.epochs.get(ALL_SUBJECTS, 0))

    def with_next_epoch(self, subject: str) -> Revocations:
        """Return a copy that revokes all existing capabilities of ``subject``, or of everyone for ``*``."""
        epochs = {**self.epochs, subject: self.get_min_epoch(subject) + 1}
        return replace(self, epochs=epochs, version=self.version + 1)

    def without(self, serial: str) -> Revocations:
        """Return a copy that revokes the capability ``serial`` and all capabilities delegated from it."""
        return replace(self, serials={**self.serials, serial: None}, version=self.version + 1)
