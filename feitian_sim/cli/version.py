"""The version of this package, for ``feitian --version`` and bug reports."""

lazy from importlib import metadata


def format_version() -> str:
    """Return the package name and version, such as ``feitian-sim 0.1.0``."""
    try:
        return f"feitian-sim {metadata.version('feitian-sim')}"
    except metadata.PackageNotFoundError:
        return "feitian-sim (not installed)"
