"""Software releases: the version of a subsystem that a process runs, and that version's defects.

All processes of a subsystem (a *module*, such as ``pangu``) run one of its releases. Defects are declared as parameters,
so a bad release takes only a few lines in a scenario.
"""

from typing import Any

from feitian_sim.kernel import record
from feitian_sim.kernel.versions import parse_version


@record
class Release:
    """Release of a module. The defaults describe software without a fault.

    ``start_ns``: startup time of a process; ``memory_bytes``: extra memory that it holds; ``answer_ns``: latency added to
    each answer; ``fails``: share of the calls that it answers with an error, at once and without effect; ``damages``:
    share of the answers with file data whose bytes are corrupted; ``crashes_after_ns``: mean time until a process
    crashes, 0 for never; ``understands``: older versions of its module whose messages it can read, None for all;
    ``parameters``: keys and values that it sets in the module's section of the scenario, in that section's form.
    """

    module: str
    version: str
    start_ns: int = 0
    memory_bytes: int = 0
    answer_ns: int = 0
    fails: float = 0.0
    damages: float = 0.0
    crashes_after_ns: int = 0
    understands: tuple[str, ...] | None = None
    parameters: tuple[tuple[str, Any], ...] = ()

    @property
    def is_bad(self) -> bool:
        """Whether this release has any defect: it mishandles messages, crashes or holds extra memory."""
        return self.mistreats_messages or bool(self.crashes_after_ns or self.memory_bytes)

    @property
    def spoils_replies(self) -> bool:
        """Whether this release delays, fails or corrupts replies."""
        return bool(self.answer_ns or self.fails or self.damages)

    @property
    def mistreats_messages(self) -> bool:
        """Whether this release delays, fails or corrupts replies, or cannot read some older versions' messages."""
        return self.spoils_replies or self.understands is not None

    def reads(self, other: Release) -> bool:
        """Whether its processes can read the messages of a process that runs ``other``."""
        if self.understands is None or other.module != self.module or other.version in self.understands:
            return True
        return parse_version(other.version) >= parse_version(self.version)


#: What runs where no version was ever installed.
ORIGINAL = Release("", "")
