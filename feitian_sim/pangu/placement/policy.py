"""The interface of placement policies, which choose the servers for the replicas of a chunk.

A policy sees the servers (:class:`ClusterView`), the existing replicas, and a stream of random numbers. New chunks and
repaired ones obey the same rule. If fewer racks are left than the rule requires, a repair uses as many distinct racks as
there are rather than leave a chunk at risk; ``satisfied`` returns whether the rule holds in full.

Under an erasure code a second copy of the policy places stripes. It treats a stripe as a chunk with one replica per
fragment.

A policy may come from the user, so its answers are checked before they are used (:func:`place_checked`). A duplicate,
unknown or dead server would otherwise cause an error much later and somewhere else.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import takewhile
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple

import numpy as np
import numpy.typing as npt
from pydantic import PrivateAttr

from feitian_sim.kernel import ScenarioError, SimulatedError, Stream, StrictModel
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.plugin_errors import find_code
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.rule import Chooser, SpreadRule

if TYPE_CHECKING:
    from feitian_sim.pangu.config.listed_groups import ListedGroups
    from feitian_sim.pangu.placement.group_map import GroupMap

_RULES = ("place_many", "place", "next_server")
#: Every message about a lack of space starts with this.
DISKS_FULL = "the disks are full"
#: Why a repair or a move has no target although there are servers for it.
NO_ROOM = f"{DISKS_FULL} on every server that could take the data"

Ints = npt.NDArray[np.int64]
Servers = npt.NDArray[np.int32]
Mask = npt.NDArray[np.bool_]


class PlacementImpossible(SimulatedError):
    """No server can take a replica; the message says why."""


def _are_full(view: ClusterView, size_bytes: int) -> Mask:
    """Return a mask of the servers that may have no disk with ``size_bytes`` free, since their space is scattered."""
    is_full: Mask = (view.capacity_bytes > 0) & (view.capacity_bytes - view.used_bytes < max(size_bytes, 1) * view.disks)
    return is_full


def count_full_servers(view: ClusterView, size_bytes: int) -> tuple[int, int]:
    """Return how many servers that accept chunks lack ``size_bytes`` free bytes per disk, and how many accept chunks."""
    is_open = view.alive & view.accepting
    return int((is_open & _are_full(view, size_bytes)).sum()), int(is_open.sum())


def list_possible_targets(policy: PlacementPolicy, view: ClusterView, holders: Sequence[int], leaving: int = -1) -> Ints:
    """Return the servers that could take one more piece beside ``holders`` if they had room.

    A repair may break the policy's rule. A move off the server ``leaving``, one of ``holders``, must keep it if it holds.
    """
    rest = np.array(holders, dtype=np.int64)
    has_slot = np.bincount(rest, minlength=view.count) < (view.disks if _shares_machines(policy) else 1)
    servers = np.flatnonzero(view.alive & view.accepting & (view.capacity_bytes > 0) & has_slot)
    if leaving < 0 or not len(servers) or not policy.satisfied(view, holders):
        return servers
    rows = np.tile(rest, (len(servers), 1))
    rows[:, list(holders).index(leaving)] = servers
    legal: Ints = servers[obeying(policy, view, rows)]
    return legal


def explain_full(view: ClusterView, targets: Ints, size_bytes: int) -> str:
    """Return the message for a piece of ``size_bytes`` whose possible ``targets`` are all full; otherwise ""."""
    is_full = _are_full(view.limit_fill(view.copy_limit), size_bytes)
    return NO_ROOM if len(targets) and is_full[targets].all() else ""


def _explain_failure(policy: PlacementPolicy, view: ClusterView, count: int, requested: Mapping[str, Any]) -> str:
    """Return the message for a failed ``place`` if there are enough servers and racks but for full ones, else ""."""
    size_bytes = requested.get("size_bytes", 0)
    full, servers = count_full_servers(view, size_bytes)
    if len(existing := requested.get("existing", ())):
        return explain_full(view, list_possible_targets(policy, view, existing), size_bytes)
    if not full:
        return ""
    # A writer also excludes the servers that have refused it for lack of room.
    is_open = view.usable(requested.get("exclude", ())) | (view.alive & view.accepting & _are_full(view, size_bytes))
    if policy.rule is not None:
        places = policy.rule.room(view, is_open * count, count)
    else:
        places = len(np.unique(view.rack[is_open])) if "rack" in policy.spreads_over else int(is_open.sum())
    if places < count and not servers - full < count <= servers:
        return ""
    return f"{DISKS_FULL}: {full} of {pluralize(servers, 'server')} do not have {size_bytes} bytes free on each disk"


class Sampling(NamedTuple):
    """How a policy chooses among legal servers, for the compiled loop: the emptiest of ``choices`` random ones.

    The emptier of two wins with probability ``preference``, and the earlier one if their used shares differ by less than
    ``tolerance``. ``pairs`` prefers the second and third replica together on a rack other than the first's.
    """

    choices: int = 1
    preference: float = 1.0
    tolerance: float = 0.0
    pairs: bool = False


class RepairChoice(NamedTuple):
    """How a policy chooses one more server for a chunk among those with a free slot, for the batched model's loop."""

    #: The limits that ``satisfied`` sets, and whether it also needs two racks.
    rule: SpreadRule = SpreadRule()
    needs_two_racks: bool = False
    #: None if the policy must be called for each choice.
    sampling: Sampling | None = None
    #: Whether the result of ``repair_many`` goes first while it has a free slot.
    prefers_planned: bool = False
    #: Whether a copy waits for a slot on that server rather than go elsewhere, as for the member of a copyset.
    waits_for_planned: bool = False
    #: The pool of each server, if the choice stays in the pool of that result.
    pools: Ints | None = None
    #: The position of each server on a ring, if all servers of a chunk stay within ``window`` steps.
    positions: Ints | None = None
    window: int = 0

    @property
    def is_plain(self) -> bool:
        """Whether ``rule`` and ``sampling`` alone say where a repair goes if ``repair_many`` has found no server."""
        return self.sampling is not None and self.pools is None and self.positions is None and not self.needs_two_racks


