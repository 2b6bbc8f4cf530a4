"""What is measured of Echo."""

from feitian_sim.kernel.measures.metric import Metric

METRICS = (
    Metric(
        "echo.answers_count",
        "",
        "Number of echo.answered facts: echoes that clients received.",
        lambda tables: float(tables.count("echo.answered")),
        label="echoes answered",
        category="total",
        better="higher",
        headline=True,
    ),
)
