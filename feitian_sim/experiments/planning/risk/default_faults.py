"""The rates of failure that assessments assume and imports write. Pure data."""

from typing import Any

CHUNK_SERVERS = {"role": "pangu.chunkserver", "mode": "all"}
#: The faults of a scenario that states no rate for disks or machines. Disks: 1.57 % (Backblaze, 2024), and 2 to 4 %
#: (Schroeder and Gibson, FAST 2007). Machines: an assumption; SimEDC has 10 %.
DEFAULT_FAULTS: tuple[dict[str, Any], ...] = (
    {"kind": "machine-loss", "rate": "1%/year", "replace_after": "1d", "target": CHUNK_SERVERS},
    {"kind": "disk-fail", "rate": "2%/year", "replace_after": "1d", "target": CHUNK_SERVERS},
)
