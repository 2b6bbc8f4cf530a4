"""An election without Nuwa, for tests of Pangu alone: the first candidate that lives is elected, its death noticed
late."""

from collections.abc import Callable

from feitian_sim.hardware import Machine
from feitian_sim.kernel import MILLISECOND, SECOND, Owner, Simulation
from feitian_sim.kuafu import Endpoint


class FakeElection:
    """Elects, and notifies everybody a millisecond later."""

    def __init__(self, sim: Simulation, session_ns: int = 4 * SECOND) -> None:
        self.sim = sim
        self._session_ns = session_ns
        self._candidates: list[FakeCandidacy] = []
        self.holder: FakeCandidacy | None = None
        self.address = ""
        self._followers: list[Callable[[str], object]] = []

    def join_election(
        self, owner: Owner, endpoint: Endpoint, on_elected: Callable[[], object], on_deposed: Callable[[], object]
    ) -> FakeCandidacy:
        candidacy = FakeCandidacy(self, owner, endpoint, on_elected, on_deposed)
        self._candidates.append(candidacy)
        owner.on_death(lambda: self.sim.call_later(self._session_ns, self.gone, candidacy))
        # After its maker has taken it.
        self.sim.call_later(0, self.elect) if self.sim.now else self._at_once(candidacy)
        return candidacy

    def _at_once(self, candidacy: FakeCandidacy) -> None:
        if self.holder is None:
            self.holder = candidacy

    def gone(self, candidacy: FakeCandidacy) -> None:
        if candidacy in self._candidates:
            self._candidates.remove(candidacy)
        if self.holder is candidacy:
            self.holder = None
            self.publish("")
            self.elect()

    def elect(self) -> None:
        if self.holder is None and self._candidates:
            self.holder = self._candidates[0]
            self.holder.on_elected()

    def depose(self) -> None:
        """Nuwa has lost touch with the holder: it is notified, and another elected."""
        candidacy = self.holder
        assert candidacy is not None
        self.holder = None
        candidacy.on_deposed()
        self._candidates.remove(candidacy)
        self._candidates.append(candidacy)
        self.elect()

    def publish(self, address: str) -> None:
        self.address = address
        for follower in list(self._followers):
            if self.sim.now:
                self.sim.call_later(MILLISECOND, follower, address)
            else:
                follower(address)

    def create_directory(self, _: Machine) -> FakeElection:
        return self

    def follow(self, _: Endpoint, on_address: Callable[[str], object]) -> None:
        self._followers.append(on_address)
        on_address(self.address)

    def report_silent(self, address: str) -> None:
        """News comes by itself here."""


class FakeCandidacy:
    """One candidate."""

    def __init__(
        self,
        election: FakeElection,
        owner: Owner,
        endpoint: Endpoint,
        on_elected: Callable[[], object],
        on_deposed: Callable[[], object],
    ) -> None:
        self._election = election
        self.owner = owner
        self._endpoint = endpoint
        self.on_elected = on_elected
        self.on_deposed = on_deposed

    @property
    def is_leader(self) -> bool:
        """Whether it is the elected one."""
        return self._election.holder is self

    def announce(self) -> None:
        if self._election.holder is self:
            self._election.publish(self._endpoint.address)

    def step_down(self) -> None:
        if self._election.holder is self:
            self._election.depose()
