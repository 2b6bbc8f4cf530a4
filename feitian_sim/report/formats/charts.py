"""uPlot and its wrapper ``static/chart.js``, with which the page and the console draw their plots over time.

uPlot is vendored in ``static/uplot/`` with its licence, so that neither needs a network.
"""

from importlib.resources import files


def read_static(*names: str) -> str:
    """Return the joined texts of files in ``static/``."""
    static = files(__package__) / "static"
    return "\n".join(static.joinpath(name).read_text(encoding="utf-8") for name in names)


def read_chart_style() -> str:
    """Return the style sheet of charts. It uses the colours of ``templates/theme.css``."""
    return read_static("uplot/uPlot.min.css", "chart.css")


def read_chart_library() -> str:
    """Return the script that defines uPlot and its wrapper for the modules after it."""
    return f"/* uPlot\n{read_static('uplot/LICENSE')}*/\n{read_static('uplot/uPlot.iife.min.js', 'chart.js')}"
