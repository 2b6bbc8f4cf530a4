"""Power models: the watts that a machine, a disk or a switch draws by its load."""

from collections.abc import Mapping
from typing import Annotated, Any

from pydantic import AfterValidator, Field, field_validator

from feitian_sim.kernel import StrictModel


def _check_curve(watts: tuple[float, ...]) -> tuple[float, ...]:
    if len(watts) < 2:
        raise ValueError(f"write the watts when idle and when fully loaded, as in [86, 117]; found {list(watts)}")
    if watts[-1] < watts[0]:
        raise ValueError(f"fully loaded it cannot draw less than idle: found {watts[0]}, then {watts[-1]}")
    return watts


def _check_line(watts: tuple[float, ...]) -> tuple[float, ...]:
    if len(watts) > 2:
        raise ValueError(f"write two numbers, the watts when idle and when fully loaded; found {len(watts)}")
    return _check_curve(watts)


_Watts = Annotated[float, Field(ge=0, allow_inf_nan=False)]
#: Watts at equal steps of load, from idle to fully loaded.
PowerCurve = Annotated[tuple[_Watts, ...], AfterValidator(_check_curve)]
#: Watts when idle and when fully loaded; between them power is proportional to load.
PowerLine = Annotated[tuple[_Watts, ...], AfterValidator(_check_line)]

#: Measured machines: watts at 0, 10, ... 100 % load. Source: results of SPECpower_ssj2008, as in CloudSim (Beloglazov and
#: Buyya, Concurrency and Computation 24(13), 2012, and its later classes ``PowerModelSpecPower...``).
MEASURED_MACHINES: Mapping[str, tuple[float, ...]] = frozendict(
    {
        "hp-ml110-g4": (86, 89.4, 92.6, 96, 99.5, 102, 106, 108, 112, 114, 117),
        "hp-ml110-g5": (93.7, 97, 101, 105, 110, 116, 121, 125, 129, 133, 135),
        "ibm-x3550-m3": (58.4, 98, 109, 118, 128, 140, 153, 170, 189, 205, 222),
    }
)


class MachinePower(StrictModel):
    """Power of a machine without its disks and GPUs."""

    watts: str | PowerCurve = Field(
        default="ibm-x3550-m3",
        description="Watts at equal steps of load (the share of its cores that are busy), from idle to fully loaded: "
        "[idle, full] is a straight line, eleven numbers are a SPECpower result; or the name of a measured machine; "
        f"default ibm-x3550-m3, 58.4 to 222. Names: {', '.join(MEASURED_MACHINES)}. Source: SPECpower_ssj2008, "
        "2011-04-06, IBM x3550 M3 with 24 hardware threads, as the machines of VLDB 2014 have. The power of GPUs is not "
        "modelled.",
        examples=[[86, 117]],
    )
    off_watts: float = Field(
        default=0,
        ge=0,
        description="Watts of a machine that is down or switched off while its rack has power; default 0. Source: to be "
        "measured; a management controller that stays on draws some watts.",
    )

    @field_validator("watts", mode="before")
    @classmethod
    def _is_no_single_number(cls, watts: Any) -> Any:
        return _check_curve((watts,)) if isinstance(watts, int | float) else watts

    @field_validator("watts")
    @classmethod
    def _is_measured(cls, watts: str | tuple[float, ...]) -> str | tuple[float, ...]:
        if isinstance(watts, str) and watts not in MEASURED_MACHINES:
            raise ValueError(f"there is no measured machine {watts!r} (machines: {', '.join(MEASURED_MACHINES)})")
        return watts

    @property
    def curve(self) -> tuple[float, ...]:
        """Watts at equal steps of load, whether given by name or by numbers."""
        return MEASURED_MACHINES[self.watts] if isinstance(self.watts, str) else self.watts


def interpolate_watts(curve: tuple[float, ...], load: float) -> float:
    """Return the watts at a load between 0 and 1, interpolating linearly between the points of the curve."""
    place = load * (len(curve) - 1)
    step = min(int(place), len(curve) - 2)
    return curve[step] + (curve[step + 1] - curve[step]) * (place - step)
