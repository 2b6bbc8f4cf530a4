"""The warning that results hold only for a nearly empty cluster."""

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.pangu.config.cell import PanguConfig

#: Below this fill, results that depend on the fill get a warning. Assumption: clusters in production are fuller.
LOW_FILL = 0.25


def describe_low_fill(config: PanguConfig, cluster: ClusterConfig, figures: str) -> str:
    """Return a warning that ``figures`` hold only for a nearly empty cluster, or "" if the fill suffices.

    The warning applies below a fill of :data:`LOW_FILL`. Its text does not depend on the redundancy or the policy, so
    that the variants of a comparison share one warning.
    """
    data, raw_bytes = config.dataset, cluster.capacity_bytes
    if data is None or data.bytes / config.scheme.data_share_ratio >= LOW_FILL * raw_bytes:
        return ""
    return (
        f"the disks are less than {100 * LOW_FILL:g} % full ({format_rounded_size(data.bytes)} of data, "
        f"{format_rounded_size(raw_bytes)} raw): {figures} hold for this fill only. Set pangu.dataset.bytes to the "
        "planned size"
    )
