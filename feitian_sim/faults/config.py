"""The registry of fault kinds: each class defines one kind's scenario keys and effect.

The ids of the kinds are part of the scenario format.
"""

from collections.abc import Mapping
from typing import Annotated, get_args

from feitian_sim.faults.custom import FaultReference
from feitian_sim.faults.fault import Fault
from feitian_sim.faults.kinds import (
    clocks,
    connections,
    disk_corruption,
    disks,
    link_clogging,
    machines,
    messages,
    networks,
    operators,
    partitions,
    power,
    processes,
    random_delays,
    rpc_failures,
)
from feitian_sim.kernel.fault_traits import register_traits
from feitian_sim.kernel.settings.deferred import Deferred

#: Any fault of a scenario: one line for each kind.
FaultConfig = Annotated[
    machines.MachineCrash
    | machines.MachineLoss
    | machines.MachineSlow
    | machines.ProcessLaunchFail
    | processes.ProcessKill
    | processes.ProcessPause
    | processes.ProcessCrashAt
    | processes.ProcessReplyLoss
    | processes.ProcessSlow
    | processes.ProcessRunaway
    | processes.MemoryLeak
    | processes.ProcessRestartStorm
    | random_delays.RandomDelay
    | rpc_failures.RpcFailure
    | power.RackPowerLoss
    | power.ZoneLoss
    | power.RackPdu
    | power.ClusterBrownout
    | operators.OperatorRollingRestart
    | networks.SwitchLoss
    | networks.LinkLoss
    | messages.NetworkLoss
    | messages.NetworkDelay
    | networks.NetworkBandwidth
    | partitions.NetworkPartition
    | partitions.ZonePartition
    | messages.NetworkDuplicate
    | messages.NetworkReorder
    | messages.NetworkCorrupt
    | messages.NetworkMessage
    | link_clogging.NetworkClog
    | link_clogging.NetworkSwizzle
    | link_clogging.NetworkFlap
    | connections.NetworkReset
    | connections.NetworkHalfOpen
    | disks.DiskFail
    | disks.DiskSlow
    | disk_corruption.DiskSectorError
    | disk_corruption.DiskBitrot
    | disk_corruption.DiskTorn
    | disk_corruption.DiskLostWrite
    | disks.DiskFsyncFail
    | disks.DiskFull
    | disks.DiskHang
    | disks.DiskIoError
    | disks.DiskReadonly
    | disk_corruption.DiskWiped
    | disk_corruption.DiskMisdirect
    | disk_corruption.DiskStaleRead
    | clocks.ClockSkew
    | clocks.ClockStep
    | clocks.ClockDrift
    | clocks.ClockStrobe
    | clocks.ClockFreeze,
    Deferred(custom=FaultReference),
]

#: The class of each built-in kind, by the kind's name.
FAULT_CLASSES: Mapping[str, type[Fault]] = {
    get_args(fault_class.model_fields["kind"].annotation)[0]: fault_class
    for fault_class in get_args(get_args(FaultConfig)[0])
}
register_traits({kind: fault_class.traits for kind, fault_class in FAULT_CLASSES.items()})
