"""What clients know of locations and silent servers, and their choice of replicas or fragments."""

from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.requests.state import (
    DEGRADED,
    FIRST_SERVER_DRAW,
    GROUP_DRAW,
    LOCATION_AGE_DRAW,
    LOCATION_MISS_DRAW,
    NEVER,
    Arrival,
    Request,
    Traffic,
)
from feitian_sim.pangu.batched.requests.timers import compute_caller_row, derive_draw
from feitian_sim.pangu.batched.table.pieces import (
    compute_loss_margin,
    count_bits,
    get_data_count,
    group_width,
    has_local_groups,
    is_blocked,
    mask_fixed_sources,
    mask_missing,
    rank_piece,
)
from feitian_sim.pangu.batched.table.state import DEAD, SILENT, Table

#: Separates the keys of the clients that share a machine, and spreads them over the rows of ``locations``.
_WORKER_STRIDE = (1 << 40) + 40503


def _find_former_server(table: Table, traffic: Traffic, request: Request, group: int, piece: int) -> int:
    """Return the unreachable server that held a destroyed or rebuilt piece when a request located it, or -1."""
    stale = traffic.stale_locations
    servers = traffic.noticed_ns.shape[1]
    low = 0
    high = len(stale)
    while low < high:
        middle = low + high >> 1
        if stale[middle] < group * servers:
            low = middle + 1
        else:
            high = middle
    # The servers of the group go to its missing pieces in order.
    missing = mask_missing(table, group, DEAD) | _mask_unknown_piece(traffic, request, group)
    low += count_bits(missing & (1 << piece) - 1)
    if low >= len(stale) or stale[low] // servers != group:
        return -1
    server = int(stale[low] % servers)
    return server if request.located_ns <= traffic.machines[server].listed_until_ns else -1


@inlined
def get_listed_server(table: Table, traffic: Traffic, request: Request, group: int, piece: int) -> int:
    """Return the server that the master has named to a request for a piece, or -1. It may have died since."""
    disk = table.disks[group, piece]
    if table.disk_states[disk] < DEAD and not _mask_unknown_piece(traffic, request, group) >> piece & 1:
        return int(table.server_of[disk])
    return _find_former_server(table, traffic, request, group, piece)


@inlined
def find_location(traffic: Traffic, request: Request | Arrival) -> tuple[int, int]:
    """Return the key of a request's client and file, and its row in ``locations``."""
    key = request.file * len(traffic.noticed_ns) + compute_caller_row(traffic, request)
    if key >= 0 and request.worker:
        key += request.worker // traffic.settings.client_machines * _WORKER_STRIDE
    return key, key & len(traffic.locations) - 1


@inlined
def use_cache(traffic: Traffic, request: Request) -> bool:
    """Return whether a request's client has cached the locations of its file. If not, see :func:`note_lookup`."""
    key, row = find_location(traffic, request)
    location = traffic.locations[row]
    progress = traffic.progress
    if key < 0:
        return False
    if location.key != key or progress.now_ns - location.time_ns >= traffic.settings.cache_ttl_ns:
        location.key = key
        location.time_ns = progress.now_ns
        location.ready_ns = progress.now_ns
        if derive_draw(request.draw, LOCATION_MISS_DRAW) / (1 << 31) < traffic.loads[request.load].miss_ratio:
            request.located_ns = progress.now_ns + progress.skipped_ns
            return False
        # A request between windows has located the file, at any time since the start and within the cache's lifetime.
        max_age_ns = min(progress.skipped_ns, traffic.settings.cache_ttl_ns)
        location.time_ns -= int(derive_draw(request.draw, LOCATION_AGE_DRAW) / (1 << 31) * max_age_ns)
    request.located_ns = location.time_ns + progress.skipped_ns
    return progress.now_ns >= location.ready_ns


@inlined
def note_lookup(traffic: Traffic, request: Request) -> None:
    """Fill the cache with the reply to a request's lookup, after its ``extra_ns``, unless another lookup came first."""
    key, row = find_location(traffic, request)
    location = traffic.locations[row]
    now_ns = traffic.progress.now_ns
    if location.key == key and location.ready_ns == now_ns == location.time_ns:
        location.ready_ns = now_ns + request.extra_ns


@inlined
def _mask_unknown_piece(traffic: Traffic, request: Request, group: int) -> int:
    """Return the mask of a piece that was repaired after the client located the file, or 0."""
    if request.located_ns >= traffic.progress.rebuilt_ns:
        return 0
    row = group % len(traffic.rebuilt)
    rebuilt_group = traffic.rebuilt[row, 0]
    piece = traffic.rebuilt[row, 1]
    end_ns = traffic.rebuilt[row, 2]
    return int(1 << piece) if rebuilt_group == group and request.located_ns < end_ns else 0


@inlined
def is_avoided(traffic: Traffic, caller: int, server: int) -> bool:
    """Return whether a client or the master suspects a server."""
    real_ns = traffic.progress.now_ns + traffic.progress.skipped_ns
    if traffic.machines[server].suspect_until_ns <= real_ns:
        return False
    noticed_ns = traffic.noticed_ns[caller, server]
    return bool(0 < noticed_ns <= real_ns < noticed_ns + traffic.settings.avoid_ns)


