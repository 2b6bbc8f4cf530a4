"""The files of a batched cell as jobs see them: where their chunks are, and the legs that read and write them.

A read takes the nearest readable replica, or rebuilds a missing piece of a stripe. A write adds rows to the table. Calls
to the master take no time. Until a silent server is declared dead, it costs a machine that tries it one timeout.
"""

from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from itertools import groupby, islice
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.flows.streams import Leg, Legs, pause
from feitian_sim.pangu.batched.arrays import Ints
from feitian_sim.pangu.batched.table.layout import Layout
from feitian_sim.pangu.batched.table.pieces import find_primary
from feitian_sim.pangu.batched.table.state import READABLE, SILENT
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.dataset import first_chunks
from feitian_sim.pangu.master.namespace import DATASET_DIRECTORY, format_dataset_path
from feitian_sim.pangu.reads.locality import ReadLocality
from feitian_sim.pangu.redundancy import mask_of

if TYPE_CHECKING:
    from feitian_sim.pangu.batched.cell import BatchedCell


class ChunkPlace(NamedTuple):
    """A chunk of a file, and the servers that the master lists for it."""

    length_bytes: int
    servers: tuple[int, ...]


class _Read(NamedTuple):
    """A step of a read, and for each wanted piece the network distance to the farthest server that takes part."""

    leg: Leg
    distances: list[int]


def _find_directory(path: str) -> str:
    return path[: path.rfind("/") + 1]


