"""Runtime: building blocks shared by all server processes of the platform.

:mod:`.server_process` represents one server across its restarts. :mod:`.leader_election` elects one of several servers
through Nuwa, :mod:`.elected_server` serves only while it is the leader, and :mod:`.leader_finder` finds the leader.
Servers without a leader register under the name of their service (:mod:`.named_servers`). A worker registers with the
leader and sends it heartbeats (:mod:`.registration`, :mod:`.heartbeats`). :mod:`.failure_detector` finds silent workers,
and :mod:`.active_leader` checks whether an elided heartbeat would arrive. :mod:`.fencing` rejects leaders that have been
replaced, :mod:`.retry` retries a call until it is answered, and :mod:`.command_queue` sends commands one at a time.
:mod:`.retry_contract` executes a retried request at most once, and :mod:`.pending_calls` fails the calls that a term
leaves unanswered.
:mod:`.drain_commands` drains a process and returns it to service.
:mod:`.roster` lists where each role should run, :mod:`.releases` defines how the processes of a version behave, and
:mod:`.packages` distributes files to machines, peer to peer.
"""
