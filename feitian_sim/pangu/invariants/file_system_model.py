"""Sequential model of a file system: directories, files with their sizes and writers, and deleted files.

Paths are relative: ``a``, ``d/a``; directories end in ``/``, and "" is the root. A directory is created with its first
file. Beside the results below, an operation on a missing file returns "no-node", and one that creates a file at an
existing path returns "exists".

    | operation | argument | result |
    |---|---|---|
    | create, delete | path | None |
    | write | (path, size) | None; creates a file of this size |
    | rename, snapshot | (path, new path) | None |
    | undelete | path | None; restores the most recently deleted file of this path |
    | exists | path | bool |
    | size | path | bytes |
    | truncate | (path, bytes left, client) | None, busy or beyond-end |
    | open | (path, client) | None or busy: from now on no other client may open or truncate the file |
    | close | (path, client) | None, also when the client did not have it open |
    | names | directory | sorted tuple |
    | make_directory | directory | None |
    | remove_directory | directory | None or not-empty |
"""

from typing import Any, NamedTuple

from feitian_sim.checking.models import Deterministic, Rejection


class File(NamedTuple):
    """A file: its size, and the client that has it open ("" for none)."""

    size: int = 0
    writer: str = ""


class Tree(NamedTuple):
    """The state: the directories, the files by path, and the deleted files of each path, most recent last."""

    directories: tuple[str, ...] = ()
    files: tuple[tuple[str, File], ...] = ()
    deleted: tuple[tuple[str, tuple[File, ...]], ...] = ()


class FileSystem(Deterministic):
    """The model of one file system."""

    reads = frozenset({"exists", "size", "names"})

    def create_initial_state(self) -> Tree:
        """The empty file system."""
        return Tree()

    def apply(self, state: Tree, op: str, argument: Any) -> tuple[object, Tree]:
        """Apply ``op`` and return its result and the new state; the module docstring lists the operations."""
        if op in ("names", "make_directory", "remove_directory"):
            return self._apply_directory_op(state, op, argument)
        path, *rest = (argument,) if isinstance(argument, str) else argument
        files = dict(state.files)
        file = files.get(path)
        match op:
            case "exists":
                return file is not None, state
            case "create" | "write":
                return self._put(state, path, File(*rest))
            case "undelete":
                return self._undelete(state, path)
            case "close":
                if file is None or file.writer != rest[0]:
                    return None, state
                return None, self._with(state, files | {path: file._replace(writer="")})
        if file is None:
            return Rejection.NO_NODE, state
        match op:
            case "size":
                return file.size, state
            case "delete":
                deleted = dict(state.deleted)
                deleted[path] = (*deleted.get(path, ()), file)
                return None, self._without(state, path)._replace(deleted=tuple(sorted(deleted.items())))
            case "snapshot":
                return self._put(state, rest[0], File(file.size))
            case "rename":
                result, after = self._put(state, rest[0], file)
                return result, after if result is not None else self._without(after, path)
        if file.writer not in ("", rest[-1]):
            return Rejection.BUSY, state
        match op:
            case "open":
                return None, self._with(state, files | {path: file._replace(writer=rest[0])})
            case "truncate":
                if rest[0] > file.size:
                    return Rejection.BEYOND_END, state
                return None, self._with(state, files | {path: file._replace(size=rest[0])})
        raise ValueError(f"a file system has no operation {op}")

    def _put(self, state: Tree, path: str, file: File) -> tuple[object, Tree]:
        files = dict(state.files)
        if path in files:
            return Rejection.EXISTS, state
        after = self._with(state, files | {path: file})
        return None, after._replace(directories=_with_parents(state.directories, get_parent(path)))

    def _undelete(self, state: Tree, path: str) -> tuple[object, Tree]:
        deleted = dict(state.deleted)
        if path not in deleted:
            return Rejection.NO_NODE, state
        *others, last = deleted.pop(path)
        result, after = self._put(state, path, last)
        if result is not None:
            return result, state
        if others:
            deleted[path] = tuple(others)
        return None, after._replace(deleted=tuple(sorted(deleted.items())))

    @staticmethod
    def _apply_directory_op(state: Tree, op: str, path: str) -> tuple[object, Tree]:
        if op == "make_directory":
            return None, state._replace(directories=_with_parents(state.directories, path))
        if path not in state.directories:
            return Rejection.NO_NODE, state
        inside = (*(name for name, _ in state.files), *(name for name in state.directories if name != path))
        names = tuple(sorted(name[len(path) :] for name in inside if get_parent(name) == path))
        if op == "names":
            return names, state
        if names:
            return Rejection.NOT_EMPTY, state
        return None, state._replace(directories=tuple(name for name in state.directories if name != path))

    @staticmethod
    def _with(state: Tree, files: dict[str, File]) -> Tree:
        return state._replace(files=tuple(sorted(files.items())))

    @staticmethod
    def _without(state: Tree, path: str) -> Tree:
        return state._replace(files=tuple(item for item in state.files if item[0] != path))


def get_parent(path: str) -> str:
    """Return the parent directory of a file or directory."""
    return path[: path.rstrip("/").rfind("/") + 1]


def _with_parents(directories: tuple[str, ...], path: str) -> tuple[str, ...]:
    while path not in directories:
        directories = tuple(sorted((*directories, path)))
        path = get_parent(path)
    return directories
