"""The parts of Paxos that an experiment replaces to plant a bug, which ``feitian_sim.check`` should then find.

A replica sends every message that depends on its disk through ``ReplicaContext.send_durable``, which appends a ``Send``
to ``ReplicaContext.out``. Replace the method with ``unittest.mock.patch.object``. The change applies only to this
process, so check with ``jobs=1`` and ``double=0``.
"""

from feitian_sim.paxos.context import ReplicaContext
from feitian_sim.paxos.effects import Send
from feitian_sim.paxos.messages import Accepted

__all__ = ["Accepted", "ReplicaContext", "Send"]
