"""`feitian estimate` and the progress bar against what shipped scenarios really take.

``python -m tests.benchmarks.estimates FILE...`` does so for other scenarios, however long they take.
"""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from math import inf
from pathlib import Path

from feitian_sim.cli.exit_codes import ExitCode
from tests.benchmarks.line import Line

SCENARIOS = Path(__file__).resolve().parents[2] / "scenarios"

#: Processor seconds; runs that are expected to take longer are left out.
LONGEST_S = 60.0

MEASURED = """
import json, sys
from pathlib import Path
from time import process_time
import feitian_sim
from feitian_sim.experiments.runs.run import Options, run
from feitian_sim.report import report
seen = []
run(sys.argv[1], Options(output=Path(sys.argv[2]), render=report), seen.append)
cpu_s = process_time()
last_s = seen[-1].elapsed_s
wrong = [
    abs(one.remaining_s - (last_s - one.elapsed_s)) / last_s
    for one in seen
    if one.remaining_s is not None and one.elapsed_s >= last_s / 2
]
# A bar that hardly moves in the second half is wholly wrong.
# The peak that getrusage tells is inherited from who started this process.
peak_kib = next(int(line.split()[1]) for line in Path("/proc/self/status").read_text().splitlines() if "VmHWM" in line)
print(json.dumps([cpu_s, peak_kib * 1024, max(wrong) if len(wrong) > 2 else 1.0, last_s]))
"""


def lines(paths: Sequence[Path] = (), longest_s: float = LONGEST_S) -> Iterator[Line]:
    """For each shipped scenario the factor by which time and memory were missed, and the worst of the progress."""
    for path in paths or sorted(SCENARIOS.rglob("*.yaml")):
        name = f"{path.parent.name}/{path.stem}"
        # In a process of its own, as the run: loading code is a part of both.
        command = [sys.executable, "-m", "feitian_sim", "estimate", str(path), "--json"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode == ExitCode.REFUSED and "FEITIAN_DATA" in done.stdout + done.stderr:
            yield Line(f"estimate {name}: its data is absent", 0, "", "set FEITIAN_DATA")
            continue
        done.check_returncode()
        expected = json.loads(done.stdout)
        if expected["cpu_seconds"] > longest_s:
            yield Line(f"estimate {name}: left out, too long", expected["cpu_seconds"], "s", "the estimate itself")
            continue
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run(
                [sys.executable, "-c", MEASURED, str(path), folder], capture_output=True, text=True, check=True
            )
        cpu_s, memory_bytes, wrong, simulated_s = json.loads(done.stdout.splitlines()[-1])
        for what, found, told, words in (
            ("time", cpu_s, expected["cpu_seconds"], f"{cpu_s:.0f} s, said {expected['cpu_seconds']:.0f}"),
            ("memory", memory_bytes, expected["memory_bytes"], f"{memory_bytes >> 20} MiB"),
        ):
            yield Line(f"estimate {name}: {what} ({words})", max(told / found, found / told), "x", "the run", at_most=2.0)
        if simulated_s > 5:
            yield Line(f"time left {name}: error from half-way on", wrong, "", "the whole time", at_most=0.25)


if __name__ == "__main__":
    for line in lines([Path(name) for name in sys.argv[1:]], inf):
        print(f"{line.what}: {line.value:.3g} {line.unit} {line.verdict}", flush=True)
