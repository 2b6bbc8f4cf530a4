"""Bugs in ECS, of kinds that Nova, CloudStack, OpenNebula and QEMU have had: two boots, lost disks, forgotten places."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from feitian_sim.pangu.master.block_requests import BlockRequests
from feitian_sim.services.common.answer_log import RecordedAnswers
from feitian_sim.services.common.record_log import RecordLog
from feitian_sim.services.ecs.host.layered_disk import LayeredDisk
from feitian_sim.services.ecs.host.server import EcsHost
from feitian_sim.services.ecs.host.thin_file import ThinFile
from feitian_sim.services.ecs.master.controller import Controller
from feitian_sim.services.ecs.master.disk_requests import DiskRequests
from feitian_sim.services.ecs.master.host_registry import HostRegistry
from feitian_sim.services.ecs.master.requests import InstanceRequests
from feitian_sim.services.ecs.messages import InstanceBooted, RunsOn, SwitchHost, Wanted
from tests.tools.mutants.catalogue.pangu.blocks import any_version
from tests.tools.mutants.edits import edit, together
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_INSTANCES = "scenarios/check/instances.yaml"

_HERE = "scenarios/check/instances.yaml"
_m = Mutant


def _same_boot_again(patch: Patch, hit: Hit) -> None:
    replaced = Controller._replace

    def without(self: Controller, instance: Any, then: Any = None, **changes: Any) -> Any:
        if changes.get("host") and changes.get("boot", 1) > 1:
            hit()
            del changes["boot"]
        return replaced(self, instance, then, **changes)

    patch.setattr(Controller, "_replace", without)


def _switched_before_the_log(patch: Patch, hit: Hit) -> None:
    switch, write = Controller.switch, RecordLog.write

    def at_once(self: RecordLog, changes: Any, then: Callable[[], object] | None = None) -> None:
        write(self, changes)
        if then is not None:
            hit()
            then()

    def early(self: Controller, call: Any) -> None:
        vars(self.log)["write"] = partial(at_once, self.log)
        try:
            switch(self, call)
        finally:
            del vars(self.log)["write"]

    patch.setattr(Controller, "switch", early)


def _source_continues(patch: Patch, hit: Hit) -> None:
    request = EcsHost._query_master

    def impatient(self: EcsHost, message: Any) -> Any:
        answered = request(self, message)
        if not isinstance(message, SwitchHost):
            return answered
        either: Any = self._sim.event()

        def late() -> None:
            if not either.triggered:
                hit()
                either.succeed(RunsOn(self.machine.name))

        answered.callbacks.append(lambda event: either.triggered or either.succeed(event.value))
        self.process.call_later(20_000_000, late)
        return either

    patch.setattr(EcsHost, "_query_master", impatient)


def _written_while_it_is_copied(patch: Patch, hit: Hit) -> None:
    copy_below = LayeredDisk.copy_below

    def late(self: LayeredDisk, offset: int, length: int, values: Any) -> Any:
        hit()
        yield from self._files[-2].write(offset, length, values)

    def copied(self: LayeredDisk, layer: str) -> Any:
        if len(self._files) > 1:
            vars(self)["_write_top_file"] = partial(late, self)
        try:
            return (yield from copy_below(self, layer))
        finally:
            vars(self).pop("_write_top_file", None)

    patch.setattr(LayeredDisk, "copy_below", copied)


def _groups_do_not_count_again(patch: Patch, hit: Hit) -> None:
    place = HostRegistry.place

    def anywhere(self: HostRegistry, instance: Any, **where: Any) -> str:
        if instance.group and instance.boot:
            hit()
            instance = replace(instance, group=())
        return place(self, instance, **where)

    patch.setattr(HostRegistry, "place", anywhere)


def _place_is_kept(patch: Patch, hit: Hit) -> None:
    def stays(self: Controller, instance: Any, _: str) -> None:
        hit()
        del self._moving[instance.id]
        self._notify_watchers(instance.id)

    patch.setattr(Controller, "_cancel_move", stays)


def _free_before_it_is_given_up(patch: Patch, hit: Hit) -> None:
    request = Controller.send_to_instance_host

    def requested(self: Controller, name: str, make: Any, then: Callable[[], object]) -> None:
        if then.__name__ == "detached":
            hit()
            then()
            then = _nothing
        request(self, name, make, then)

    patch.setattr(Controller, "send_to_instance_host", requested)


def _nothing() -> None:
    """Nobody waits."""


def _arrived_and_continued(patch: Patch, hit: Hit) -> None:
    request = EcsHost._query_master

    def sure(self: EcsHost, message: Any) -> Any:
        if not isinstance(message, InstanceBooted):
            return request(self, message)
        hit()
        return self._sim.timeout(0, Wanted(True))

    patch.setattr(EcsHost, "_query_master", sure)


def _deleted_while_it_is_read(patch: Patch, hit: Hit) -> None:
    settle = DiskRequests._settle

    def deleted(self: DiskRequests, snapshot: Any, *args: Any) -> None:
        hit()
        files = self._disks[snapshot.disk].files[:-1]
        settle(self, snapshot, *args)
        self._process.owner.process(self._delete(files))

    patch.setattr(DiskRequests, "_settle", deleted)


def _dead_before_this_term(patch: Patch, hit: Hit) -> None:
    died = HostRegistry.mark_dead

    def known(self: HostRegistry, host: Any) -> bool:
        was_alive = host.is_alive
        if died(self, host) and not was_alive:
            hit()
        return was_alive  # type: ignore[no-any-return]

    patch.setattr(HostRegistry, "mark_dead", known)


def _booted_before_the_log(patch: Patch, hit: Hit) -> None:
    send_boot, write = Controller._send_boot, RecordLog.write

    def at_once(self: RecordLog, changes: Any, then: Callable[[], object] | None = None) -> None:
        write(self, changes)
        if then is not None:
            hit()
            then()

    def early(self: Controller, instance: Any) -> None:
        vars(self.log)["write"] = partial(at_once, self.log)
        try:
            send_boot(self, instance)
        finally:
            del vars(self.log)["write"]

    patch.setattr(Controller, "_send_boot", early)


def _ended_instance_stays_down(patch: Patch, hit: Hit) -> None:
    ended = Controller.on_instance_ended

    def noted(self: Controller, call: Any) -> None:
        name = call.message.instance
        with Patch.context() as meanwhile:
            meanwhile.setattr(Controller, "_reconcile", lambda *_: (hit(), self._pending.pop(name, None)))  # type: ignore[func-returns-value]
            ended(self, call)

    patch.setattr(Controller, "on_instance_ended", noted)


def _arriving_instance_is_not_counted(patch: Patch, hit: Hit) -> None:
    migrate, moved = Controller.migrate, Controller._complete_move

    def uncounted(self: Controller, instance: Any, target: str, then: Any) -> str:
        found = migrate(self, instance, target, then)
        hit()
        self.registry.free(instance.id, found)
        return found

    def counted(self: Controller, instance: Any, target: str, boot: int) -> None:
        self.registry.restore(instance, target)
        moved(self, instance, target, boot)

    patch.setattr(Controller, "migrate", uncounted)
    patch.setattr(Controller, "_complete_move", counted)


MUTANTS: tuple[Mutant, ...] = (
    _m("EC-40", "Pangu lets a superseded boot open segments", "CloudStack #2890, #2984", ("EC2", "EC4", "EC10"),
       edit(BlockRequests._check_fence, "if fence:", "if False:"), _HERE),
    _m("EC-41", "a boot uses its disk before it has taken over all segments", "CloudStack #2722", ("EC2", "EC4"),
       edit(ThinFile.take_over, "list(self._segments)", "[]"), _HERE),
    _m("EC-02", "an instance has the same boot number on its next host", "Nova, robustify-evacuate", ("EC1", "EC6", "EC7", "EC5"),
       _same_boot_again, _HERE),
    _m("EC-03", "the switch of a migration is answered before it is in the log", "OpenNebula #7662", ("EC9", "EC1"),
       _switched_before_the_log, _HERE),
    _m("EC-04", "the source of a migration goes on when the switch is not answered", "QEMU 8e84865e", ("EC1", "EC3"),
       _source_continues, _HERE),
    _m("EC-05", "a disk still writes to the file that its snapshot copies", "QEMU, Launchpad 1368815", ("EC4", "EC5"),
       _written_while_it_is_copied, _HERE),
    _m("EC-20", "a snapshot copies the blocks of the live disk, one run after the other", "generic", ("EC5",),
       edit(LayeredDisk.copy_below, "file.read(first", "(self._read if self._files else file.read)(first"), _HERE),
    _m("EC-06", "the limits of a group do not count when an instance starts again", "CloudStack #5527, #7202", ("EC3",),
       _groups_do_not_count_again, _HERE),
    _m("EC-07", "a migration that fails keeps its place on the target", "Nova, migration-allocations", ("EC8", "G5"),
       _place_is_kept, _HERE, "network"),
    _m("EC-08", "a host that has lost a disk can go on using it", "CloudStack #2722", ("EC2", "EC4", "EC5"),
       any_version, _HERE),
    _m("EC-09", "a disk is free before its host has given it up", "Nova, avoid-parallel-conflicting-api-operations",
       ("EC10", "EC4"), _free_before_it_is_given_up, _HERE),
    _m("EC-10", "an instance that arrives resumes without asking the master", "QEMU 8e84865e",
       ("EC7", "EC3", "EC10"), _arrived_and_continued, _HERE),
    _m("EC-11", "files are deleted while a disk still has them", "found here, unplanted", ("EC10",),
       _deleted_while_it_is_read, _HERE),
    _m("EC-12", "nobody misses a host that died before the master's term", "found here, unplanted", ("EC6", "EC7"),
       _dead_before_this_term, _HERE),
    _m("EC-13", "an instance boots before the number of its boot is in the log", "found here, unplanted", ("EC9",),
       _booted_before_the_log, _HERE),
    _m("EC-30", "a deleted instance still counts against the quota", "Nova, quota usage out of sync", ("EC11",),
       edit(InstanceRequests._change, "self._count(requested.user, -1, -instance.cores)", "pass"), _HERE),
    _m("EC-31", "a resize is acknowledged and not recorded", "generic", ("G6",),
       edit(InstanceRequests._resize, "write((changed,),", "write((replace(changed, flavour=instance.flavour),),"), _HERE),
    Mutant(
        "PB-22",
        "an instance that ends by itself is not started again",
        "CloudStack #12560",
        ("EC6",),
        _ended_instance_stays_down,
        _INSTANCES,
        origin="published",
        first_result=FirstResult("missed", 21, "instances"),
    ),
    Mutant(
        "PB-23",
        "an instance on its way to a host takes no room there",
        "CloudStack #3727",
        ("EC3",),
        _arriving_instance_is_not_counted,
        _INSTANCES,
        origin="published",
        first_result=FirstResult("found", 2, "instances"),
    ),
    Mutant(
        id="BL-11",
        what="a disk reads a block from the oldest layer that has it",
        provenance="after longhorn/longhorn-engine issue 108: a chain of snapshots is folded in the wrong direction",
        expected=(),
        plant=edit(LayeredDisk._read_layers, "in reversed(self._layers):", "in self._layers:"),
        scenario="scenarios/check/instances.yaml",
        origin="blind-1",
        first_result=FirstResult("found", 1, "instances", "EC4"),
    ),
    Mutant(
        id="BL-12",
        what="a new master of ECS does not resume the snapshots in progress",
        provenance="CLOUDSTACK-8827, apache/cloudstack issue 8423: snapshots are stuck after a management server restart",
        expected=(),
        plant=edit(DiskRequests.__init__, "process.owner.process(self._copy(snapshot.id))", "pass"),
        scenario="scenarios/check/instances.yaml",
        origin="blind-1",
        first_result=FirstResult("missed", 58, "instances"),
    ),
    Mutant(
        "BL-31",
        "a new master of ECS forgets the tokens of requests, so a retry creates its instance again",
        "CREB (Gao et al., FSE 2018): state that is not rebuilt in recovery; RIFL (SOSP 2015); from memory",
        (),
        together(
            edit(RecordedAnswers.read, "self._stored.items()", "()"),
            edit(InstanceRequests._run, "check_unused(existing)", "requested.name and check_unused(existing)"),
        ),
        scenario="scenarios/check/instances.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 7, "instances", "TN1"),
    ),
    Mutant(
        "BL-32",
        "a deleted disk takes along the layers that its snapshots still need",
        "qingstor-csi issue 50 (a snapshot cannot be restored once its volume is deleted); CloudStack issue 9446",
        (),
        edit(DiskRequests._delete, " or any(path in snapshot.layers for snapshot in self._snapshots.values())", ""),
        scenario="scenarios/check/instances.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 1, "instances", "EC7"),
    ),
)  # fmt: skip
