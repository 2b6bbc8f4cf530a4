"""Settings of the package caches of Tubos."""

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.facts import PackageFetched
from feitian_sim.fuxi.permissions import NOTIFY_TUBO
from feitian_sim.fuxi.ports import format_tubo_address
from feitian_sim.fuxi.trace_facts import PackageUnpacked, PieceForwarded, PieceStored
from feitian_sim.runtime.packages.settings import CacheSettings, PackageFacts

_FACTS = PackageFacts(fetched=PackageFetched, stored=PieceStored, unpacked=PackageUnpacked, handed_on=PieceForwarded)


def cache_settings(config: FuxiConfig) -> CacheSettings:
    """The settings of all package caches of a cell."""
    return CacheSettings(
        spread=config.spread,
        unpack=config.unpack,
        address_of=format_tubo_address,
        need=NOTIFY_TUBO,
        facts=_FACTS,
        call_ns=config.call,
        retry_ns=config.retry,
        timeout_ns=config.tubo.allocation_timeout,
        missing_ns=config.tubo.launch_timeout,
        margin_ns=config.watch_margin,
    )
