"""Paths in the tree are absolute. A directory's path ends in ``/``, a file's does not; the root is ``/`` (N2)."""

ROOT = "/"


def explain_invalid_path(path: str) -> str:
    """Return the reason why ``path`` is invalid, or an empty string if it is valid."""
    if not path.startswith("/"):
        return f"{path!r} is not absolute: a path begins with /"
    if "//" in path:
        return f"{path!r} has an empty name"
    if any(name in (".", "..") for name in path.split("/")):
        return f"{path!r}: . and .. are not names"
    if "\0" in path:
        return f"{path!r} has a zero character"
    return ""


def is_directory(path: str) -> bool:
    """Whether the path is that of a directory."""
    return path.endswith("/")


def get_parent(path: str) -> str:
    """The directory that contains the path. The root has none."""
    assert path != ROOT, "the root stands in no directory"
    return path[: path.rstrip("/").rindex("/") + 1]


def toggle_slash(path: str) -> str:
    """Return the path with its trailing ``/`` toggled. A file and a directory cannot share a name."""
    return path[:-1] if is_directory(path) else path + "/"


def find_common_directory(paths: list[str]) -> str:
    """Return the deepest directory that contains all paths, or the root if ``paths`` is empty."""
    if not paths:
        return ROOT
    shortest, longest = min(paths), max(paths)
    prefix_length = 0
    while prefix_length < min(len(shortest), len(longest)) and shortest[prefix_length] == longest[prefix_length]:
        prefix_length += 1
    return shortest[: shortest.rfind("/", 0, prefix_length) + 1] or ROOT
