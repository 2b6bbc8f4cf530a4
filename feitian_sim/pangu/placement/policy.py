"""The contract of placement policies: which servers get the replicas of a chunk.

A policy sees the servers (:class:`ClusterView`), the existing replicas, and a stream of draws. New chunks and repaired
ones obey the same rule. If fewer racks are left than the rule wants, a repair takes as many distinct ones as there are
rather than leave a chunk at risk; ``satisfied`` returns whether the rule holds in full.

Under an erasure code a second instance of the policy places stripes. It is called as for a chunk with as many replicas as
a stripe has pieces.

A policy may come from the user, so its answers are checked before they are used (:func:`chosen`). A duplicate, unknown or
dead server would otherwise cause an error much later and somewhere else.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, ClassVar

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import ScenarioError, SimulatedError, Stream, StrictModel
from feitian_sim.pangu.placement.cluster_view import ClusterView

_RULES = ("place_many", "place", "next_server")

Ints = npt.NDArray[np.int64]
Servers = npt.NDArray[np.int32]
Mask = npt.NDArray[np.bool_]


class PlacementImpossible(SimulatedError):
    """No server can take a replica; the message says why."""


class PlacementPolicy(StrictModel):
    """The base class of placement policies; its fields are the options. Check yours with ``feitian_sim.testing``.

    Define ``next_server``, or ``place`` when the replicas of a chunk are not chosen one by one. ``place_many`` follows
    from either; a vectorised one is worth it where datasets are large (see ``placement.bulk``).
    """

    #: Whether the place of a chunk is computed from the present servers (hashing), so that chunks move when these
    #: change; otherwise the master remembers it.
    computes: ClassVar[bool] = False

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Called once before anything is placed, with the policy's own stream: set up fixed state here."""

    def rejection_reason(self, width: int) -> str:
        """The reason why the policy cannot place stripes of ``width`` pieces, with the remedy; empty if it can."""
        return ""

    def place(
        self,
        view: ClusterView,
        replicas: int,
        stream: Stream,
        *,
        writer: int | None = None,
        exclude: Sequence[int] = (),
        existing: Sequence[int] = (),
        size_bytes: int = 0,
    ) -> tuple[int, ...]:
        """``replicas`` more servers for a chunk that is on ``existing``. Raises :class:`PlacementImpossible`.

        ``writer``: machine of the client. ``exclude``: servers not to take. ``size_bytes``: space that each needs.
        """
        chosen = list(existing)
        for _ in range(replicas):
            chosen.append(self.next_server(view, chosen, stream, writer, exclude, size_bytes, bool(existing)))
        return tuple(chosen[len(existing) :])

    def next_server(
        self,
        view: ClusterView,
        chosen: Sequence[int],
        stream: Stream,
        writer: int | None,
        exclude: Sequence[int],
        size_bytes: int,
        relaxed: bool,
    ) -> int:
        """Server to add to ``chosen``. ``relaxed``: for a repair, which accepts a worse place rather than none."""
        raise PlacementImpossible(f"{type(self).__name__} does not say where replicas go")

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Servers of ``count`` new chunks of the given sizes (bytes): int32[count, replicas], in order of the chunks.

        Each takes its space before the next is placed; the view is left as it is. Raises :class:`PlacementImpossible`.
        """
        filling = view.copy()
        rows = np.empty((count, replicas), dtype=np.int32)
        for row in range(count):
            rows[row] = chosen(self, filling, replicas, stream, size_bytes=int(sizes[row]))
            filling.used_bytes[rows[row]] += sizes[row]
        return rows

    def group_ranks(self, view: ClusterView, rows: Servers, first: int = 0) -> Servers | None:
        """For ``rows`` of :meth:`place_many`, the rank of each row's placement group on each of its servers.

        Pieces of one rank share a disk (:mod:`.disks`); -1 for a row that is in no group. ``first``: the number of the
        first row. Optional: None where chunks are not in groups, and each piece gets a disk of its own.
        """
        return None

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        """Whether these servers obey the rule in full."""
        return len(dict.fromkeys(servers)) == len(servers)

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        """``satisfied`` for each row of servers: bool[n] of int64[n, servers]. Optional, see :func:`obeying`."""
        return all_differ(rows)

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """For each row of ``holders`` one more of the ``free`` servers, drawn as ``place`` would draw it: int64[n].

        Optional, for batched repair. ``place`` is called for the rows that get -1.
        """
        return np.full(len(holders), -1)


def free_servers(view: ClusterView, chosen: Sequence[int], exclude: Sequence[int], size_bytes: int) -> Ints:
    """Candidates without those chosen and excluded. Raises :class:`PlacementImpossible` when there are none."""
    free = view.candidates((*chosen, *exclude), size_bytes)
    if not len(free):
        raise PlacementImpossible(
            f"no living server beside {len(chosen)} replicas and {len(exclude)} excluded has {size_bytes} bytes free"
        )
    return free


def on_other_domains(
    view: ClusterView, free: Ints, chosen: Sequence[int], domain: npt.NDArray[np.int32], what: str, relaxed: bool
) -> Ints:
    """Those of ``free`` that share their domain with no chosen server.

    Raises :class:`PlacementImpossible` when there are none, unless ``relaxed``: then all of ``free``.
    """
    if not len(chosen):
        return free
    there = domain[free]
    differs = there != domain[chosen[0]]
    for server in chosen[1:]:
        differs &= there != domain[server]
    apart: Ints = free[differs]
    if len(apart):
        return apart
    if relaxed:
        return free
    raise PlacementImpossible(
        f"{len(chosen) + 1} replicas need {len(chosen) + 1} {what} with a living server that has room; "
        f"{len(np.unique(domain[list(chosen)]))} have one"
    )


def distinct(view: ClusterView, servers: Sequence[int], domain: npt.NDArray[np.int32]) -> bool:
    """Whether no two servers share a domain."""
    return len(dict.fromkeys(map(domain.item, servers))) == len(servers)


def all_differ(rows: npt.NDArray[np.integer]) -> Mask:
    """Mask of the rows in which no value is twice. Column by column, since rows are short."""
    differ = np.ones(len(rows), dtype=np.bool_)
    for place in range(1, rows.shape[1]):
        for before in range(place):
            differ &= rows[:, place] != rows[:, before]
    return differ


def obeying(policy: PlacementPolicy, view: ClusterView, rows: Ints) -> Mask:
    """Mask of the rows of servers that obey the policy's rule; row by row where ``satisfied_many`` does not know it."""
    if is_vectorised(policy, "satisfied_many", "satisfied"):
        return policy.satisfied_many(view, rows)
    return np.array([policy.satisfied(view, row) for row in rows.tolist()], dtype=np.bool_)


