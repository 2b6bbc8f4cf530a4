"""Nuwa 女娲, who mended the sky: the coordination service. A few servers replicate a small tree of files.

The tree survives the loss of any minority of the servers.

- ``paths``, ``tree``, ``commands``, ``state``: the replicated state, a pure state machine fed by the log;
- ``watches``, ``session_expiry``: change notifications, and expiry of sessions whose clients are silent;
- ``server``: a server's copy of the state, and its answers to clients;
- ``operator``: replaces a server by one on another machine while the cell serves;
- ``client``, ``ordered_delivery``, ``heartbeat_elision``: the client library, and pings that are not simulated;
- ``election``, ``lock``, ``discovery``, ``pubsub``: recipes built from files and watches.

Writes are linearizable by the log. Fresh reads are linearizable by the leader's lease. Other reads are sequential: a
client never sees an older state than before, whichever server it queries.
"""
