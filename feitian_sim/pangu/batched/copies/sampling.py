"""The target of a copy that is about to start: the policy's choice among the servers with a free slot.

A planned copy has the target that the policy would choose in an idle cluster. The copy waits rather than take a server
that is further from the policy's rule than that one. Among the other free servers, the loop draws as the policy does
(:class:`feitian_sim.pangu.placement.policy.RepairChoice`). For a user's policy it stops, and the scheduler asks that.
Under a policy with copysets, the copy waits for the planned target itself.
"""

from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.copies.slots import can_receive, can_send, measure_target_load, shares_rack_slots
from feitian_sim.pangu.batched.copies.state import BALANCE, MAX_FREED, REPAIR, Copies
from feitian_sim.pangu.batched.table.pieces import compute_piece_bytes, get_data_count, get_row_weight, group_width
from feitian_sim.pangu.batched.table.state import DEAD, RETRIED, Table
from feitian_sim.pangu.config.throttle import REBUILD_PROPOSALS

#: Results of :func:`choose_target` other than a server.
TARGETS_BUSY = -1
ASK_POLICY = -2
#: Random servers that are tried before all are listed.
_TRIES = 32
#: A cost has a digit of this base for each of the four levels: first for their excess, then for their evenness.
_BASE = 128
#: The lowest cost of a server that breaks a limit. The last bit of a cost is the preference for a holder's rack.
_ILLEGAL = 2 * _BASE**4
_NEVER = 1 << 62
#: The generator of Park and Miller, CACM 1993.
RANDOM_MODULUS = (1 << 31) - 1
_RANDOM_FACTOR = 48271


@inlined
def _draw(copies: Copies) -> float:
    copies.progress.random_state = copies.progress.random_state * _RANDOM_FACTOR % RANDOM_MODULUS
    return copies.progress.random_state / RANDOM_MODULUS


def _begin_search(table: Table, copies: Copies, lane: int, place: int) -> None:
    """Describe a planned copy in ``copies.search`` and ``copies.holders``."""
    search = copies.search
    group = copies.planned_groups[lane, place]
    count = 0
    for piece in range(group_width(table)):
        disk = table.disks[group, piece]
        if table.disk_states[disk] < DEAD and piece != copies.planned_pieces[lane, place]:
            copies.holders[count] = table.server_of[disk]
            count += 1
    search.holder_count = count
    search.size_bytes = get_row_weight(table, group) * compute_piece_bytes(table, group, group_width(table))
    search.is_first_repair = lane == REPAIR and table.states[group] & RETRIED == 0
    search.is_rebuild = lane == REPAIR and get_data_count(table) > 1
    search.planned = copies.planned_targets[lane, place]
    search.planned_cost = _compute_cost(copies, search.planned)
    search.has_window = copies.target_rule.window > 0 and _is_in_window(copies, search.planned)


def _is_in_window(copies: Copies, server: int) -> bool:
    """Return whether an arc of the ring that starts at the server or at a holder covers all of these."""
    count = copies.search.holder_count
    copies.holders[count] = server
    for first in range(count + 1):
        start = copies.servers[copies.holders[first]].position
        span = 0
        for other in range(count + 1):
            span = max(span, (copies.servers[copies.holders[other]].position - start) % copies.target_rule.ring_length)
        if span <= copies.target_rule.window:
            return True
    return False


def _compute_cost(copies: Copies, server: int) -> int:
    """Return the cost of a piece on a server beside the holders, in the order of ``SpreadRule.costs``."""
    rule = copies.target_rule
    count = copies.search.holder_count
    in_zone = 0
    in_domain = 0
    in_rack = 0
    on_server = 0
    for position in range(count):
        holder = copies.holders[position]
        in_zone += copies.zone[holder] == copies.zone[server]
        in_domain += copies.power_domain[holder] == copies.power_domain[server]
        in_rack += copies.rack[holder] == copies.rack[server]
        on_server += holder == server
    if on_server and (rule.machine_limit == 1 or on_server >= copies.servers[server].disks):
        return _NEVER
    excess = 0
    crowding = 0
    for held, limit in (
        (in_zone, rule.zone_limit),
        (in_domain, rule.power_domain_limit),
        (in_rack, count if rule.needs_two_racks else rule.rack_limit),
        (on_server, rule.machine_limit),
    ):
        excess = excess * _BASE + (max(0, held + 1 - limit) if limit else 0)
        crowding = crowding * _BASE + (held if limit and rule.is_even else 0)
    breaks_pair = rule.pairs and count <= 2 and in_rack != count - 1
    return excess * _ILLEGAL + 2 * crowding + breaks_pair


def _compute_candidate_cost(copies: Copies, server: int) -> int:
    """Return the cost of a server if it may take the place of the planned target, and otherwise ``_NEVER``."""
    search = copies.search
    if server == search.planned:
        return search.planned_cost
    state = copies.servers[server]
    if not state.is_open or copies.is_full[server] or (state.is_silent and not search.is_first_repair):
        return _NEVER
    if state.capacity_bytes - state.used_bytes < search.size_bytes or state.pool != copies.servers[search.planned].pool:
        return _NEVER
    if search.has_window and not _is_in_window(copies, server):
        return _NEVER
    cost = _compute_cost(copies, server)
    return cost if cost // _ILLEGAL <= search.planned_cost // _ILLEGAL else _NEVER


