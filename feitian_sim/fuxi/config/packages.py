"""Configuration of Fuxi's software packages, the binaries that workers need."""

from typing import Annotated

from pydantic import Field

from feitian_sim.kernel import Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.marks import Acts, Basis


class PackageConfig(StrictModel):
    """Binaries that workers need on their machine, kept in Pangu."""

    size: Annotated[Size, Acts.COST, Basis.MEASURED] = Field(
        default=mark_as_text("400MB"), gt=0, description="Size, in size units; default 400MB. Source: VLDB 2014 sec. 5.2."
    )
    copies: int = Field(
        default=1,
        ge=1,
        le=1000,
        description="Files with the same content, each read by its share of the machines (count); default 1.",
    )
