"""Stretch mode, flags and unread fields of a Ceph dump, in the import and in the assessment of its scenario."""

import json
from collections.abc import Callable
from itertools import combinations
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import Section
from feitian_sim.experiments.planning.table.assess import assess
from feitian_sim.experiments.planning.table.rows import list_cells
from feitian_sim.experiments.planning.table.table import Cell
from feitian_sim.pangu.risk.peering import count_peering_safe_losses
from feitian_sim.scenario import load
from tests.experiments.importers.test_import_clusters import report, tree
from tests.support.assumptions import choose_assumptions

Screen = Callable[..., str]
_DATACENTER = 8


@pytest.fixture
def screen(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Screen:
    """Import a dump, and return all that the command prints, on one line."""
    monkeypatch.chdir(tmp_path)

    def run(dump: Any, code: ExitCode = ExitCode.DONE) -> str:
        Path("dump").write_text(dump if isinstance(dump, str) else json.dumps(dump))
        assert invoke(["import", "ceph", "dump", "--force"]) == code
        return " ".join("".join(capsys.readouterr()).split())

    return run


def create_two_sites(*, pool: Any = None, **osdmap: Any) -> Any:
    """Four replicas with min_size 2, on two hosts of each datacenter. The SSDs, such as osd.2, are of another pool."""
    dump = report("take default~hdd", "choose_firstn 0 datacenter", "chooseleaf_firstn 2 host", size=4)
    dump["crushmap"]["types"] = [{"type_id": _DATACENTER, "name": "datacenter"}, {"type_id": 11, "name": "root"}]
    dump["osdmap"]["pools"][1] |= {"min_size": 2, "pg_num": 64} | (pool or {})
    dump["osdmap"] |= osdmap
    for totals in (dump["osd_sum"], *dump["osd_sum_by_class"].values()):
        totals["kb_used"] >>= 10
    return dump


def create_stretched(*, pool: Any = None, **mode: Any) -> Any:
    mode = {"stretch_mode_enabled": True, "stretch_bucket_count": 2, "stretch_mode_bucket": _DATACENTER} | mode
    peering = {"peering_crush_bucket_count": 2, "peering_crush_bucket_barrier": _DATACENTER}
    return create_two_sites(pool=peering | (pool or {}), stretch_mode=mode)


def assess_import(*sections: Section, incidents: tuple[str, ...] = ()) -> dict[str, Cell]:
    design = Design(load("scenario.yaml"))
    assumptions = choose_assumptions(design, ["disk"])
    return list_cells([assess(design, assumptions, sections, incidents)], assumptions)


def count_available() -> list[float | None]:
    """Return the disks, machines, racks and zones that can fail without an outage."""
    cells = assess_import(Section.SURVIVAL)
    return [cells[f"design.tolerated_available_{level}s_count"].value for level in ("disk", "machine", "rack", "zone")]


def read_flags() -> Any:
    return json.loads(Path("scenario.crush.json").read_text()).get("flags", {})


def test_in_stretch_mode_both_copies_of_one_site_are_an_outage(screen: Screen) -> None:
    screen(create_two_sites())
    assert count_available()[:2] == [2, 2]
    assert "stretch mode" in screen(create_stretched())
    # Some groups have both copies of a site in one rack. A whole site is excused.
    assert count_available() == [1, 1, 0, 1]
    assert any("stretch mode" in warning.message for warning in load("scenario.yaml").warnings)


def test_a_stretch_pool_without_stretch_mode_does_not_survive_a_site(screen: Screen) -> None:
    text = screen(create_two_sites(pool={"peering_crush_bucket_count": 2, "peering_crush_bucket_barrier": _DATACENTER}))
    assert "stretch pool" in text
    assert count_available() == [1, 1, 0, 0]


@pytest.mark.parametrize("state", ["degraded", "recovering"])
def test_a_degraded_stretch_cluster_is_imported_as_healed(screen: Screen, state: str) -> None:
    pool = {"min_size": 1, "peering_crush_bucket_count": 1, "peering_crush_bucket_mandatory_member": -19}
    text = screen(create_stretched(pool=pool, **{"degraded_stretch_mode": 1, f"{state}_stretch_mode": 1}))
    assert f"in {state} stretch mode" in text
    assert load("scenario.yaml").scenario.pangu.min_pieces == 2
    assert count_available() == [1, 1, 0, 1]


@pytest.mark.parametrize(("site", "zones", "words"), [("third", 1, "keep their quorum"), ("east", 0, "without east")])
def test_the_tiebreaker_decides_whether_a_site_can_be_lost(screen: Screen, site: str, zones: int, words: str) -> None:
    sites = dict(zip("abcde", ["east", "east", "west", "west", site], strict=True))
    monitors = [{"name": name, "crush_location": f"{{datacenter={place}}}"} for name, place in sites.items()]
    text = screen(create_stretched() | {"monmap": {"stretch_mode": True, "tiebreaker_mon": "e", "mons": monitors}})
    assert "The tiebreaker e" in text
    assert words in text
    assert count_available()[-1] == zones


def test_sites_that_are_no_failure_domains_are_refused(screen: Screen) -> None:
    text = screen(create_stretched(pool={"peering_crush_bucket_barrier": 11}), ExitCode.REJECTED)
    assert "peering_crush_bucket_barrier: the pool is stretched over 2 buckets of type root" in text


@pytest.mark.parametrize("seed", range(20))
def test_the_count_of_safe_losses_is_that_of_trying_all(seed: int) -> None:
    rng = np.random.default_rng(seed)
    site = np.arange(12) // 3
    unit = np.arange(12) // rng.choice([1, 3, 6])
    rows = np.array([rng.choice(12, 6, replace=False) for _ in range(3)])
    min_sites = int(rng.integers(1, 4))
    fewest = next(
        count
        for count in range(13)
        for lost in combinations(set(unit.tolist()), count)
        if any(len(set(site[row[~np.isin(unit[row], lost)]])) < min_sites for row in rows)
    )
    assert count_peering_safe_losses(rows, site, unit, min_sites=min_sites, excuses_lost_site=False) == max(0, fewest - 1)


@pytest.mark.parametrize(
    ("osdmap", "flags", "words"),
    [
        ({"flags": "noout,sortbitwise"}, {"noout": []}, "noout is set for the cluster: an OSD that is down is not"),
        ({"flags_set": ["norecover", "noin"]}, {"norecover": [], "noin": []}, "no missing copy is rebuilt"),
        ({"flags": "pause"}, {"pauserd": [], "pausewr": []}, "all writes wait"),
        ({"crush_node_flags": {"k0": ["noout"]}}, {"noout": [0, 1, 3, 4]}, "noout is set for k0"),
        ({"device_class_flags": {"ssd": ["noout"]}}, {}, "outside this import: noout for the class ssd"),
        ({"device_class_flags": {"hdd": ["noup"]}}, {"noup": [n for n in range(36) if n % 3 < 2]}, "the class hdd"),
        ({"flags": "noscrub"}, {}, "noscrub is set for the cluster: no scrub"),
        ({"flags": "nofuture"}, {}, "nofuture is set for the cluster. Its effect is unknown"),
        ({"pool": {"flags_names": "hashpspool,full"}}, {"full": []}, "full is set for the pool big"),
        ({"pg_upmap_primaries": [{"pgid": "2.1", "primary_osd": 0}]}, {"pg_upmap_primaries": []}, "serve the reads"),
    ],
)
def test_each_form_of_a_flag_is_named_with_its_consequence(screen: Screen, osdmap: Any, flags: Any, words: str) -> None:
    assert words in screen(create_two_sites(**osdmap))
    assert read_flags() == flags


def test_a_flag_withholds_only_the_results_that_it_falsifies(screen: Screen, capsys: pytest.CaptureFixture[str]) -> None:
    screen(create_two_sites(flags="nobackfill"))
    sections = (Section.SURVIVAL, Section.INCIDENTS, Section.YEARLY, Section.UTILISATION, Section.GROWTH)
    cells = assess_import(*sections, incidents=("disk",))
    for row in (
        "worst_at_risk_s",
        "disk_at_risk_s",
        "yearly_loss_ratio",
        "worst_utilisation_ratio",
        "growth_moved_bytes",
    ):
        assert cells[f"design.{row}"].value is None
        assert "nobackfill" in cells[f"design.{row}"].reason
    assert cells["design.worst_fill_ratio"].value
    assert cells["design.tolerated_available_machines_count"].value == 2
    assert invoke(["durability", "scenario.yaml"]) == ExitCode.REJECTED
    assert "nobackfill" in capsys.readouterr().err


def test_the_flag_of_one_osd_spares_the_named_losses_of_others(screen: Screen) -> None:
    dump = create_two_sites()
    dump["osdmap"]["osds"][0]["state"] = ["exists", "noout", "up"]
    assert "noout is set for osd.0" in screen(dump)
    incidents = ("disk=osd.0", "disk=osd.1", "machine=h0", "machine=h1")
    cells = assess_import(Section.INCIDENTS, incidents=incidents)
    assert [cells[f"design.named_at_risk_s[{name}]"].value is None for name in incidents] == [True, False, True, False]


@pytest.mark.parametrize("flag", ["nodown", "pausewr"])
def test_a_flag_that_blocks_requests_leaves_no_failure_without_an_outage(screen: Screen, flag: str) -> None:
    screen(create_two_sites(flags=flag))
    assert count_available() == [0, 0, 0, 0]


def test_only_the_damaged_flags_of_the_imported_disks_are_refused(screen: Screen) -> None:
    dump = create_two_sites()
    dump["osdmap"]["osds"][2]["state"] = 7
    screen(dump)
    dump["osdmap"]["osds"][0]["state"] = 7
    assert "osdmap.osds[0].state: expected a list" in screen(dump, ExitCode.REJECTED)


def test_a_tree_gives_the_flags_that_are_pasted_with_it(screen: Screen) -> None:
    rows = ["ID CLASS WEIGHT TYPE NAME STATUS REWEIGHT PRI-AFF", "-1 3.0 root default"]
    for number in range(3):
        rows += [f"{-2 - number} 1.0 host h{number}", f"{number} hdd 1.0 osd.{number} up 1.0 {min(number, 1)}"]
    text = screen("\n".join(["  health: HEALTH_WARN", "    noout,norebalance flag(s) set", *rows]))
    assert read_flags() == {"noout": [], "norebalance": [], "primary_affinity": [0]}
    assert "A tree does not show stretch mode" in text


def test_unread_fields_are_named_with_the_unknown_ones_first(screen: Screen) -> None:
    dump = create_two_sites(pool={"options": {"recovery_priority": 5}, "quota_max_bytes": 1000}, epoch=7, novelty=1)
    dump["osdmap"]["osds"][0] |= {f"last_{number}": 1 for number in range(40)}
    ignored = screen(dump).partition("Ignored:")[2]
    assert "quota_max_bytes is 1000: writes stop there" in ignored
    assert ignored.partition("Fields that were not read: ")[2].startswith("osdmap.pools.options, osdmap.novelty, ")
    assert "more with names, times and statistics" in ignored
    assert "min_size" not in ignored
    assert "Fields that were not read: novelty" in screen(tree() | {"novelty": 1})
