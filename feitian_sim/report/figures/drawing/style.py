"""Style of all figures, and reproducible image files.

A figure is made for a printed column: 3.5 in wide (or 7 in across the page), 7-8 pt DejaVu Sans (it comes with
matplotlib), fonts embedded, no LaTeX. Colours are Okabe and Ito's, which colour-blind readers can distinguish; each has
a dash pattern of its own, so that lines differ in a grey print, too. No date and no random id is written to a file:
drawing the same results twice gives the same bytes in SVG, PDF and PNG.
"""

import re
from collections.abc import Iterator, Mapping, Sequence, Set
from contextlib import contextmanager
from copy import deepcopy
from dataclasses import dataclass, replace
from functools import cache
from io import BytesIO
from pathlib import Path
from typing import Any, Literal
from zlib import crc32

import matplotlib
from matplotlib.figure import Figure

from feitian_sim.experiments.studies.labels import Detail, describe_value
from feitian_sim.report.figures.drawing.fonts import FAMILY, enable_fallbacks, note_missing_characters

#: Width of a figure in one column and across the page of a two-column paper.
COLUMN_IN = 3.5
PAGE_IN = 7.0
#: The size of the smallest text, which is 10.4 px on the page.
LABEL_POINTS = 6.8

#: Okabe and Ito, "Color Universal Design" (2008); their yellow is too faint for a thin line on white.
BLUE, VERMILLION, GREEN, PURPLE, ORANGE, SKY, BLACK = (
    "#0072B2",
    "#D55E00",
    "#009E73",
    "#CC79A7",
    "#E69F00",
    "#56B4E9",
    "#000000",
)
BASELINE_GREY = "#9A9A9A"
MARK_GREY = "#333333"
STATE_GREY = "#56657A"

#: The colour of the name and the line of a fault, and the shade of the warm-up.
FAULT_EDGE = "#4D4D4D"
WARMUP_FILL = "#E4E4E4"
#: The colours of the shades of faults that overlap, that of a repair, and their opacity.
FAULT_SHADES = (ORANGE, PURPLE, SKY, VERMILLION, STATE_GREY)
REPAIR_SHADE = GREEN
SHADE_ALPHA = 0.17

Dash = Literal["-", "none"] | tuple[int, tuple[float, ...]]
SOLID: Dash = "-"
DASHED: Dash = (0, (4, 1.5))
DOTTED: Dash = (0, (1, 1.2))
DASH_DOT: Dash = (0, (5, 1.3, 1, 1.3))
DASH_DOT_DOT: Dash = (0, (5, 1.2, 1, 1.2, 1, 1.2))
LONG: Dash = (0, (8, 2))

#: Formats in which a figure can be written, and the default ones: a PDF takes as long as the others together.
FORMATS = ("svg", "pdf", "png")
DRAWN = ("svg", "png")
_OPTIONS: frozendict[str, dict[str, Any]] = frozendict(
    {
        "svg": {"metadata": {"Date": None, "Creator": None}},
        "pdf": {"metadata": {"CreationDate": None}},
        # Two thirds of the time of the default level, for an eighth more bytes.
        "png": {"pil_kwargs": {"compress_level": 3}},
    }
)


@dataclass(frozen=True, slots=True)
class SeriesStyle:
    """Colour, dashes, width and marker of one series."""

    colour: str
    dash: Dash = SOLID
    width: float = 1.1
    marker: str = ""


CYCLE = (
    SeriesStyle(BLUE, SOLID),
    SeriesStyle(VERMILLION, DASHED),
    SeriesStyle(GREEN, DASH_DOT),
    SeriesStyle(PURPLE, DOTTED, 1.4),
    SeriesStyle(ORANGE, LONG),
    SeriesStyle(SKY, DASH_DOT_DOT),
    SeriesStyle(BLACK, SOLID, 0.8),
)

#: Markers for separate points; with the styles above, more than eighty lines differ.
MARKERS = "osD^vP*Xhd<>"

#: The lines of variants. Each colour has a contrast of 3:1 to the fills of fault windows (WCAG 2.2, criterion 1.4.11);
#: so vermillion is darkened, and the last four are from Paul Tol's schemes (SRON/EPS/TN/09-002).
VARIANTS = (
    SeriesStyle(BLUE, SOLID, 1.0, "o"),
    SeriesStyle("#CC5500", DASHED, 1.1, "s"),
    SeriesStyle(BLACK, DOTTED, 1.1, "^"),
    SeriesStyle("#117733", DASH_DOT, 1.0, "D"),
    SeriesStyle("#AA4499", LONG, 1.0, "v"),
    SeriesStyle("#332288", DASH_DOT_DOT, 1.0, "P"),
    SeriesStyle("#997700", SOLID, 0.7, "X"),
)

