"""The examples and validations that are too large for a release check, and whose size is their point."""

#: An example or a validation that takes more CPU seconds gets a smaller size, unless it is listed below.
MAX_EXAMPLE_CPU_S = 20
MAX_VALIDATION_CPU_S = 120
#: These answer the project's main question at full size, so each release runs them whatever they cost.
FULL_SIZE = ("pangu/placement",)
#: By id: the version with which it has last passed. It runs only if it is named in full; then update its version here.
ON_REQUEST = {
    "dayu/rolling-upgrade": "0.4.0",
    "pangu/first-year": "0.4.0",
    "pangu/ten-petabytes-year": "0.5.0",
    "platform/day-in-the-life": "0.3.0",
    "platform/five-thousand-machines": "0.7.0",
    "shennong/cost": "0.4.0",
    "shennong/detection": "0.4.0",
    "validation/bigtable": "0.3.0",
    "validation/bursts-large": "0.3.0",
    "validation/fuxi-synthetic": "0.3.0",
}


def format_skipped(name: str) -> str:
    """Return the line for a scenario of :data:`ON_REQUEST` that was not named."""
    return f"not run  {name}: name it to run it; it last passed with version {ON_REQUEST[name]}"


def format_cost(name: str, cpu_s: float) -> str:
    """Return the CPU time of a scenario, with a remark if it is over the budget."""
    max_cpu_s = MAX_VALIDATION_CPU_S if name.startswith("validation/") else MAX_EXAMPLE_CPU_S
    is_over = cpu_s > max_cpu_s and name not in (*FULL_SIZE, *ON_REQUEST)
    return f"{cpu_s:.1f} s" + (f", over the budget of {max_cpu_s} s: make it smaller" if is_over else "")
