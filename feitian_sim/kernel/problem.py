"""A problem in a scenario, and its position in a file."""

from dataclasses import dataclass, field

#: Takes the place of the file name for a scenario that is given as a dict.
DICT_NAME = "<dict>"


@dataclass(frozen=True, slots=True, order=True)
class Position:
    """A position in a file. Lines and columns count from 1; line 0 refers to the whole ``file``.

    ``text`` is the original spelling of a scalar value, which parsing can lose: 1.10 is read as the number 1.1.
    """

    file: str
    line: int = 0
    column: int = 0
    text: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"{self.file}:{self.line}:{self.column}" if self.line else self.file


@dataclass(frozen=True, slots=True, order=True)
class Problem:
    """One problem in a scenario. ``key`` is the dotted path of the affected key, empty for the whole file."""

    position: Position
    message: str
    key: str = ""

    def __str__(self) -> str:
        # A position in a dict is a key path, so the message need not start with that key or one of its parents.
        key, _, rest = self.message.partition(": ")
        is_named = rest and f"{self.position}.".startswith((f"{DICT_NAME} {key}.", f"{DICT_NAME} {key}["))
        return f"{self.position}: {rest if is_named else self.message}"
