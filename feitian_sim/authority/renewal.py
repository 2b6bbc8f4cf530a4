"""Capability renewal: every process renews its capabilities before they expire, and retries until it succeeds.

Renewal requires only proof of key ownership, so a process recovers unaided even if its capabilities expired while it was
down. Resolving the authority's name needs a valid capability at Nuwa, so a process whose capabilities have expired also
asks each authority server by its address. The renewal time is jittered per subject, so that capabilities issued together
are not renewed together.
"""

from collections.abc import Callable, Sequence

from feitian_sim.authority.authorizer import Authorizer
from feitian_sim.authority.config import ZhongkuiConfig
from feitian_sim.authority.credentials import Credential
from feitian_sim.authority.facts import RenewalDue
from feitian_sim.authority.messages import Renew, Renewed
from feitian_sim.authority.trust_agent import AUTHORITY
from feitian_sim.hardware import Machine
from feitian_sim.kernel import MINUTE, SECOND, Simulation, noop
from feitian_sim.kuafu import CallError, Endpoint, Holder, NameResolver, ServiceCaller

_DEADLINE_NS = 5 * SECOND


class Renewals:
    """Schedules the capability renewals of all processes, up to the end of the run at ``until_ns``."""

    def __init__(
        self,
        sim: Simulation,
        config: ZhongkuiConfig,
        resolver: Callable[[Machine], NameResolver | None],
        authorities: Callable[[], Sequence[str]],
        authorizer: Authorizer,
        until_ns: int,
    ) -> None:
        self.sim = sim
        self.config = config
        self.resolver = resolver
        #: Returns the addresses of the authority's servers.
        self.authorities = authorities
        self.authorizer = authorizer
        self.until_ns = until_ns
        #: The deadline of a request, and the pause after one that failed. Several fit before the capabilities expire.
        self.deadline_ns = min(_DEADLINE_NS, config.renew_before // 16)
        self.pause_ns = min(MINUTE, config.renew_before // 16)
        # For inspections: the processes whose capabilities are due within the run.
        self._holders: list[tuple[Endpoint, Credential]] = []

    def hold(self, holder: Holder) -> None:
        """Register a process that starts to use a credential."""
        assert isinstance(holder, Endpoint), "only endpoints speak"
        if isinstance(holder.credential, Credential):
            Renewal(self, holder, holder.credential).arm()
            if self.config.lifetime - self.config.renew_before < self.until_ns and self.sim.facts.wants(RenewalDue):
                self._holders.append((holder, holder.credential))

    def emit_due(self) -> None:
        """Emit a ``RenewalDue`` fact, for invariants, for each live process whose capability renewal is overdue."""
        self._holders = [entry for entry in self._holders if entry[0].alive and not entry[0].is_retired]
        retry_ns = self.deadline_ns + self.pause_ns
        for endpoint, credential in self._holders:
            if credential.expires_ns - self.config.renew_before < self.sim.now:
                self.sim.emit(RenewalDue(endpoint.machine.name, credential.subject, credential.expires_ns, retry_ns))


class Renewal:
    """Renews the capabilities of one process."""

    __slots__ = ("_all", "_caller", "_credential", "_endpoint", "_seen")

    def __init__(self, renewals: Renewals, endpoint: Endpoint, credential: Credential) -> None:
        self._all = renewals
        self._endpoint = endpoint
        self._credential = credential
        # The credential's renewal count when this process last took its capabilities.
        self._seen = credential.renewals
        self._caller: ServiceCaller | None = None

    def arm(self) -> None:
        """Schedule the next renewal."""
        config, sim = self._all.config, self._all.sim
        # Jitter: up to ``renew_before`` ahead of the renewal deadline, but at most half of the time until that deadline.
        early_ns = min(config.renew_before, (config.lifetime - config.renew_before) // 2)
        latest_ns = self._credential.expires_ns - config.renew_before
        if latest_ns - early_ns > self._all.until_ns:
            return
        share = sim.stream("zhongkui.renewal", self._credential.subject).at(0)
        due_ns = latest_ns - int(early_ns * share)
        self._endpoint.owner.start_timer(max(0, due_ns - sim.now), self._on_due)

    def _on_due(self) -> None:
        if self._endpoint.is_retired:
            return
        if self._credential.renewals != self._seen:
            # Another process of the same subject, or a request by address, has renewed them.
            self._take()
            return
        if self._caller is None:
            stream = self._all.sim.stream("zhongkui.renewal", self._endpoint.identity, "retry")
            self._caller = ServiceCaller(self._endpoint, self._all.resolver(self._endpoint.machine), stream)
        self._caller.call(
            AUTHORITY, Renew(), self._all.deadline_ns, self._on_renewed, self._on_renewal_failed, repeatable=True
        )

    def _on_renewed(self, reply: Renewed) -> None:
        self._store(reply)
        self._take()

    def _store(self, reply: Renewed) -> None:
        if reply.updates is not None:
            self._all.authorizer.learn(self._endpoint.machine.name, reply.updates.keyring, reply.updates.revocations)
        self._credential.renew(reply.capabilities)

    def _take(self) -> None:
        """Use the new capabilities from now on."""
        self._seen = self._credential.renewals
        self._endpoint.renew(self._credential)
        self.arm()

    def _on_renewal_failed(self, _: CallError) -> None:
        if self._all.sim.now > self._credential.expires_ns:
            # These calls end within the pause, after which ``_on_due`` takes what they have stored.
            for address in self._all.authorities():
                self._endpoint.call(address, Renew(has_expired=True), self._all.deadline_ns, self._store, noop)
        self._endpoint.owner.call_later(self._all.pause_ns, self._on_due)