def is_vectorised(policy: PlacementPolicy, many: str, *single: str) -> bool:
    """Whether the method ``many`` can replace the ``single`` ones: no subclass overrides one of them without it."""
    last = next(kind for kind in type(policy).__mro__ if any(name in vars(kind) for name in (many, *single)))
    return many in vars(last)


def chosen(
    policy: PlacementPolicy, view: ClusterView, replicas: int, stream: Stream, **requested: Any
) -> tuple[int, ...]:
    """The checked answer of ``policy.place``: ``replicas`` live servers, all different and none of ``existing``.

    Raises PlacementImpossible as the policy does, ScenarioError for a wrong answer.
    """
    servers = policy.place(view, replicas, stream, **requested)
    existing: Sequence[int] = requested.get("existing", ())
    if len(servers) != replicas:
        raise _mistake(policy, f"gave {len(servers)} servers where {replicas} were asked for: {servers}")
    if len(dict.fromkeys((*servers, *existing))) != replicas + len(existing):
        raise _mistake(policy, f"gave a server twice, or one that has the chunk already: {servers} beside {existing}")
    for server in servers:
        if not 0 <= server < view.count:
            raise _mistake(policy, f"gave {server}, which is no server: there are {view.count}, counted from 0")
        if not view.alive[server]:
            raise _mistake(policy, f"gave {view.names[server]}, which is dead: choose from view.candidates()")
    return servers


def chosen_many(
    policy: PlacementPolicy,
    view: ClusterView,
    count: int,
    replicas: int,
    stream: Stream,
    sizes: npt.NDArray[np.int64],
) -> Servers:
    """The checked answer of ``policy.place_many``: a row of different live servers for each chunk.

    Raises PlacementImpossible as the policy does, ScenarioError for a wrong answer.
    """
    rows = policy.place_many(view, count, replicas, stream, sizes)
    if rows.shape != (count, replicas):
        raise _mistake(policy, f"gave servers of the shape {rows.shape} where {(count, replicas)} was asked for")
    outside = (rows < 0) | (rows >= view.count)
    if outside.any():
        raise _mistake(policy, f"gave {rows[outside][0]}, which is no server: there are {view.count}, counted from 0")
    for place in range(1, replicas):
        twice = (rows[:, :place] == rows[:, [place]]).any(axis=1)
        if twice.any():
            raise _mistake(policy, f"gave a server twice for one chunk: {rows[twice][0].tolist()}")
    dead = ~view.alive[rows]
    if dead.any():
        name = view.names[int(rows[dead][0])]
        raise _mistake(policy, f"gave {name}, which is dead or has no disks: choose from view.candidates()")
    return rows


def _mistake(policy: PlacementPolicy, text: str) -> ScenarioError:
    """The error that names the policy's own method, by file and line."""
    own = next((vars(type(policy))[rule] for rule in _RULES if rule in vars(type(policy))), None)
    code = getattr(own, "__code__", None)
    where = f"{code.co_filename}:{code.co_firstlineno}: in {code.co_name}: " if code is not None else ""
    return ScenarioError(f"{where}{type(policy).__name__} {text}")