@inlined
def _offer(copies: Copies, server: int, cost: int) -> None:
    """Add a server to ``copies.candidates``, which keeps those of the lowest cost."""
    search = copies.search
    if cost < search.lowest_cost:
        search.lowest_cost = cost
        search.candidate_count = 0
    if cost == search.lowest_cost:
        copies.candidates[search.candidate_count] = server
        search.candidate_count += 1


def _list_near(copies: Copies) -> bool:
    """List the free targets on racks with a free source. Return whether the holders' racks have a legal server at all."""
    has_legal = False
    for position in range(copies.search.holder_count):
        rack = copies.rack[copies.holders[position]]
        is_listed = False
        has_source = False
        for other in range(copies.search.holder_count):
            if copies.rack[copies.holders[other]] == rack:
                is_listed |= other < position
                has_source |= can_send(copies, REPAIR, copies.holders[other])
        if is_listed:
            continue
        for server in range(copies.rack_starts[rack], copies.rack_starts[rack + 1]):
            is_free = has_source and can_receive(copies, REPAIR, server)
            cost = _compute_candidate_cost(copies, server) if is_free or not has_legal else _NEVER
            has_legal |= cost < _ILLEGAL
            if is_free and cost < _ILLEGAL:
                _offer(copies, server, cost)
    return has_legal


def _draw_server(copies: Copies, lane: int) -> int:
    """Return a uniformly random one of the best free servers, or ``TARGETS_BUSY``."""
    search = copies.search
    count = len(copies.rack)
    if not search.candidate_count:
        for _ in range(min(_TRIES, count // 4)):
            server = int(_draw(copies) * count)
            if can_receive(copies, lane, server) and _compute_candidate_cost(copies, server) <= search.planned_cost:
                return server
        for server in range(count):
            if can_receive(copies, lane, server):
                _offer(copies, server, _compute_candidate_cost(copies, server))
    if not search.candidate_count:
        return TARGETS_BUSY
    return int(copies.candidates[int(_draw(copies) * search.candidate_count)])


@inlined
def _get_fill_ratio(copies: Copies, server: int) -> float:
    return float(copies.servers[server].used_bytes) / max(1, copies.servers[server].capacity_bytes)


def _propose(copies: Copies, lane: int) -> int:
    """Return one choice by the policy's ``Sampling``, or ``TARGETS_BUSY``."""
    rule = copies.target_rule
    best = _draw_server(copies, lane)
    if best == TARGETS_BUSY:
        return TARGETS_BUSY
    for _ in range(1, rule.choices):
        other = _draw_server(copies, lane)
        gap = _get_fill_ratio(copies, best) - _get_fill_ratio(copies, other)
        if gap != 0 and abs(gap) >= rule.tolerance and (gap > 0) == (_draw(copies) < rule.preference):
            best = other
    return best


def choose_target(table: Table, copies: Copies, lane: int, place: int) -> int:
    """Return the target of a planned copy, ``TARGETS_BUSY``, or ``ASK_POLICY`` with the copy in ``copies.search``."""
    planned: int = copies.planned_targets[lane, place]
    if lane == BALANCE or copies.target_rule.waits_for_planned:
        return planned if can_receive(copies, lane, planned) else TARGETS_BUSY
    rule = copies.target_rule
    search = copies.search
    _begin_search(table, copies, lane, place)
    search.candidate_count = 0
    search.lowest_cost = _NEVER - 1
    is_near = search.is_first_repair and (rule.prefers_same_rack or (rule.pairs and search.holder_count == 2))
    if is_near and _list_near(copies):
        if not search.candidate_count and rule.choices:
            return TARGETS_BUSY
    elif rule.prefers_planned and can_receive(copies, lane, planned):
        return planned
    best = _propose(copies, lane)
    if best == TARGETS_BUSY:
        return TARGETS_BUSY
    if not rule.choices:
        return ASK_POLICY
    # The many real copies of a few rows would spread evenly, and not crowd a rack by chance.
    is_spread = search.is_rebuild or shares_rack_slots(copies.lanes[lane])
    for _ in range(1, REBUILD_PROPOSALS if is_spread else 1):
        other = _propose(copies, lane)
        if measure_target_load(copies, lane, other) < measure_target_load(copies, lane, best):
            best = other
    return best


def has_freed_target(table: Table, copies: Copies, lane: int, place: int) -> bool:
    """Return whether a server that has gained a slot since the last scan of the lane may suit a planned copy."""
    if copies.lanes[lane].freed_count > MAX_FREED or lane == BALANCE:
        return True
    if copies.target_rule.waits_for_planned:
        return can_receive(copies, lane, copies.planned_targets[lane, place])
    has_begun = False
    for position in range(copies.lanes[lane].freed_count):
        server = copies.freed_targets[lane, position]
        if can_receive(copies, lane, server):
            if not has_begun:
                _begin_search(table, copies, lane, place)
                has_begun = True
            if _compute_candidate_cost(copies, server) < _NEVER:
                return True
    return False
