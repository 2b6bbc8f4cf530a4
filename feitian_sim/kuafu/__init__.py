"""Kuafu 夸父, the runner: remote procedure calls (RPC) between the platform's processes.

A process opens an :class:`Endpoint` on a port of its machine and serves classes of messages there. Other processes call
it by its address, ``tcp://r0/m3:7001``. A call is asynchronous: :meth:`Endpoint.call` returns at once, and a callback
gets the result. The synchronous form, :meth:`Endpoint.query`, returns an event for which a client's process can wait.
Every call ends exactly once, with a reply or with one of these errors:

- ``remote``: the handler answered with an error text;
- ``refused``: the machine is up, but no process listens at the port;
- ``reset``: the server process died while it had the call and its operating system reported that; or the server was
  unreachable for the keepalive time; or it has restarted and does not know the connection;
- ``deadline``: no reply arrived in time. A caller learns no more about a machine without power or behind a cut cable, and
  cannot know whether the call was executed;
- ``denied``: the guard at the server rejected the call, with its reason;
- ``too-large``: the message exceeds the size limit;
- ``unavailable``: no server is registered under the name;
- ``uncertain``: the call must not run twice, and may have run.

Transport (K4): each machine has one proxy, which its processes reach over a Unix socket. Two proxies share one TCP
connection, opened on first use, closed when idle and reopened after a break. The cost of a message is the socket, the
sending proxy's thread, the network (propagation, transmission, queueing, jitter), the receiving proxy's thread and the
socket there. Each direction of a connection is one ordered stream, whose losses are repaired (:mod:`.connection`);
datagrams need no connection (:mod:`.datagrams`). A message that has left its process is on the wire: neither its timeout
nor the death of the sender cancels it. A process that dies loses its endpoint, its pending calls and their callbacks.

Flow control (K7): each end of a connection has a window of credits. A request holds its credits until it is answered, so
no receiver is flooded. Requests without credit wait in a fair queue. A process that holds too many unanswered requests
gets no more from its proxy. Large messages travel as bulk flows outside the windows (K6). Each process that uses a
connection answers the connection's challenge, and every message passes the :class:`Guard` before its handler: a server
cannot serve a message without stating the permission that it needs.

:class:`ServiceCaller` calls services by name (K1, K5): it balances the load, retries calls where that is allowed, and
gives at-most-once calls a request id, by which the server's reply table deduplicates them.

Messages are slotted records, or :class:`Text` and :class:`TextMap` (K2). A message larger than a small control message
states its size in ``wire_bytes``.
"""

from feitian_sim.kuafu.call import CallError, CallFailed, IncomingCall, PendingCall
from feitian_sim.kuafu.client_policy import NO_DEADLINE, ClientPolicy, ClientPolicyConfig, create_client_field
from feitian_sim.kuafu.config import KuafuConfig, RetryConfig
from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.kuafu.guard import Credential, Guard, Holder, Identities, Need, Verdict
from feitian_sim.kuafu.messages import Message, Text, TextMap
from feitian_sim.kuafu.rpc import Kuafu
from feitian_sim.kuafu.service_client import NameResolver, ServiceCaller

__all__ = [
    "NO_DEADLINE",
    "CallError",
    "CallFailed",
    "ClientPolicy",
    "ClientPolicyConfig",
    "Credential",
    "Endpoint",
    "Guard",
    "Holder",
    "Identities",
    "IncomingCall",
    "Kuafu",
    "KuafuConfig",
    "Message",
    "NameResolver",
    "Need",
    "PendingCall",
    "RetryConfig",
    "ServiceCaller",
    "Text",
    "TextMap",
    "Verdict",
    "create_client_field",
]
