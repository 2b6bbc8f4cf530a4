"""Packs the SVG and CSV files of figures into a page, from which ``templates/page.js`` saves them.

A plain link would not do: Chromium ignores ``download`` on a link to a local file, and a page is often sent alone.
"""

import gzip
from base64 import b64encode
from collections.abc import Iterable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from feitian_sim.report.figures.drawing.builder import Drawing

#: What the files may add to the size of a page.
MAX_PACKED_BYTES = 2_000_000
#: No larger file shrinks enough, so it is not worth the time to compress it.
_MAX_FILE_BYTES = 10 * MAX_PACKED_BYTES
_COMPRESSION_LEVEL = 6


def pack_figure_files(drawings: Iterable[Drawing]) -> dict[str, str]:
    """Return each file as gzip in base64, by its name. The largest are left out if all would exceed the limit."""
    texts = {}
    for drawing in drawings:
        for suffix, content in (("svg", drawing.render_image("svg")), ("csv", drawing.format_csv().encode())):
            if len(content) <= _MAX_FILE_BYTES:
                compressed = gzip.compress(content, _COMPRESSION_LEVEL, mtime=0)
                texts[f"{drawing.name}.{suffix}"] = b64encode(compressed).decode("ascii")
    while sum(map(len, texts.values())) > MAX_PACKED_BYTES:
        del texts[max(texts, key=lambda name: len(texts[name]))]
    return texts
