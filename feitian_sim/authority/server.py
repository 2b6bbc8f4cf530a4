"""The authority: the service that issues and revokes capabilities and rotates keys (``nuwa://cell/zhongkui``).

Its processes elect a leader through Nuwa, and the leader serves. The durable state is one file in Nuwa, written by
compare-and-swap on its version, so that a deposed server cannot change it. A change is committed when Nuwa has stored it;
the authority then pushes it to every machine until each has replied. An authenticated subject can renew its own
capabilities, unless it is barred.

An election needs valid capabilities for Nuwa's servers and for the candidates' sessions. If these expire while no server
leads, a server that cannot reach Nuwa renews them, and no others, so that the cell can recover.
"""

from collections.abc import Sequence
from functools import partial

from feitian_sim.authority.authorizer import Authorizer
from feitian_sim.authority.config import ZhongkuiConfig
from feitian_sim.authority.credentials import CredentialIssuer
from feitian_sim.authority.facts import ChangeProposed, Issued, KeyProposed, KeyRotated, Revoked
from feitian_sim.authority.messages import NEEDS, Done, GetKeyUpdates, KeyUpdates, Renew, Renewed, Revoke, Rotate
from feitian_sim.authority.state import AuthorityState, from_bytes, to_bytes
from feitian_sim.authority.trust_agent import UPDATES_PORT
from feitian_sim.hardware import Machine
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kuafu import IncomingCall, Kuafu
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.server import NUWA_ROLE
from feitian_sim.nuwa.versioned_file import VersionedFile
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.retry import send_until_answered
from feitian_sim.runtime.server_process import ServerProcess

AUTHORITY_ROLE = "zhongkui.authority"
AUTHORITY_PORT = 5300
SERVICE = "zhongkui"
ELECTION = "/zhongkui/servers/"
STATE_PATH = "/zhongkui/state"
_PUSH_DEADLINE_NS = 2 * SECOND
_LONGEST_PAUSE_NS = 60 * SECOND
NOT_SERVING = "not the elected authority"
#: Prefixes of the subjects without whose capabilities no authority can be elected.
_ELECTORS = (f"module:{NUWA_ROLE}@", f"user:nuwa/{SERVICE}@")


