"""A lease without a fencing token. It would be safe if a request could not take effect after its caller's timeout."""

from contextlib import suppress
from dataclasses import dataclass

from feitian_sim import CallFailed, Server, handles
from feitian_sim.operations.controller import Controller


@dataclass
class Acquire:
    """Take the lease, or renew it."""

    holder: str


@dataclass
class Grant:
    """The lease. Its epoch grows with each change of the holder, and serves only the assertion."""

    epoch: int


@dataclass
class Write:
    """A write under a lease."""

    epoch: int
    sent_s: float


class Lock(Server):
    """Grants the lease to one holder at a time."""

    def start(self):
        """After a restart, let any earlier lease end."""
        self.holder = None
        self.free_s = self.now_s and self.now_s + self.lease_s

    @handles(Acquire)
    def acquire(self, acquire):
        """Grant the lease if it is free, or the caller has it."""
        if acquire.holder != self.holder:
            if self.now_s < self.free_s:
                return None
            self.holder = acquire.holder
            self.shared["epoch"] = self.shared.get("epoch", 0) + 1
        self.free_s = self.now_s + self.lease_s
        return Grant(self.shared["epoch"])


class Store(Server):
    """Accepts every write."""

    @handles(Write)
    def write(self, write):
        """Assert that no later holder has written yet."""
        newest = self.shared["written"] = max(write.epoch, self.shared.get("written", 0))
        assert write.epoch == newest, f"an old holder's write arrives after {self.now_s - write.sent_s:.3f} s"


class Holder(Server):
    """Competes for the lease, and writes while it has it."""

    def start(self):
        """Start without the lease."""
        self.epoch = 0
        self.ends_s = 0
        self.process(self.renew())
        self.process(self.write())

    def renew(self):
        """Ask for the lease, and count it from before the request."""
        while True:
            yield self.timeout("50ms")
            asked_s = self.now_s
            with suppress(CallFailed):
                if grant := (yield self.call(self.lock, Acquire(self.address), f"{self.timeout_s}s")):
                    self.epoch = grant.epoch
                    self.ends_s = asked_s + self.lease_s

    def write(self):
        """Write only if the lease outlasts the timeout of the write."""
        while True:
            yield self.timeout("20ms")
            if self.now_s + self.timeout_s < self.ends_s:
                with suppress(CallFailed):
                    yield self.call(self.store, Write(self.epoch, self.now_s), f"{self.timeout_s}s")


class Lease(Controller):
    """A lock, a store and two holders, each on its own machine."""

    timeout_s: float

    def setup(self, context):
        """Start the servers."""
        first, second, *others = context.datacenter.machines
        times = {"timeout_s": self.timeout_s, "lease_s": self.timeout_s + 0.2}
        lock = context.start_server(Lock, first, "plugin.lock", **times)
        store = context.start_server(Store, second, "plugin.store")
        for machine in others:
            context.start_server(Holder, machine, "plugin.holder", lock=lock, store=store, **times)

    def run(self):
        """Leave the work to the servers."""
        yield self.sleep("0s")
