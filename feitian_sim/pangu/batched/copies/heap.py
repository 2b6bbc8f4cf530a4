"""The binary heap that orders the running copies by their next event."""

from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.copies.state import Copies, Copy


@inlined
def get_copy_at(copies: Copies, position: int) -> Copy:
    """Return the copy at a position of the heap. That at ``running_count`` is the next free one."""
    return copies.running[int(copies.heap_rows[position])]


@inlined
def _sift_up(copies: Copies, position: int, row: int, due_ns: int) -> None:
    while position:
        parent = (position - 1) // 2
        if copies.heap_ns[parent] <= due_ns:
            break
        copies.heap_ns[position] = copies.heap_ns[parent]
        copies.heap_rows[position] = copies.heap_rows[parent]
        position = parent
    copies.heap_ns[position] = due_ns
    copies.heap_rows[position] = row


def push(copies: Copies, due_ns: int) -> None:
    """Add the copy behind the heap, which is the next free one or the one that was just popped."""
    position = copies.progress.running_count
    copies.progress.running_count += 1
    _sift_up(copies, position, int(copies.heap_rows[position]), due_ns)


def pop(copies: Copies) -> Copy:
    """Move the copy that is due first behind the heap, and return it."""
    copies.progress.running_count -= 1
    size = copies.progress.running_count
    first = int(copies.heap_rows[0])
    position = 0
    while 2 * position + 1 < size:
        child = 2 * position + 1
        child += int(copies.heap_ns[min(child + 1, size - 1)] < copies.heap_ns[child])
        copies.heap_ns[position] = copies.heap_ns[child]
        copies.heap_rows[position] = copies.heap_rows[child]
        position = child
    _sift_up(copies, position, int(copies.heap_rows[size]), copies.heap_ns[size])
    copies.heap_rows[size] = first
    return copies.running[first]


@inlined
def move_behind_heap(copies: Copies, position: int) -> None:
    """Make the copy at ``position``, which is outside the heap, the one that :func:`push` adds."""
    behind = copies.progress.running_count
    row = copies.heap_rows[position]
    copies.heap_rows[position] = copies.heap_rows[behind]
    copies.heap_rows[behind] = row
