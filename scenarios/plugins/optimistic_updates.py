"""Optimistic concurrency control on one file of Nuwa (Kung and Robinson, ACM TODS 1981)."""

from pydantic import Field

from feitian_sim.kernel import Duration, Steps
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.custom import CustomLoad


class OptimisticUpdates(CustomLoad):
    """Each request reads a version, computes, and writes if the version is unchanged. Otherwise it starts again."""

    compute: Duration = Field(description="Time between the read and the write.")
    attempts: int = Field(default=100, ge=1, description="Attempts before a request fails.")

    def setup(self, context: LoadContext) -> None:
        """Create the file, and a session for each client."""
        nuwa = context.cell(NuwaCell)
        self._path = f"/{self.name}"
        nuwa.make(self._path)
        owner = context.sim.owner(f"{self.name}.clients")
        self._clients = [
            nuwa.client(owner, context.client_machine(number), f"{self.name}-{number}")
            for number in range(self.clients or 1)
        ]
        for client in self._clients:
            nuwa.preload_session(client)

    def request(self, number: int) -> Steps:
        """Update the file once. Return the error, or "" on success."""
        client = self._clients[number % len(self._clients)]
        for _ in range(self.attempts):
            read = yield client.wait(client.read, "stat", self._path, fresh=True)
            if not read.ok:
                return read.error
            yield self.sleep_ns(self.compute)
            written = yield client.wait(client.put, self._path, b"new", version=read.value.version)
            if written.error != "bad-version":
                return written.error
        return "too many conflicts"
