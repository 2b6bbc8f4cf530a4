"""Accounts for the fields of a Ceph dump that the import has not read, starting with those that change behaviour."""

import re
from collections.abc import Iterator

from feitian_sim.experiments.importers.dump import Field
from feitian_sim.experiments.importers.imported import Imported

#: Fields that only name, date or count something, or that repeat what the import reads. Any other may change behaviour.
_DESCRIPTIVE = re.compile(
    r"(osd_metadata|osd_sum|osd_sum_by_class|pool_stats|pgmap|num_pg_by_\w+|monmap|crushmap\.tunables)\..*"
    r"|cluster_fingerprint|commit|timestamp|tag|health|quorum|auth|paxos|fsmap|servicemap|pool_sum|summary|purged_snaps"
    r"|monmap|osd_metadata|osd_stats|osd_sum\w*|num_\w+|\w+_committed|osdmap_\w+|mdsmap\w*|column .*"
    r"|crushmap\.(types(\..*)?|devices\.name|buckets\.(type_id|weight|hash|items\.pos)|rules\.\w+|rules\.steps\.item_name)"
    r"|(nodes|stray)\.(type|type_id|depth|exists|kb\w*|utilization|var|pgs|reweight|pool_weights)"
    r"|osdmap\.(epoch|fsid|created|modified|last_\w+|flags_num|\w+_version|\w+_max|max_osd|\w*compat_client|require_\w+)"
    r"|osdmap\.(osd_xinfo|\w*(block|black)list|\w*snaps\w*|nearfull_ratio|stretch_mode\..*)"
    r"|osdmap\.osds\.(uuid|\w*addrs?|last_\w+|up_\w+|down_at|lost_at)"
    r"|osdmap\.pools\.(create_time|last_\w+|\w*snap\w*|object_hash|application_metadata|read_balance|peering_crush_\w+)"
    r"|osdmap\.pools\.(\w+_tier|tier_of|cache_\w+|\w*hit_set\w*|pg_num_pending|pg_placement_num_target|is_stretch_pool)"
    r"|osdmap\.(pools\.erasure_code_profile|erasure_code_profiles(\..*)?)"
)
#: The most fields that may change behaviour to name, and the fewest fields of any kind.
_MAX_NAMED = 30
_MIN_NAMED = 6


def account_for_unread(report: Field, tree: Field, pool: Field, result: Imported) -> None:
    """Name the settings of the chosen ``pool`` that are left out, and all other fields that nothing has read yet."""
    result.ignored += _describe_pool_settings(pool)
    paths = list(dict.fromkeys([*report.list_unread(), *tree.list_unread()]))
    suspects = [path for path in paths if not _DESCRIPTIVE.fullmatch(path)]
    named = list(dict.fromkeys([*suspects, *paths]))[: min(_MAX_NAMED, max(_MIN_NAMED, len(suspects)))]
    if not named:
        return
    rest = f", and {len(paths) - len(named):,} more" if len(paths) > len(named) else ""
    if rest and len(suspects) <= _MAX_NAMED:
        rest += " with names, times and statistics"
    result.ignored.append(f"Fields that were not read: {', '.join(f'{path:.60}' for path in named)}{rest}.")


def _describe_pool_settings(pool: Field) -> Iterator[str]:
    """Yield the settings that will change the cluster, or limit its use, but leave the results true of today's disks."""
    if (target := pool["pg_num_target"].value) and target != pool["pg_num"].value:
        yield f"pg_num_target is {target!s:.20}: Ceph is changing the groups, and the scenario keeps today's."
    if pool["pg_autoscale_mode"].value == "on":
        yield "pg_autoscale_mode is on: Ceph may change the groups with the hardware, and the scenario keeps today's."
    for key in ("quota_max_bytes", "quota_max_objects"):
        if quota := pool[key].value:
            yield f"{key} is {quota!s:.20}: writes stop there, but the capacity in the results is that of the disks."
