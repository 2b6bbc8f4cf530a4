"""Configuration of popularity: how requests are distributed over files or partitions."""

from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field

from feitian_sim.kernel import StrictModel
from feitian_sim.kernel.settings.merge import OneValue


class UniformPopularity(StrictModel, OneValue):
    """Uniform popularity: every file is equally likely."""

    kind: Literal["uniform"]


class ZipfPopularity(StrictModel, OneValue):
    """Zipf popularity: the n-th file is requested in proportion to 1 / n^exponent."""

    kind: Literal["zipf"]
    exponent: float = Field(
        default=0.99, gt=0, description="Exponent (no unit); default 0.99. Source: YCSB's zipfian constant."
    )


def _expand_name(value: Any) -> Any:
    return {"kind": value} if isinstance(value, str) else value


Popularity = Annotated[
    Annotated[UniformPopularity | ZipfPopularity, Field(discriminator="kind")], BeforeValidator(_expand_name)
]
