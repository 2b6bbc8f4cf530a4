"""Resources, and patterns that match many of them.

A resource is ``scheme://name/name/...``: ``pangu://cell/home/a.txt``, ``nuwa://cell/service/``, ``ots://cell/orders``.
A directory ends in ``/``. In a pattern the name ``*`` matches any one name, and ``**`` at the end matches everything
below: ``pangu://cell/home/**`` covers the directory ``/home/`` and all in it. There are no other wildcards, so whether
one pattern lies within another can be decided exactly.
"""

from dataclasses import dataclass

ANY_NAME = "*"
ANYTHING_BELOW = "**"


class BadPattern(ValueError):
    """The text is not a resource or pattern; the message says why."""


@dataclass(frozen=True, slots=True)
class Pattern:
    """Parsed resource pattern: a scheme and path components. ``below`` is True if it ends in ``**``."""

    scheme: str
    names: tuple[str, ...]
    below: bool

    @classmethod
    def parse(cls, text: str) -> Pattern:
        """Read a pattern. Raises :class:`BadPattern`."""
        scheme, separator, rest = text.partition("://")
        if not separator or not scheme or not rest:
            raise BadPattern(f"{text!r} is not scheme://name/...")
        names = tuple(rest.split("/"))
        below = names[-1] == ANYTHING_BELOW
        if below:
            names = names[:-1]
        for position, name in enumerate(names):
            if name == ANYTHING_BELOW:
                raise BadPattern(f"{text!r}: ** can only be the last name")
            if not name and position != len(names) - 1:
                raise BadPattern(f"{text!r} has an empty name")
            if name in (".", ".."):
                raise BadPattern(f"{text!r}: paths are absolute, without . and ..")
        if not names or not names[0]:
            raise BadPattern(f"{text!r} names nothing")
        return cls(scheme, names, below)

    def __str__(self) -> str:
        return f"{self.scheme}://" + "/".join((*self.names, ANYTHING_BELOW) if self.below else self.names)

    def covers(self, resource: str) -> bool:
        """Whether the pattern matches a resource. A ``*`` in the resource is an ordinary name."""
        scheme, _, rest = resource.partition("://")
        if scheme != self.scheme:
            return False
        names = rest.split("/")
        if len(names) < len(self.names) or (len(names) > len(self.names) and not self.below):
            return False
        if self.below and len(names) == len(self.names):
            # Something below has at least one slash more: the directory itself is written with one.
            return False
        return all(mine == name or (mine == ANY_NAME and name) for mine, name in zip(self.names, names, strict=False))

    def is_within(self, other: Pattern) -> bool:
        """Whether ``other`` covers every resource that this pattern covers."""
        if self.scheme != other.scheme:
            return False
        if other.below:
            # Covered resources have as many names as this pattern, and at least one more if it covers what is below.
            if len(self.names) + self.below <= len(other.names):
                return False
        elif self.below or len(self.names) != len(other.names):
            return False
        pairs = zip(other.names, self.names, strict=False)
        return all(theirs == name or (theirs == ANY_NAME and name != "") for theirs, name in pairs)
