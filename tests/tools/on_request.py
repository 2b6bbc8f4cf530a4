"""The examples and validations that are too large for a release check, and whose size is their point."""

from __future__ import annotations

#: Any other one that takes more CPU seconds gets a smaller size.
MAX_CPU_S = 300
#: These answer the project's two main questions at full size, so each release runs them whatever they cost.
FULL_SIZE = ("pangu/placement", "platform/placement-under-jobs")
#: By id: the version with which it has last passed. It runs only if it is named in full; then update its version here.
ON_REQUEST = {
    "platform/day-in-the-life": "0.3.0",
    "validation/bigtable": "0.3.0",
    "validation/bursts-large": "0.3.0",
    "validation/fuxi-synthetic": "0.3.0",
}


def format_skipped(name: str) -> str:
    """Return the line for a scenario of :data:`ON_REQUEST` that was not named."""
    return f"not run  {name}: name it to run it; it last passed with version {ON_REQUEST[name]}"


def format_cost(name: str, cpu_s: float) -> str:
    """Return the CPU time of a scenario, with a remark if it is over the budget."""
    is_over = cpu_s > MAX_CPU_S and name not in (*FULL_SIZE, *ON_REQUEST)
    return f"{cpu_s:.1f} s" + (f", over the budget of {MAX_CPU_S} s: make it smaller" if is_over else "")