#: The line of each built-in placement policy, on every page. The colours have the contrast of :data:`VARIANTS`.
POLICY_STYLES = frozendict(
    {
        "pangu": VARIANTS[0],
        "hdfs": VARIANTS[1],
        "random": VARIANTS[2],
        "copyset": VARIANTS[3],
        "crush": VARIANTS[4],
        "rack-spread": VARIANTS[5],
        "rendezvous": VARIANTS[6],
        "two-choices": SeriesStyle("#882255", DASHED, 0.8, "*"),
        "available-space": SeriesStyle("#008080", DOTTED, 1.4, "h"),
        "tiered": SeriesStyle("#663300", DASH_DOT, 0.7, "d"),
        "node-group": SeriesStyle("#666666", LONG, 1.3, "<"),
        "cell": SeriesStyle("#CC1133", DASH_DOT_DOT, 1.3, ">"),
    }
)
#: For users' policies, which never take the colour of a built-in one.
_CUSTOM_POLICY_STYLES = (
    SeriesStyle("#7744EE", DASHED, 1.4, "p"),
    SeriesStyle("#DD1188", SOLID, 1.4, "H"),
    SeriesStyle("#5A7D00", DOTTED, 1.7, "8"),
    SeriesStyle("#003F5C", DASH_DOT, 1.4, "x"),
)
_DASHES = (SOLID, DASHED, DOTTED, DASH_DOT, LONG, DASH_DOT_DOT)
_POLICY_KEYS = ("pangu.placement", "pangu.placement.kind")


def choose_styles(variants: Sequence[Mapping[str, str]]) -> list[SeriesStyle]:
    """Return a distinct line for each variant, which is given as its values by key, in the syntax of ``--set``.

    A placement policy has its own colour, whatever its options. Variants that share a colour differ in dashes and
    markers. No line depends on the order of the variants.
    """
    policies = [_find_policy(variant) for variant in variants]
    by_policy = {**POLICY_STYLES, **_style_custom_policies(set(filter(None, policies)) - POLICY_STYLES.keys())}
    order = sorted(range(len(variants)), key=lambda index: (not policies[index], _rank_values(variants[index])))
    styles: dict[int, SeriesStyle] = {}
    for index in order:
        if policy := policies[index]:
            style = by_policy[policy]
        else:
            colours = [taken.colour for taken in styles.values()]
            style = min(VARIANTS, key=lambda line: colours.count(line.colour))
        styles[index] = _set_apart(style, list(styles.values()))
    return [styles[index] for index in range(len(variants))]


def _find_policy(variant: Mapping[str, str]) -> str:
    """Return the id or the class of a variant's placement policy; empty if the variant does not set one."""
    for key in _POLICY_KEYS:
        if key in variant:
            return describe_value(key, variant[key], Detail.ALL_KEYS).partition(" (")[0].rpartition(":")[2]
    # One of the scenario's ``variants`` may be named after its policy.
    first_word = re.split(r"[ ,(_]", variant.get("variant", ""))[0]
    return first_word if first_word in POLICY_STYLES else ""


def _style_custom_policies(names: Set[str]) -> dict[str, SeriesStyle]:
    """Return the line that each name hashes to, or the next one if another policy has it."""
    styles: dict[str, SeriesStyle] = {}
    for name in sorted(names):
        start = crc32(name.encode()) % len(_CUSTOM_POLICY_STYLES)
        candidates = _CUSTOM_POLICY_STYLES[start:] + _CUSTOM_POLICY_STYLES[:start]
        styles[name] = min(candidates, key=list(styles.values()).count)
    return styles


def _rank_values(variant: Mapping[str, str]) -> list[str]:
    """Return a sort key by which ``rs-6-3`` comes before ``rs-10-4``, and a policy before itself with options."""
    return [re.sub(r"\d+", lambda digits: digits[0].zfill(20), variant[key]) for key in sorted(variant)]


def _set_apart(style: SeriesStyle, taken: Sequence[SeriesStyle]) -> SeriesStyle:
    """Return a line in the colour of ``style``, with the dashes and the marker that are least used."""
    alike = [other for other in taken if other.colour == style.colour]
    dash = min((style.dash, *_DASHES), key=[other.dash for other in alike].count)
    marker = min(
        (style.marker, *MARKERS),
        key=lambda candidate: [sum(other.marker == candidate for other in group) for group in (alike, taken)],
    )
    return replace(style, dash=dash, marker=marker)


@contextmanager
def paper_style() -> Iterator[None]:
    """Style settings for drawing and saving figures inside this context."""
    enable_fallbacks()
    with matplotlib.rc_context(_read_settings()), note_missing_characters():
        yield


@cache
def _read_settings() -> matplotlib.RcParams:
    settings = matplotlib.rc_params_from_file(Path(__file__).with_name("paper.mplstyle"), use_default_template=False)
    settings["font.family"] = FAMILY
    return settings


def render_image(figure: Figure, image_format: str) -> bytes:
    """The figure as an image file of the given format, without dates."""
    stream = BytesIO()
    with paper_style():
        figure.savefig(stream, format=image_format, **deepcopy(_OPTIONS[image_format]))
    return stream.getvalue()