class PlacementPolicy(StrictModel):
    """The base class of placement policies; its fields are the options.

    Define ``next_server``, or ``place`` if the replicas of a chunk are not chosen one by one. The default ``place_many``
    works with either; a vectorised version pays off for large datasets (see ``placement.bulk``). Test a custom policy
    with ``feitian_sim.testing``.
    """

    #: Whether the place of a chunk is computed from the present servers (hashing), so that chunks move when servers
    #: join; otherwise the master remembers it. The ``stream`` of a chunk is then its hash (:mod:`.computed`).
    computes: ClassVar[bool] = False
    #: Whether chunks stay in fixed groups of servers or disks, such as copysets. If not, the dataset follows the stated
    #: fill of each machine, and the chunks of a weighted row are repaired in parallel. True is the safe default: nothing
    #: moves that the policy has placed, and a weighted row is repaired on its own servers.
    has_fixed_groups: ClassVar[bool] = True
    #: Whether it remaps its :meth:`disk_groups` to follow the stated fill of each disk.
    remaps_groups: ClassVar[bool] = False
    #: Whether it takes no account of racks, so that lint does not ask for more of them.
    ignores_racks: ClassVar[bool] = False
    #: The levels over which it spreads most evenly if there are zones or too few racks.
    spreads_over: ClassVar[tuple[str, ...]] = ()
    #: Why the policy's design cannot keep a spread rule, and the remedy; empty if it can.
    keeps_no_rule: ClassVar[str] = ""

    #: Whether a spread rule replaces the policy's own, so that the chunk's other servers do not restrict its choice.
    _is_under_rule: bool = PrivateAttr(default=False)
    _hash_key: int = PrivateAttr(default=0)

    def __init_subclass__(cls, **options: Any) -> None:
        """Keep a user's subclass from inheriting a bulk method that would ignore its own rule."""
        super().__init_subclass__(**options)
        own = [rule for rule in _RULES if rule in vars(cls)]
        if own and "place_many" not in own and not _is_built_in(cls):
            cls.place_many = PlacementPolicy.place_many  # type: ignore[method-assign]

    @property
    def overridden(self) -> set[str]:
        """The names that a user's classes define, instead of inheriting them from a built-in policy."""
        names = {name for kind in _list_user_classes(self) for name in vars(kind)}
        if type(self).place_many is PlacementPolicy.place_many:
            names.discard("place_many")
        return names

    @property
    def hash_key(self) -> int:
        """If the policy computes its locations, the key from which the stream of each chunk is derived."""
        return self._hash_key

    def seed_hashes(self, stream: Stream) -> None:
        """Draw :attr:`hash_key`."""
        self._hash_key = stream.integer(1 << 53)

    @property
    def has_custom_rule(self) -> bool:
        """Whether a user's class defines how servers are chosen, instead of inheriting that from a built-in policy."""
        return not self.overridden.isdisjoint((*_RULES, "satisfied"))

    @property
    def rule(self) -> SpreadRule | None:
        """The spread rule in effect (:func:`.spread.with_spread`); None if the policy only has its own rule."""
        return None

    @property
    def backfills(self) -> bool:
        """Whether its :meth:`disk_groups` are the unit of repair, joins and drains (:mod:`..backfill`)."""
        return False

    def create_group_map(self) -> GroupMap | None:
        """If the policy backfills, return a new map of its groups as they are at the start. Call ``prepare`` first."""
        return None

    def count_groups(self, disks: int, width: int) -> int | None:
        """Return the number of its :meth:`disk_groups` on so many disks, or None. Optional, for a plan's estimates."""
        return None

    def given(self, rule: SpreadRule) -> PlacementPolicy:
        """Return the copy of this policy that will choose under ``rule``. Optional, for policies with fixed groups."""
        policy = self.model_copy(deep=True)
        policy._is_under_rule = True
        return policy

    def for_stripes(self) -> PlacementPolicy:
        """Return the policy that will place stripes, whose pieces are not interchangeable. Optional."""
        return self

    def evens_racks(self, width: int, *, is_code: bool) -> bool:
        """Return whether a spread rule must also use the racks evenly, although ``spreads_over`` omits them. Optional."""
        return False

    def with_listed_groups(self, listed: ListedGroups) -> PlacementPolicy:
        """Return the policy that will use the groups of a real cluster. Optional, for policies with groups of disks."""
        return self

    def deal_to_listed_groups(self, first: int, count: int) -> Servers | None:
        """With listed groups, return the disks of the dataset's rows from ``first`` on: int32[count, width]."""
        return None

    def chooser(
        self, view: ClusterView, existing: Sequence[int], stream: Stream, writer: int | None, size_bytes: int
    ) -> Chooser:
        """Return the function that chooses each server of one chunk among those that a spread rule allows.

        Optional: the default calls ``place`` for one server at a time, with all others excluded.
        """

        def choose(legal: Ints, so_far: Sequence[int]) -> int:
            barred = np.ones(view.count, dtype=np.bool_)
            barred[legal] = False
            beside = [server for server in dict.fromkeys(so_far) if barred[server]]
            exclude = np.flatnonzero(barred).tolist()
            (server,) = place_checked(
                self, view, 1, stream, writer=writer, exclude=exclude, existing=beside, size_bytes=size_bytes
            )
            if barred[server]:
                raise _create_result_error(self, f"gave {view.names[server]}, which pangu.spread forbids: obey `exclude`")
            return int(server)

        return choose

    def sampling(self) -> Sampling | None:
        """Describe a choice that only samples servers, so that bulk placement under a rule is compiled. Optional."""
        return None

    def groups_on(self, view: ClusterView, usable: Mask) -> Ints | None:
        """Return the fixed groups of ``usable`` servers for bulk placement under a rule: [n, replicas]. Optional."""
        return None

    def pools(self, view: ClusterView) -> Ints | None:
        """If each chunk stays within one pool of servers, return the pool of each server, or -1. Optional."""
        return None

    def restrict_targets(self, view: ClusterView, holders: Sequence[int], allowed: Mask) -> Mask:
        """Return those of the ``allowed`` servers for which a repair or drain beside ``holders`` waits. Optional.

        ``allowed`` includes busy servers. The result is empty only if ``allowed`` is.
        """
        return allowed

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Set up the policy's fixed state; called once before any placement, with its own random stream."""

    def add_servers(self, view: ClusterView, servers: Sequence[int], stream: Stream) -> None:
        """Extend the fixed state to the ``servers`` of one add command, which are not alive yet. Optional.

        It is for a policy whose ``prepare`` leaves out ``view.joins_later``. It must ignore servers that it has already,
        as a command may be repeated after a failover, or may end a drain.
        """

    def rejection_reason(self, width: int) -> str:
        """Return why the policy cannot place stripes of ``width`` fragments, and the remedy; empty if it can."""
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
        """Choose ``replicas`` more servers for a chunk that already has replicas on ``existing``.

        ``writer`` is the client's machine. ``exclude`` lists servers to avoid. ``size_bytes`` is the free space that each
        server needs. Raises :class:`PlacementImpossible`.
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
        """Return one more server for a chunk whose replicas so far are on ``chosen``.

        ``relaxed`` is set for repairs, which accept a worse placement rather than none.
        """
        raise PlacementImpossible(f"{type(self).__name__} does not say where replicas go")

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Choose the servers for ``count`` new chunks of ``sizes`` bytes: int32[count, replicas], in chunk order.

        Each chunk's space is counted before the next is placed; ``view`` is not modified. Raises
        :class:`PlacementImpossible`.
        """
        filling = view.copy()
        rows = np.empty((count, replicas), dtype=np.int32)
        for row in range(count):
            rows[row] = place_checked(self, filling, replicas, stream, size_bytes=int(sizes[row]))
            filling.used_bytes[rows[row]] += sizes[row]
        return rows

    def group_disks(self, view: ClusterView, rows: Servers, first: int = 0) -> Servers | None:
        """For each chunk and each of its servers, return which of the server's disks its placement group uses, or -1.

        ``rows`` comes from :meth:`place_many`, and ``first`` is the number of its first row. Optional: the default
        returns None, meaning that the server chooses the disk (:mod:`.disks`).
        """
        return None

    def disk_groups(self, view: ClusterView) -> Servers | None:
        """If chunks go to equally likely groups of disks, return these: int32[groups, width]. Optional.

        Disks are numbered as in ``view.disk_list``; -1 is a piece without a place on the live servers.
        """
        return None

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        """Return whether replicas on these servers fully obey the policy's placement rule."""
        return len(dict.fromkeys(servers)) == len(servers)

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        """Apply ``satisfied`` to each row of int64[n, servers], giving bool[n]. Optional; see :func:`obeying`."""
        return mask_all_distinct(rows)

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw one repair target from ``free`` for each row of ``holders``, as ``place`` would: int64[n].

        Optional, for batched repair. ``place`` is called for the rows that get -1, and for those whose target has no
        free slot when their turn comes.
        """
        return np.full(len(holders), -1)

    def describe_repair(self) -> RepairChoice:
        """Describe the choice of a built-in policy; see :func:`find_repair_choice`."""
        return RepairChoice(sampling=self.sampling())

    @property
    def repairs_in_rack(self) -> bool:
        """Whether a third replica is restored on the rack of its source, if the other two are on different racks."""
        return False


def find_repair_choice(policy: PlacementPolicy) -> RepairChoice:
    """Return ``policy.describe_repair()`` without the parts that a user's subclass has replaced."""
    own = policy.overridden
    choice = RepairChoice() if "satisfied" in own else policy.describe_repair()
    if own.isdisjoint(("place", "next_server", "chooser", "repair_many")):
        return choice
    return choice._replace(sampling=None, prefers_planned="repair_many" in own, waits_for_planned=False)


