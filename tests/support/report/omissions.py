"""Finds what a run did, by its facts and segments.csv, that its screen does not show."""

import re
from pathlib import Path

import feitian_sim
from feitian_sim.report.build import build_report
from feitian_sim.report.formats.terminal import format_screen

#: How the screen words these kinds of faults. It names the others as the scenario does.
_FAULT_WORDS = {
    "rack-power-loss": "loses? power",
    "machine-crash": "crash",
    "machine-loss": "lost",
    "disk-fail": "disks? .* fails?",
    "disk-slow": "disks? .* slow",
    "disk-hang": "disks? .* hangs?",
    "disk-full": "disks? .* full",
    "machine-slow": "(machine|rack|zone)s? .* slow",
    "process-kill": "killed",
    "process-pause": "pauses?",
    "process-slow": "process(es)? .* slow",
    "network-partition": "network is partitioned",
    "zone-partition": "cut off",
}


def list_omissions(folder: Path) -> list[str]:
    """Return each workload with its failed requests, kind of fault and kind of period that is not on the screen."""
    results = feitian_sim.load(folder)
    screen = format_screen(build_report(folder), width=200)
    patterns = {}
    segments = results.segments
    for name, own in segments[segments.run == 0].groupby("load"):
        failed = f"{round(own.failed.sum()):,}"
        # The counts of a sample are rounded.
        counts = rf"([\d,]+ +{failed}|≈ [\d,]+ +{'0' if failed == '0' else '≈ [0-9,]+'})"
        patterns[f"workload {name} with {failed} failed requests"] = rf"^ *{re.escape(name)} +{counts} "
    for kind in set(results.tables(0).read_column("faults.started", "kind").tolist()):
        patterns[f"fault {kind}"] = rf"Fault .*({re.escape(kind)}|{_FAULT_WORDS.get(kind, re.escape(kind))})"
    for system, state in set(zip(results.timeline.system, results.timeline.state, strict=True)):
        patterns[f"period {system}: {state}"] = rf"(?i:{system}):? +{re.escape(state)}"
    return sorted(what for what, pattern in patterns.items() if not re.search(pattern, screen, re.MULTILINE))
