"""What a scenario can say of Echo: the section ``echo:``."""

from pydantic import Field

from feitian_sim.kernel import Duration, StrictModel, mark_as_text


class EchoConfig(StrictModel):
    """The section ``echo:``."""

    servers: int = Field(default=2, ge=1, description="Servers, each on another rack; default 2. Source: chosen.")
    session: Duration = Field(
        default=mark_as_text("4s"),
        description="Nuwa considers a server dead after so long without a sign of it; default 4s. Source: chosen.",
    )
