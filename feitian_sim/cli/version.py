"""The version of this package, for ``feitian --version`` and bug reports."""


def format_version() -> str:
    """Return the package name and version, such as ``feitian-sim 0.1.0``."""
    from importlib import metadata

    try:
        return f"feitian-sim {metadata.version('feitian-sim')}"
    except metadata.PackageNotFoundError:
        return "feitian-sim (not installed)"
