"""Huge pages are asked for the heap, and for nothing else."""

import subprocess
import sys

import pytest

from feitian_sim.kernel.huge_pages import parse_heap_ranges

MAPS = """\
00400000-00800000 rw-p 00000000 fe:00 1234   /opt/my python/bin/python3
01000000-01400000 rw-p 00000000 00:00 0      [heap]
7f0000000000-7f0000100000 rw-p 00000000 00:00 0
7f0000200000-7f0000a00000 rw-p 00000000 00:00 0
7f0001000000-7f0002000000 ---p 00000000 00:00 0
7f0003000000-7f0004000000 rw-s 00000000 00:01 7
7ffc00000000-7ffc00800000 rw-p 00000000 00:00 0      [stack]
"""


def test_files_stacks_and_small_shared_or_reserved_ranges_are_left_alone():
    assert parse_heap_ranges(MAPS) == [(0x01000000, 4 << 20), (0x7F0000200000, 8 << 20)]


COLLAPSE = """
from feitian_sim.kernel.huge_pages import use_huge_pages
numbers = [[number] for number in range(100_000)]
use_huge_pages()
assert sum(number for (number,) in numbers) == 100_000 * 99_999 // 2
"""


@pytest.mark.slow
def test_objects_are_the_same_afterwards():
    """In a new process, because moving the heap of a worker takes seconds."""
    subprocess.run([sys.executable, "-c", COLLAPSE], check=True)
