"""Task dependencies of Alibaba's 2018 trace, which are encoded in the names of the tasks. Pure.

``R5_3_4`` is task 5 and waits for tasks 3 and 4; only the numbers matter. A stage at the end, as in
``J10_7_9_Stg4``, is no task. Names of any other form are independent tasks.

The trace truncates names at 50 characters. Such a name has lost parents, and its last number may itself be truncated
(``..._90_100_1``). That number is ignored, because it would give some jobs circular dependencies.
"""

import re
from dataclasses import dataclass

#: Length at which the trace cuts names.
LONGEST_NAME = 50
_NAME = re.compile(r"^[A-Za-z]+(\d+)((?:_\d*)*)(_[A-Za-z]+\d*)?$")


@dataclass(frozen=True, slots=True)
class DagName:
    """A task's number and parent tasks, parsed from its name; ``number`` is None if the name has none."""

    number: int | None
    parents: tuple[int, ...] = ()
    #: Number of parents in the name, complete or cut, as in the file.
    written: int = 0
    cut: bool = False


def read_name(name: str) -> DagName:
    """Read the dependencies from a task's name."""
    match = _NAME.match(name)
    if match is None:
        return DagName(None)
    number, rest, stage = match.groups()
    parts = rest.split("_")[1:]
    written = sum(1 for part in parts if part)
    # A stage, or the start of one, shows that all parents are there.
    cut = len(name) >= LONGEST_NAME and not stage
    if cut:
        parts = parts[:-1]
    return DagName(int(number), tuple(dict.fromkeys(int(part) for part in parts if part)), written, cut)
