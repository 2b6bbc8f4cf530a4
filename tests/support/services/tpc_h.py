"""The queries of TPC-H."""

import re
import sys
from pathlib import Path

#: The queries lie beside the environment: their licence does not let them into the repository.
TPC_H = Path(sys.prefix, "share/sqlglot-tests/tests/fixtures/optimizer/tpc-h/tpc-h.sql")


def queries_of_tpc_h() -> list[str]:
    texts = [text for text in re.sub(r"^--.*$", "", TPC_H.read_text(), flags=re.MULTILINE).split(";") if text.strip()]
    # Each query is followed by what sqlglot makes of it.
    return texts[: 2 * 22 : 2]