class AuthorityServer(ElectedServer[AuthorityState]):
    """One authority server, across all its restarts.

    While the server is the leader, ``term`` holds the keys and revocations.
    """

    def __init__(
        self,
        sim: Simulation,
        kuafu: Kuafu,
        machine: Machine,
        election: LeaderElection,
        issuing: CredentialIssuer,
        config: ZhongkuiConfig,
        everybody: Sequence[Machine],
        peers: Sequence[Machine],
        authorizer: Authorizer,
    ) -> None:
        process = ServerProcess(kuafu, issuing, machine, AUTHORITY_ROLE, AUTHORITY_PORT, name=AUTHORITY_ROLE)
        super().__init__(process, election, NOT_SERVING)
        self._sim = sim
        self._issuing = issuing
        self._config = config
        self._everybody = everybody
        self._peers = peers
        self._authorizer = authorizer
        self._is_changing = False
        process.serve(Renew, self._request_renewal, NEEDS[Renew])
        process.serve(GetKeyUpdates, self._request_updates, NEEDS[GetKeyUpdates])
        self.serve(Rotate, self._rotate, NEEDS[Rotate], once=True)
        self.serve(Revoke, self._revoke, NEEDS[Revoke], once=True)

    def on_elected(self) -> None:
        """Load the state from Nuwa after winning the election, then start serving."""
        self._is_changing = False
        self._file = VersionedFile(self.client, STATE_PATH, version=0)
        if self._sim.now:
            self._file.read(self._read)
        else:
            # The file is unchanged since before time 0.
            self.term = AuthorityState(self._issuing.keyring, self._issuing.revocations)

    def _read(self, answer: Answer) -> None:
        if not answer.ok or not self.is_elected:
            return
        self.term = from_bytes(answer.value)
        self.announce()
        if self.term.version:
            # The previous leader may have died before it had notified every machine.
            self._publish(self.term)

    # Requests

    def _request_renewal(self, call: IncomingCall) -> None:
        """Renew as the leader or, while Nuwa is out of reach, renew an expired capability that an election needs.

        Only the leader knows who is barred. Any other server therefore signs under epoch 0 alone, which every revocation
        of the subject voids, including one that this machine has missed.
        """
        if self.term is not None:
            self._renew(self.term, call)
            return
        trust = self._authorizer.get_trust(self.machine.name)
        blocks_election = call.message.has_expired and call.subject.startswith(_ELECTORS)
        if blocks_election and not self.client.is_connected and not trust.revocations.get_min_epoch(call.subject):
            self._renew(AuthorityState(trust.keyring, trust.revocations), call)
        else:
            call.fail(NOT_SERVING)

    def _renew(self, state: AuthorityState, call: IncomingCall) -> None:
        subject = call.subject
        if subject in state.barred:
            call.fail(f"{subject} is barred")
            return
        epoch = state.revocations.get_min_epoch(subject)
        key = self._issuing.get_signing_key(len(state.keyring.keys) - 1)
        capability = self._issuing.renew(subject, key, epoch, self._sim.now)
        self._sim.emit(Issued(subject, capability.serial, key.key_id))
        # A standby gets a new key no later than a capability signed with it. If this server died before its push arrived,
        # Nuwa would otherwise reject every standby, and the key could be read only from Nuwa.
        is_standby = call.machine is not self.machine and call.machine in self._peers
        reply = Renewed((capability,), _build_updates(state) if is_standby and state.keyring.version else None)
        self.machine.cpu.submit(self._config.sign_cpu, self.process.owner, call.reply, reply)

    def _request_updates(self, call: IncomingCall) -> None:
        """Reply with the keys and revocations. A server that does not lead reads them from Nuwa.

        The next candidate may be the one that asks: without the newest key it rejects Nuwa's notice that its turn has
        come, and no authority would be elected until its session expires. A machine of Nuwa may be the one that asks: it
        rejects this server's read if it lacks the key of its capability, so what this machine knows is tried first.
        """
        if self.term is not None:
            call.reply(_build_updates(self.term))
            return
        trust = self._authorizer.get_trust(self.machine.name)
        local = AuthorityState(trust.keyring, trust.revocations)
        if call.message.newer_than is not None and local.version > call.message.newer_than:
            call.reply(_build_updates(local))
            return

        def read(answer: Answer) -> None:
            if answer.ok:
                call.reply(_build_updates(from_bytes(answer.value)))
            else:
                call.fail(NOT_SERVING)

        self.client.read("get", STATE_PATH, read, fresh=True)

    def _rotate(self, state: AuthorityState, call: IncomingCall) -> None:
        key = self._issuing.get_signing_key(len(state.keyring.keys))
        after = state.with_new_key(key.key_id, key.public, self._sim.now, self._config.overlap)
        if self._sim.facts.wants(KeyProposed):
            before = state.keyring.present.key_id
            self._sim.emit(KeyProposed(key.key_id, before, after.version, self._config.overlap))
        self._change(call, after, KeyRotated(key.key_id))

    def _revoke(self, state: AuthorityState, call: IncomingCall) -> None:
        requested: Revoke = call.message
        if bool(requested.subject) is bool(requested.serial) or (requested.bar and not requested.subject):
            call.fail("revoke names either a subject or a serial, and only a subject can be barred")
            return
        after = state.with_revocation(requested.subject, requested.serial, requested.bar)
        self._change(call, after, Revoked(requested.subject, requested.serial))

    def _change(self, call: IncomingCall, after: AuthorityState, fact: KeyRotated | Revoked) -> None:
        if self._is_changing:
            call.fail("another change is in flight, try again")
            return
        self._is_changing = True
        before, requested_ns = self.term, self._sim.now
        what = (fact.subject, fact.serial, "") if isinstance(fact, Revoked) else ("", "", after.keyring.keys[-2].key_id)

        def notify(is_kept: bool) -> None:
            if self._sim.facts.wants(ChangeProposed):
                self._sim.emit(ChangeProposed(after.version, requested_ns, is_kept, *what))

        def on_written(answer: Answer) -> None:
            # If it was deposed meanwhile, the next authority reads the change and publishes it.
            serves = self.term is before
            if serves:
                self._is_changing = False
            if not answer.ok:
                if serves:
                    # Another server has changed the file, or the session may be over.
                    self.step_down()
                call.fail_uncertain(f"Nuwa has not confirmed the change: {answer.error}")
                return
            self._sim.emit(fact)
            notify(is_kept=True)
            if serves:
                self.term = after
                self._publish(after)
            call.reply(Done(after.version))

        notify(is_kept=False)
        self._file.write(to_bytes(after), on_written)

    # Key and revocation updates

    def _publish(self, state: AuthorityState) -> None:
        """Push the state to every machine until it replies or a newer version supersedes it."""
        # The servers on its own machine learn a new key at once; otherwise they could not verify what it has just signed.
        self._authorizer.learn(self.machine.name, state.keyring, state.revocations)
        for machine in self._everybody:
            send_until_answered(
                self.process.owner,
                partial(
                    self.process.endpoint.call,
                    f"tcp://{machine.name}:{UPDATES_PORT}",
                    _build_updates(state),
                    _PUSH_DEADLINE_NS,
                ),
                SECOND,
                is_needed=lambda: self.term is state,
                longest_pause_ns=_LONGEST_PAUSE_NS,
            )


def _build_updates(state: AuthorityState) -> KeyUpdates:
    return KeyUpdates(state.version, state.keyring, state.revocations)
