"""Dotted software version numbers."""


def parse_version(version: str) -> tuple[int, ...]:
    """Parse a version into integers for comparison, so that 1.10 is newer than 1.9."""
    return tuple(map(int, version.split(".")))
