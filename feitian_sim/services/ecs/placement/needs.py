"""Resource needs of instances, and the distribution of typical requests. Pure."""

from collections.abc import Mapping
from dataclasses import dataclass

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import record


@record
class Need:
    """The resources that an instance needs on its host.

    ``gpu_thousandths``: below 1000 a share of one GPU, otherwise whole GPUs. ``gpu_models``: those it accepts, empty for
    any.
    """

    millicores: int
    memory_bytes: int
    gpu_thousandths: int = 0
    gpu_models: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class FrequentNeeds:
    """Resource requests with their frequencies.

    ``rows`` has one column per request, and rows for CPU, memory, GPUs and frequency.
    """

    needs: tuple[Need, ...]
    rows: npt.NDArray[np.int64]
    requests: int


class ExpectedNeeds:
    """The expected mix of VM sizes with their frequencies, for policies that anticipate future requests."""

    def __init__(self, needs: Mapping[Need, int]) -> None:
        self._needs = sorted(needs.items(), key=lambda item: -item[1])
        self._found: dict[float, FrequentNeeds] = {}

    def select_most_frequent(self, coverage: float = 1.0) -> FrequentNeeds:
        """Return the most frequent VM sizes that together make up the share ``coverage`` of all requests."""
        if coverage not in self._found:
            wanted, needs, rows = coverage * sum([count for _, count in self._needs]), [], []
            for need, count in self._needs:
                if wanted <= 0:
                    break
                needs.append(need)
                rows.append((need.millicores, need.memory_bytes, need.gpu_thousandths, count))
                wanted -= count
            columns = np.array(rows, dtype=np.int64).reshape(-1, 4).T
            self._found[coverage] = FrequentNeeds(tuple(needs), columns, max(1, int(columns[3].sum())))
        return self._found[coverage]
