"""Space usage as measured by the simulator: the bytes in OSS files, and the bytes of live objects."""

from collections.abc import Iterable

from feitian_sim.kernel import Simulation
from feitian_sim.services.oss.facts import SpaceSampled
from feitian_sim.services.oss.object_rows import ObjectRow, Piece
from feitian_sim.services.oss.preload import PreloadedObjects


class SpaceUse:
    """Counts the bytes that OSS servers write to data files, reference from the index, and delete.

    An operation whose outcome the server never learns is not counted.
    """

    def __init__(self, sim: Simulation, preloaded: PreloadedObjects) -> None:
        self._sim = sim
        self.preloaded = preloaded
        # Bytes by file.
        self._files: dict[str, int] = {}
        self._stored_bytes = self._live_bytes = int(preloaded.file_sizes_bytes.sum())
        sim.probes.append(self.sample)

    def on_written(self, pieces: Iterable[Piece]) -> None:
        """Add newly written byte ranges to the total of stored bytes."""
        for piece in pieces:
            self._files[piece.file] = self._files.get(piece.file, 0) + piece.size_bytes
            self._stored_bytes += piece.size_bytes

    def on_file_deleted(self, file: str) -> None:
        """Subtract a deleted file from the stored bytes."""
        if preloaded_bytes := self.preloaded.get_file_size_bytes(file):
            # The entry stays, since two servers may both delete the file.
            self._stored_bytes -= self._files.get(file, preloaded_bytes)
            self._files[file] = 0
        else:
            self._stored_bytes -= self._files.pop(file, 0)

    def on_row_changed(self, before: ObjectRow, after: ObjectRow) -> None:
        """Update the count of live bytes after an object's row has changed."""
        for state, sign in ((before, -1), (after, 1)):
            self._live_bytes += sign * sum([version.size_bytes for version in state.versions])

    def sample(self) -> None:
        """Emit the current totals."""
        self._sim.emit(SpaceSampled(self._stored_bytes, self._live_bytes))