def find_built_in_class(policy: PlacementPolicy) -> type[PlacementPolicy]:
    """Return the class of a policy, or its first built-in base if it is a user's."""
    return next(filter(_is_built_in, type(policy).__mro__))


def _is_built_in(kind: type) -> bool:
    return kind.__module__.startswith("feitian_sim.pangu.")


def _list_user_classes(policy: PlacementPolicy) -> Iterator[type]:
    """Yield the classes of a policy that come before its first built-in base."""
    return takewhile(lambda kind: not _is_built_in(kind), type(policy).__mro__)


class DistinctRacksPlacement(PlacementPolicy):
    """The base class of policies that put each replica of a chunk on a different rack."""

    spreads_over: ClassVar[tuple[str, ...]] = ("zone", "rack")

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
        """Choose a random free server on a rack that the chunk does not use yet."""
        return int(stream.choice(self._find_candidates(view, chosen, exclude, size_bytes, relaxed)))

    def _find_candidates(
        self, view: ClusterView, chosen: Sequence[int], exclude: Sequence[int], size_bytes: int, relaxed: bool
    ) -> Ints:
        free = free_servers(view, chosen, exclude, size_bytes)
        return free if self._is_under_rule else on_other_domains(view, free, chosen, view.rack, "racks", relaxed)

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        """Return whether all ``servers`` are on different racks."""
        return distinct(view, servers, view.rack)

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        """For each row of servers, return whether they are all on different racks."""
        return mask_all_distinct(view.rack[rows])

    def describe_repair(self) -> RepairChoice:
        """Repairs go to a rack that the chunk does not use."""
        return RepairChoice(rule=SpreadRule(rack=1), sampling=self.sampling())


