"""The table of all subsystems, which is used to read scenarios and to build platforms."""

from collections.abc import Mapping

from feitian_sim.authority.subsystem import ZHONGKUI
from feitian_sim.dayu.subsystem import DAYU
from feitian_sim.fuxi.subsystem import FUXI
from feitian_sim.pangu.subsystem import PANGU
from feitian_sim.runtime.coordination import NUWA
from feitian_sim.runtime.subsystem import Number, Subsystem
from feitian_sim.services.ace.subsystem import ACE
from feitian_sim.services.ecs.subsystem import ECS
from feitian_sim.services.odps.subsystem import ODPS
from feitian_sim.services.oss.subsystem import OSS
from feitian_sim.services.ots.subsystem import OTS
from feitian_sim.services.rds.subsystem import RDS
from feitian_sim.shennong.subsystem import SHENNONG

#: In the order in which their roles are listed; each is built after those that it needs. Dayu is last: it installs all.
SUBSYSTEMS: tuple[Subsystem, ...] = (PANGU, ZHONGKUI, NUWA, FUXI, OTS, OSS, ECS, RDS, ODPS, ACE, SHENNONG, DAYU)

#: The gauges that servers of the platform export to monitoring, by name.
GAUGES: Mapping[str, Number] = {gauge.name: gauge for subsystem in SUBSYSTEMS for gauge in subsystem.numbers}
