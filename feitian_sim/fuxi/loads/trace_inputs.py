"""Picks dataset files as input for trace jobs that specify only a byte count. Pure.

A job reads consecutive files, starting at a file chosen by a hash of the input's name. So jobs that share an input in the
trace also share it here, whatever the seed. The last file is read in part. The sequence wraps around at the end of the
dataset, so a job that reads more than the dataset holds reads some files again.
"""

from collections.abc import Callable
from hashlib import blake2b

#: Returns the files to read for an input's name and its bytes.
Inputs = Callable[[str, int], tuple[str, ...]]


def create_input_chooser(count: int, path: Callable[[int], str], size_bytes: Callable[[int], int]) -> Inputs:
    """Return a function that maps an input's name and size to files from a dataset of ``count`` files."""

    def choose_files(name: str, wanted: int) -> tuple[str, ...]:
        number = int.from_bytes(blake2b(name.encode(), digest_size=8).digest(), "big") % count
        files: list[str] = []
        while wanted > 0:
            files.append(path(number))
            wanted -= size_bytes(number)
            number = (number + 1) % count
        return tuple(files)

    return choose_files
