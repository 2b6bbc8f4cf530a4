"""Where equal small files are too many to survey one by one, one larger file stands for several.

That changes no bytes, and under fixed groups no probability of a loss, so it starts earlier there.
"""

from __future__ import annotations

from feitian_sim.kernel.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.distributions import Constant
from feitian_sim.pangu.config import PanguConfig
from feitian_sim.pangu.lint import chunk_count

#: Above so many replicas or pieces, small files are placed in bundles: under fixed groups, and under other policies.
_MAX_GROUPED_PIECES = 2_000_000
_MAX_PIECES = 50_000_000


def bundle_files(config: PanguConfig, *, has_fixed_groups: bool) -> PanguConfig:
    """Return the configuration to survey; ``config`` itself if no files are bundled."""
    if config.dataset is None or not isinstance(config.dataset.file_size, Constant):
        return config
    file_bytes = max(1, config.dataset.file_size.value)
    max_pieces = _MAX_GROUPED_PIECES if has_fixed_groups else _MAX_PIECES
    pieces = config.scheme.groups_for(chunk_count(config)) * config.scheme.width
    files = min(-(-pieces // max_pieces), config.chunk_size * config.stripe_chunks // file_bytes)
    if files <= 1:
        return config
    file_size = config.dataset.file_size.model_copy(update={"value": files * file_bytes})
    dataset = config.dataset.model_copy(update={"file_size": file_size})
    return config.model_copy(update={"dataset": dataset, "allocation_unit": files * config.allocation_unit})


def count_bundled(config: PanguConfig, bundled: PanguConfig) -> int:
    """Return the files of ``config`` for which each file of ``bundled``, from :func:`bundle_files`, stands."""
    if bundled is config or config.dataset is None or bundled.dataset is None:
        return 1
    return round(bundled.dataset.file_size.expected() / max(1, config.dataset.file_size.expected()))


def warn_of_bundles(config: PanguConfig, *, has_fixed_groups: bool) -> list[Diagnostic]:
    """Return a warning if bundles change the risk that the survey of a weighted run finds."""
    if config.survey is None or has_fixed_groups or bundle_files(config, has_fixed_groups=False) is config:
        return []
    message = (
        "the files are too many to survey one by one, so bursts may lose data more often than stated, and less each time"
    )
    return [create_warning("files-bundled", message)]