class BatchedFiles:
    """The dataset, and the files that jobs write. With weighted rows, file n is sampled file n modulo their number.

    Chunk c is data piece ``c % k`` of row ``c // k``. Machines and disks are named by their indices.
    """

    def __init__(self, datacenter: DataCenter, cell: BatchedCell, layout: Layout, config: PanguConfig) -> None:
        self._cell = cell
        self._config = config
        self._scheme = config.scheme
        self._data_count = self._scheme.data_count
        self._is_striped = config.codes_on_write
        self._machines = datacenter.machines
        self._distance = datacenter.network.compute_distance
        self._route = datacenter.network.topology.route
        self._stall_timeout_ns = datacenter.config.network.stall_timeout
        self._draws = datacenter.sim.stream("pangu.client", "", "jobs")
        sizes = layout.redraw_file_sizes(config)
        self._count, complete = layout.estimate_real_sizes(config, sizes)
        self._sizes = sizes[: len(complete)]
        self._first_chunks = first_chunks(self._sizes, config.chunk_size, config.stripe_chunks)
        # By directory and by path: the chunks that have been placed for a file.
        self._written: dict[str, dict[str, list[int]]] = {}
        #: Whether a job has written a file.
        self.has_written = False
        self._server_of: list[int] = layout.server_of.tolist()
        self._racks: list[int] = cell.view.rack.tolist()
        self._zones: list[int] = cell.view.zone.tolist()
        # The pairs of a machine and a silent server that it has waited for.
        self._avoided: set[tuple[int, int]] = set()
        # The destroyed pieces that the master still lists, as sorted row * servers + server; None after a change.
        self._unreported: Ints | None = None
        cell.after_change.append(self._note_change)

    # Silent servers

    def _note_change(self) -> None:
        self._unreported = None
        if not self._cell.silent:
            self._avoided.clear()

    def _list_unreported(self, row: int) -> list[int]:
        """Return the silent servers that have lost a piece of a row, which the master does not know yet."""
        if self._unreported is None:
            self._unreported = self._cell.list_unreported()
        first_key = row * len(self._racks)
        start, end = self._unreported.searchsorted((first_key, first_key + len(self._racks))).tolist()
        return [key - first_key for key in self._unreported[start:end].tolist()]

    def _list_silent(self, machine: int, row: int) -> list[int]:
        """Return the silent servers of a row that a machine would still try."""
        table = self._cell.table.arrays
        servers = [self._server_of[disk] for disk in table.disks[row].tolist() if table.disk_states[disk] == SILENT]
        return [server for server in (*servers, *self._list_unreported(row)) if (machine, server) not in self._avoided]

    def _find_tried(self, machine: int, row: int, pieces: list[int]) -> list[int]:
        """Return the silent servers that a read tries first."""
        silent = self._list_silent(machine, row)
        if not silent:
            return []
        readable = self._list_readable(row)
        if self._scheme.is_code or self._config.client.via_primary:
            return [] if all(piece in readable for piece in pieces) else silent
        nearest = self._choose_nearest(machine, [*silent, *(self._server_of[disk] for disk in readable.values())])
        return [nearest] if nearest in silent else []

    def _wait_for(self, machine: int, servers: list[int]) -> Legs:
        """Wait for one timeout if any of these servers is silent, and avoid those from then on."""
        pairs = [(machine, server) for server in servers if server in self._cell.silent]
        if not self._avoided.issuperset(pairs):
            yield pause(self._stall_timeout_ns)
            self._avoided.update(pairs)
        return ""

    # The namespace

    def dataset_paths(self) -> int:
        """Return the number of files in the dataset."""
        return self._count

    def dataset_size_bytes(self, number: int) -> int:
        """Return the size of a file of the dataset."""
        return int(self._sizes[number % len(self._sizes)])

    def list_written(self, directory: str) -> list[str]:
        """Return the sorted paths of the files that jobs have put into ``directory``, which ends in a slash."""
        return sorted(self._written.get(directory, ()))

    def rename(self, path: str, new_path: str) -> None:
        """Move a written file to a free path."""
        self._add_file(new_path, self._written[_find_directory(path)].pop(path))

    def delete_directory(self, directory: str) -> None:
        """Delete the written files in ``directory`` and free their space. Their reads and writes must have ended."""
        files = self._written.pop(directory, {})
        if first_chunks_of_rows := [chunk for chunks in files.values() for chunk in chunks[:: self._data_count]]:
            self._cell.delete_eventually((np.array(first_chunks_of_rows) // self._data_count).astype(np.int32))

    def _add_file(self, path: str, chunks: list[int]) -> None:
        files = self._written.setdefault(_find_directory(path), {})
        assert path not in files, "each attempt has a file of its own, and one of each instance is committed"
        files[path] = chunks
        self.has_written = True

    def match(self, folder: str, pattern: str) -> list[str]:
        """Return the paths of the files in ``folder`` whose names match the wildcards of ``pattern``."""
        paths = self.list_written(f"{folder}/")
        if f"{folder}/" == DATASET_DIRECTORY:
            paths = [*map(format_dataset_path, range(self._count)), *paths]
        return [path for path in paths if fnmatchcase(path.rpartition("/")[2], pattern)]

    def locate(self, path: str) -> list[ChunkPlace]:
        """Return the chunks of a file; none if there is no such file."""
        table = self._cell.table.arrays
        rows, pieces = np.divmod(np.array(self._list_chunks(path), dtype=np.int64), self._data_count)
        disks = table.disks[rows, pieces, np.newaxis] if self._scheme.is_code else table.disks[rows]
        holders = np.where(table.disk_states[disks] <= SILENT, table.server_of[disks], -1).tolist()
        if self._cell.unreported:
            for row, servers in zip(rows.tolist(), holders, strict=True):
                servers += self._list_unreported(row)[: servers.count(-1)]
        return [
            ChunkPlace(length_bytes, tuple([server for server in servers if server >= 0]))
            for length_bytes, servers in zip(table.lengths[rows, pieces].tolist(), holders, strict=True)
        ]

    def _list_chunks(self, path: str) -> Sequence[int]:
        name = path.removeprefix(DATASET_DIRECTORY)
        if name.isdigit() and int(name) < self._count and format_dataset_path(int(name)) == path:
            number = int(name) % len(self._sizes)
            return range(self._first_chunks.item(number), self._first_chunks.item(number + 1))
        return self._written.get(_find_directory(path), {}).get(path, ())

    # Reading

    def read(self, machine: int, path: str, offset_bytes: int, length_bytes: int, locality: ReadLocality) -> Legs:
        """Read a range of a file chunk by chunk, or stripe by stripe if it is striped, and count it in ``locality``."""
        client = self._config.client
        for row, pieces, size_bytes in self._list_steps(path, offset_bytes, length_bytes):
            if self._cell.silent:
                yield from self._wait_for(machine, self._find_tried(machine, row, pieces))
            waited_ns = 0
            while True:
                step = self._plan_read(machine, row, pieces, size_bytes)
                if step is None:
                    yield pause(client.backoff_max)
                    waited_ns += client.backoff_max
                elif (yield step.leg):
                    for distance in step.distances:
                        locality.count(size_bytes, distance)
                    break
                else:
                    waited_ns += self._stall_timeout_ns
                if waited_ns >= client.deadline:
                    return f"{path}: too few replicas or pieces can be reached"
        return ""

    def _list_ranges(self, path: str, offset_bytes: int, length_bytes: int) -> Iterator[tuple[int, list[int], int]]:
        """Yield the row, the piece and the bytes of each chunk in a range of a file."""
        chunks = self._list_chunks(path)
        # Only the last stripe of a file has shorter chunks.
        first = offset_bytes // (self._config.chunk_size * self._data_count) * self._data_count
        offset_bytes -= first * self._config.chunk_size
        for chunk in chunks[first:]:
            row, piece = divmod(chunk, self._data_count)
            chunk_bytes = self._cell.table.arrays.lengths.item(row, piece)
            if (size_bytes := min(length_bytes, chunk_bytes - offset_bytes)) > 0:
                yield row, [piece], size_bytes
                length_bytes -= size_bytes
            if not length_bytes:
                return
            offset_bytes = max(0, offset_bytes - chunk_bytes)

    def _list_steps(self, path: str, offset_bytes: int, length_bytes: int) -> Iterator[tuple[int, list[int], int]]:
        """Yield the row, the pieces that are read together, and the bytes of each."""
        ranges = self._list_ranges(path, offset_bytes, length_bytes)
        if not self._is_striped:
            yield from ranges
            return
        unit_bytes = self._config.stripe_unit_bytes
        for row, group in groupby(ranges, key=lambda entry: entry[0]):
            sizes = {pieces[0]: size_bytes for _, pieces, size_bytes in group}
            total_bytes = sum(sizes.values())
            count = min(self._data_count, -(-total_bytes // unit_bytes)) if unit_bytes else len(sizes)
            yield row, [(min(sizes) + step) % self._data_count for step in range(count)], -(-total_bytes // count)

    def _list_readable(self, row: int) -> dict[int, int]:
        """Return the disks of a row that can be read, by piece."""
        table = self._cell.table.arrays
        state_of = table.disk_states.item
        return {piece: disk for piece, disk in enumerate(table.disks[row].tolist()) if state_of(disk) == READABLE}

    def _find_relay(self, machine: int, row: int, readable: dict[int, int]) -> int:
        """Return the machine that exchanges data with the disks of a row: its primary, or else the client's."""
        if not self._config.client.via_primary:
            return machine
        return self._server_of[readable[find_primary(self._cell.table.arrays, row, mask_of(readable))]]

    def _choose_nearest(self, machine: int, servers: list[int]) -> int:
        if machine in servers:
            return machine
        for domain_of in (self._racks, self._zones):
            if near := [server for server in servers if domain_of[server] == domain_of[machine]]:
                return self._draws.choice(near)
        return self._draws.choice(servers)

    def _plan_read(self, machine: int, row: int, pieces: list[int], size_bytes: int) -> _Read | None:
        """Return the step that reads so many bytes of each of these pieces; None if they are unavailable."""
        readable = self._list_readable(row)
        if not readable or len(readable) < self._cell.active_pieces:
            return None
        disks = list(readable.values())
        gatherer = self._find_relay(machine, row, readable)
        decode_ns = 0
        if self._scheme.is_code:
            sources = dict.fromkeys(piece for piece in pieces if piece in readable)
            disks_by_piece = [[readable[piece]] for piece in sources]
            missing = sum(1 << piece for piece in range(self._scheme.width) if piece not in readable)
            for piece in [piece for piece in pieces if piece not in readable]:
                if (helpers := self._scheme.reads(piece, missing)) is None:
                    return None
                sources |= dict.fromkeys(helpers)
                disks_by_piece.append([readable[helper] for helper in helpers])
                decode_ns = self._config.coding.compute_cpu_ns(len(sources) * size_bytes)
            disks = [readable[piece] for piece in sources]
        else:
            servers = [self._server_of[disk] for disk in disks]
            disks = [disks[servers.index(self._choose_nearest(gatherer, servers))]]
            disks_by_piece = [disks]
        links = self._route(gatherer, machine, row) * len(pieces)
        for disk in disks:
            links += self._cell.disks[disk].read_links + self._route(self._server_of[disk], gatherer, row)
        distances = [self._find_max_distance(machine, gatherer, own) for own in disks_by_piece]
        return _Read(Leg(links, size_bytes, size_bytes, decode_ns, payload_ratio=len(pieces)), distances)

    def _find_max_distance(self, machine: int, gatherer: int, disks: list[int]) -> int:
        servers = [gatherer, *(self._server_of[disk] for disk in disks)]
        return max(self._distance(self._machines[machine], self._machines[server]) for server in servers)

    # Writing

    def count_written_bytes(self, size_bytes: int) -> int:
        """Return the bytes that servers store for a file of ``size_bytes``, with its replicas or parity."""
        return size_bytes * self._scheme.width // self._data_count

    def write(self, machine: int, path: str, size_bytes: int) -> Legs:
        """Write a file. A write that stalls continues on the servers that are left, and repair restores the others."""
        chunks: list[int] = []
        self._add_file(path, chunks)
        stripe_bytes = self._config.chunk_size * self._data_count
        for offset_bytes in range(0, size_bytes, stripe_bytes):
            # Each chunk is placed when it is written, so that concurrent writers take turns on a server's disks.
            payload_bytes = min(stripe_bytes, size_bytes - offset_bytes)
            rows = self._cell.ingest.place(np.array([payload_bytes]), writer=machine)
            if not len(rows):
                return f"{path}: too few servers have room"
            row = rows.item()
            chunks += range(row * self._data_count, (row + 1) * self._data_count)
            if self._cell.silent:
                # The master would have drawn the servers beside the writer's among the silent ones too.
                count = self._scheme.width if self._is_striped else self._config.replicas - 1
                yield from self._wait_for(machine, [self._draws.integer(len(self._racks)) for _ in range(count)])
            waited_ns = 0
            while (leg := self._plan_write(machine, row, payload_bytes)) is None or not (yield leg):
                waited_ns += self._stall_timeout_ns
                if leg is None or waited_ns >= self._config.client.deadline:
                    return f"{path}: too few servers can be reached"
        return ""

    def _plan_write(self, machine: int, row: int, payload_bytes: int) -> Leg | None:
        readable = self._list_readable(row)
        if len(readable) < self._data_count:
            return None
        lengths = self._cell.table.arrays.lengths[row].tolist()
        if not self._is_striped:
            # A stripe that is coded later is first written as replicas. Some of its disks stand for theirs.
            readable = dict(islice(readable.items(), self._config.replicas))
        disks = list(readable.values())
        size_bytes = max(lengths) if self._is_striped else sum(lengths)
        is_pipeline = not (self._is_striped or self._config.client.via_primary)
        sender = self._find_relay(machine, row, readable)
        links = self._route(machine, sender, row) * self._config.stripe_chunks
        # A pipeline enters each zone once.
        zones = [self._zones[machine], *(self._zones[self._server_of[disk]] for disk in disks)]
        for disk in sorted(disks, key=lambda disk: zones.index(self._zones[self._server_of[disk]])):
            links += self._route(sender, self._server_of[disk], row) + self._cell.disks[disk].write_links
            sender = self._server_of[disk] if is_pipeline else sender
        encode_ns = self._config.coding.compute_cpu_ns(sum(lengths)) if self._is_striped else 0
        part_bytes = min(size_bytes, self._config.chunk_size)
        return Leg(links, size_bytes, part_bytes, encode_ns, payload_ratio=payload_bytes / size_bytes)
