"""Print the table of all benchmarks, or of those named.

``PART:CASE`` selects a case of a part that has several, as in ``comparisons:200``.
"""

import sys
from importlib import import_module

from feitian_sim.kernel.jit.compiled import set_compile_mode
from tests.tools.benchmarks.flows import load_solver
from tests.tools.benchmarks.line import Line, number

PARTS = (
    "kernel", "messages", "calls", "flows", "datasets", "studies", "pangu", "histories", "scheduling", "tasks", "replays",
    "checks", "sizes", "logs", "tables", "placement", "years", "full_disks", "requests", "console", "memory",
    "compilation", "repairs", "crush", "comparisons",
)  # fmt: skip


@set_compile_mode("always")
def main(names: list[str]) -> int:
    """Measure one part after the other, and print the table. Return 1 if a guard against regression fails."""
    # Otherwise the first part with many flows would pay for loading the compiled solver.
    load_solver()
    lines: list[Line] = []
    for name in names or PARTS:
        part, *case = name.split(":", 1)
        for line in import_module(f"tests.tools.benchmarks.{part}").lines(*case):
            print(f"{part}: {line.what}: {number(line.value)} {line.unit} {line.verdict}", file=sys.stderr, flush=True)
            lines.append(line)
    width = max(len(line.what) for line in lines)
    print(f"{'what':<{width}}  {'measured':>14}  {'aim':>14}  {'from':<8}  {'':<8} yardstick")
    for line in lines:
        measured = f"{number(line.value)} {line.unit}"
        print(
            f"{line.what:<{width}}  {measured:>14}  {line.aim:>14}  {line.source:<8}  {line.verdict:<8} {line.yardstick}"
        )
    met, missed = sum(line.verdict == "met" for line in lines), [line for line in lines if line.verdict == "NOT MET"]
    regressions = sum(not line.peer for line in missed)
    print(f"{met} aims met, {len(missed) - regressions} ratios to peers missed, {regressions} regressions")
    return int(regressions > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