@inlined
def choose_nearest(table: Table, traffic: Traffic, request: Request, group: int, excluded: int) -> int:
    """Return the mask of the piece to read next: suspects last, the client's zone first, then at random. 0 if none.

    With ``via_primary``, it is the primary among those that are not suspects.
    """
    best = 0
    lowest = NEVER
    zone = traffic.machines[request.client].zone
    caller = compute_caller_row(traffic, request)
    for piece in range(group_width(table)):
        server = -1 if excluded >> piece & 1 else get_listed_server(table, traffic, request, group, piece)
        if server >= 0:
            score = derive_draw(request.draw, piece) | int(traffic.machines[server].zone != zone) << 32
            if traffic.settings.via_primary:
                score = rank_piece(table, group, piece)
            score |= int(is_avoided(traffic, caller, server)) << 33
            best = 1 << piece if score < lowest else best
            lowest = min(score, lowest)
    return best


@inlined
def _choose_local_sources(table: Table, traffic: Traffic, request: Request, group: int, decoded: int, failed: int) -> int:
    """Return the mask of the pieces from which a local reconstruction code decodes those of ``decoded``, or 0."""
    missing = failed | decoded
    suspects = 0
    sources = 0
    caller = compute_caller_row(traffic, request)
    for piece in range(group_width(table)):
        server = get_listed_server(table, traffic, request, group, piece)
        missing |= int(server < 0) << piece
        suspects |= int(server >= 0 and is_avoided(traffic, caller, server)) << piece
    for piece in range(get_data_count(table)):
        if decoded >> piece & 1:
            preferred = mask_fixed_sources(table, piece, missing | suspects & ~request.read_pieces)
            needed = preferred or mask_fixed_sources(table, piece, missing)
            if not needed:
                return 0
            sources |= needed
    return sources


@inlined
def choose_to_read(table: Table, traffic: Traffic, request: Request, group: int) -> int:
    """Return the mask of the pieces to read now, as the explicit client chooses them; 0 if too few are left."""
    unlisted = 0
    for piece in range(group_width(table) if table.counts.active_pieces else 0):
        # The servers of a group know its present state, whatever the client has cached.
        if table.disk_states[table.disks[group, piece]] >= DEAD:
            server = _find_former_server(table, traffic, request, group, piece)
            unlisted |= int(server < 0 or traffic.machines[server].listed_until_ns < NEVER) << piece
    if is_blocked(table, unlisted):
        return 0
    failed = request.failed_pieces
    read = request.read_pieces
    needed = get_data_count(table)
    caller = compute_caller_row(traffic, request)
    wanted = request.wanted_pieces & ~read
    if needed == 1:
        return choose_nearest(table, traffic, request, group, failed)
    missing = 0
    decoded = 0
    for piece in range(needed):
        if wanted >> piece & 1:
            server = -1 if failed >> piece & 1 else get_listed_server(table, traffic, request, group, piece)
            missing |= int(server < 0) << piece
            decoded |= int(server < 0 or is_avoided(traffic, caller, server)) << piece
    if not decoded:
        return wanted
    sources = read | wanted & ~decoded
    if has_local_groups(table):
        local = _choose_local_sources(table, traffic, request, group, decoded, failed)
        sources = sources | local if local else 0
    else:
        for _ in range(needed - count_bits(sources)):
            sources |= choose_nearest(table, traffic, request, group, failed | sources | decoded)
        sources = sources if count_bits(sources) >= needed else 0
    if not sources:
        return 0 if missing else wanted
    request.outcome = DEGRADED
    return int(sources & ~read)


@inlined
def choose_to_write(table: Table, request: Request, group: int) -> int:
    """Return the mask of the replicas or pieces that a write can reach; 0 if those are too few."""
    missing = mask_missing(table, group, SILENT) | request.failed_pieces
    if compute_loss_margin(table, missing) < 0 or is_blocked(table, missing):
        return 0
    return int((1 << group_width(table)) - 1 & ~missing)


@inlined
def waits_for_group(traffic: Traffic, request: Request) -> bool:
    """Return whether the next chunk of a write is in a placement group that blocks (:mod:`...inactive_groups`)."""
    return derive_draw(request.first_draw + request.chunk, GROUP_DRAW) < traffic.progress.blocked_share * (1 << 31)


@inlined
def draw_silent_server(table: Table, traffic: Traffic, request: Request) -> tuple[int, int]:
    """Draw whether the master places a new chunk on a silent server. Return that server or -1, and who calls it.

    The table has only the placement that succeeds in the end. The master notices a silent primary, the client any other.
    """
    client = compute_caller_row(traffic, request)
    master = len(traffic.noticed_ns) - 1
    real_ns = traffic.progress.now_ns + traffic.progress.skipped_ns
    for server in traffic.silent:
        if server == request.excluded_server:
            continue
        if request.skipped_ns and max(traffic.noticed_ns[client, server], traffic.noticed_ns[master, server]) > real_ns:
            # Its timeout has passed between windows, without the clock.
            continue
        chance = derive_draw(request.draw, FIRST_SERVER_DRAW + server) / (1 << 31)
        share = traffic.machines[server].write_share
        if chance < share and not is_avoided(traffic, client, server) and not is_avoided(traffic, master, server):
            return server, master if get_data_count(table) == 1 and chance * group_width(table) < share else client
    return -1, client