def free_servers(view: ClusterView, chosen: Sequence[int], exclude: Sequence[int], size_bytes: int) -> Ints:
    """Return the servers with room for ``size_bytes`` that are in neither ``chosen`` nor ``exclude``.

    Raises :class:`PlacementImpossible` if there are none.
    """
    free = view.candidates((*chosen, *exclude), size_bytes)
    if not len(free):
        raise PlacementImpossible(
            f"no living server beside {len(chosen)} replicas and {len(exclude)} excluded has {size_bytes} bytes free"
        )
    return free


def on_other_domains(
    view: ClusterView, free: Ints, chosen: Sequence[int], domain: npt.NDArray[np.int32], what: str, relaxed: bool
) -> Ints:
    """Return the servers in ``free`` that share their failure domain with no server in ``chosen``.

    If there are none, return all of ``free`` when ``relaxed``, and otherwise raise :class:`PlacementImpossible`.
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
    """Whether no two servers share a failure domain, such as a rack."""
    return len(dict.fromkeys(map(domain.item, servers))) == len(servers)


def mask_all_distinct(rows: npt.NDArray[np.integer]) -> Mask:
    """Return a mask of the rows without duplicate values. Compares column by column, since rows are short."""
    differ = np.ones(len(rows), dtype=np.bool_)
    for place in range(1, rows.shape[1]):
        for before in range(place):
            differ &= rows[:, place] != rows[:, before]
    return differ


def obeying(policy: PlacementPolicy, view: ClusterView, rows: Ints) -> Mask:
    """Return a mask of the rows of servers that obey the policy's rule.

    Rows are checked one by one if the policy overrides ``satisfied`` but not ``satisfied_many``.
    """
    if is_vectorised(policy, "satisfied_many", "satisfied"):
        return policy.satisfied_many(view, rows)
    return np.array([policy.satisfied(view, row) for row in rows.tolist()], dtype=np.bool_)


def is_vectorised(policy: PlacementPolicy, many: str, *single: str) -> bool:
    """Return whether the bulk method named ``many`` can replace the per-item methods named in ``single``.

    It cannot if a subclass overrides one of the per-item methods without also overriding ``many``.
    """
    last = next(kind for kind in type(policy).__mro__ if any(name in vars(kind) for name in (many, *single)))
    return many in vars(last)


def place_checked(
    policy: PlacementPolicy, view: ClusterView, replicas: int, stream: Stream, **requested: Any
) -> tuple[int, ...]:
    """Call ``policy.place`` and check that it returns ``replicas`` distinct live servers not in ``existing``.

    Raises PlacementImpossible, which names full disks if they are the cause, and ScenarioError for an invalid result.
    """
    try:
        servers = policy.place(view, replicas, stream, **requested)
    except PlacementImpossible as error:
        if reason := _explain_failure(policy, view, replicas, requested):
            raise PlacementImpossible(reason) from error
        raise
    existing: Sequence[int] = requested.get("existing", ())
    if len(servers) != replicas:
        raise _create_result_error(
            policy, f"gave {pluralize(len(servers), 'server')} where {replicas} were requested: {servers}"
        )
    if len(dict.fromkeys((*servers, *existing))) != replicas + len(existing) and not _shares_machines(policy):
        raise _create_result_error(
            policy, f"gave a server twice, or one that has the chunk already: {servers} beside {existing}"
        )
    for server in servers:
        if not 0 <= server < view.count:
            raise _create_result_error(
                policy, f"gave {server}, which is no server: there are {view.count}, counted from 0"
            )
        if not view.alive[server]:
            raise _create_result_error(policy, f"gave {view.names[server]}, which is dead: choose from view.candidates()")
    return servers


def place_many_checked(
    policy: PlacementPolicy,
    view: ClusterView,
    count: int,
    replicas: int,
    stream: Stream,
    sizes: npt.NDArray[np.int64],
) -> Servers:
    """Call ``policy.place_many`` and check that it returns a row of distinct live servers for each chunk.

    Propagates PlacementImpossible from the policy, and raises ScenarioError for an invalid result.
    """
    rows = policy.place_many(view, count, replicas, stream, sizes)
    if rows.shape != (count, replicas):
        raise _create_result_error(
            policy, f"gave servers of the shape {rows.shape} where {(count, replicas)} was requested"
        )
    if rows.size and (rows.min() < 0 or rows.max() >= view.count):
        outside = rows[(rows < 0) | (rows >= view.count)]
        raise _create_result_error(
            policy, f"gave {outside[0]}, which is no server: there are {view.count}, counted from 0"
        )
    for place in range(1, 1 if _shares_machines(policy) else replicas):
        # Column by column: numpy is slow along short rows.
        twice = rows[:, 0] == rows[:, place]
        for before in range(1, place):
            twice |= rows[:, before] == rows[:, place]
        if twice.any():
            raise _create_result_error(policy, f"gave a server twice for one chunk: {rows[twice][0].tolist()}")
    if not view.alive.all() and (dead := ~view.alive[rows]).any():
        name = view.names[int(rows[dead][0])]
        raise _create_result_error(policy, f"gave {name}, which is dead or has no disks: choose from view.candidates()")
    return rows


def _shares_machines(policy: PlacementPolicy) -> bool:
    return policy.rule is not None and policy.rule.machine > 1


def _create_result_error(policy: PlacementPolicy, text: str) -> ScenarioError:
    """Build an error for a policy's invalid result, citing the file and line of the policy's method."""
    methods = (vars(type(policy)).get(rule) for rule in _RULES)
    own = next((method for method in methods if method not in (None, PlacementPolicy.place_many)), None)
    code = find_code(own)
    where = f"{code.co_filename}:{code.co_firstlineno}: in {code.co_name}: " if code is not None else ""
    return PluginError(f"{where}{type(policy).__name__} {text}")
