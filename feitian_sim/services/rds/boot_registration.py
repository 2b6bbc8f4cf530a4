"""A database server's entry in service discovery, which is safe while two boots of its VM run."""

from feitian_sim.kernel import noop
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.discovery import Registration, format_service_directory
from feitian_sim.nuwa.results import Answer


class BootRegistration(Registration):
    """The registration of one boot of a member, for one session.

    The entry is named for the boot, so a superseded boot neither replaces nor withdraws that of its successor. Once a
    boot has registered, it removes the entries of the member's earlier boots, also those that appear later.
    """

    def __init__(self, client: NuwaClient, service: str, member: str, boot: int, address: str) -> None:
        super().__init__(client, service, f"{member}.{boot}", address)
        self._directory = format_service_directory(service)
        self._member = member
        self._boot = boot
        self._is_watching = False

    def register(self) -> None:
        """Register this boot in place of the member's earlier ones."""
        super().register()
        if self._boot > 1 and not self._is_watching:
            self._is_watching = True
            self._watch_entries()

    def _watch_entries(self) -> None:
        if not self._client.is_over:
            self._client.read("names", self._directory, self._remove_earlier_boots, watch=lambda _: self._watch_entries())

    def _remove_earlier_boots(self, answer: Answer) -> None:
        for entry in answer.value if answer.ok else ():
            member, _, boot = entry.rpartition(".")
            if member == self._member and int(boot) < self._boot:
                self._client.delete(self._directory + entry, noop)
