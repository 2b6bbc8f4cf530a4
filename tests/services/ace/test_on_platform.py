"""Applications on the whole platform: what their pages use, upgrades of ACE itself, alarms, and the loss of a host."""

from collections import Counter

import numpy as np
import pytest

from feitian_sim.dayu.facts import Installed
from feitian_sim.kernel import MILLISECOND
from feitian_sim.kuafu import Endpoint
from feitian_sim.scenario import build, load_text
from feitian_sim.services.ace.page_steps import PageSteps
from feitian_sim.services.ace.wiring import AceCell

pytestmark = pytest.mark.slow


TEXT = """\
name: ace-on-platform
duration: 50s
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
ace:
  applications:
    - name: shop
      pages:
        home: {steps: [{kind: compute, time: 20ms}]}
        buy: {steps: [{kind: compute, time: 20ms}], side_effects: true}
      instances: 3
      versions: [{version: '1.0', start: 1s}]
load:
  - {kind: web, application: shop, arrival: {kind: poisson, rate: 50/s}, visit: 1, stop: 48s}
"""
UPGRADE = """\
dayu:
  releases: [{module: ace, version: '1.1', size: 1MiB}]
  strategy: {canary: 1, canary_duration: 1s, soak: 1s}
  commands: [{kind: upgrade, at: 15s, versions: {ace: '1.1'}}]
"""
ALARM = """\
shennong:
  inspect: 5s
  period: 5s
  rules: [{name: pages-fail, kind: threshold, metric: ace.errors_ratio, above: 10%, for: 10s}]
"""


def test_no_request_is_lost_while_routers_and_control_servers_get_another_version():
    platform = build(load_text(TEXT + UPGRADE))
    installed: Counter[str] = Counter()
    platform.sim.facts.subscribe(Installed, lambda now_ns, fact: installed.update([fact.role]))
    ran = platform.run()
    assert (installed["ace.router"], installed["ace.control"]) == (3, 3)
    assert ran.metrics["ace.requests_failed_count"] == 0
    assert ran.metrics["ace.pages_per_s"] > 30


def test_users_get_their_pages_while_instances_of_a_dead_host_start_elsewhere():
    text = TEXT.replace("applications:", "routers: 1\n  applications:")
    before = build(load_text(text.replace("50s", "15s").replace("48s", "14s")))
    before.run()
    assert before.facts is not None
    (router,) = before.cell(AceCell).routers
    hosts = before.facts.view_columns("ecs.instance_running")["host"].tolist()
    host = next(host for host in hosts if host != router.process.machine.name)
    platform = build(load_text(text + f"faults: [{{kind: machine-crash, at: 20s, target: {{machine: {host}}}}}]\n"))
    platform.run()
    assert platform.facts is not None
    pages = platform.facts.view_columns("ace.page")
    errors = Counter(pages["op"][pages["error"] != ""].tolist())
    assert errors["home"] == 0, "they are sent to another instance"
    assert errors["buy"] < 20, "only those are lost that were sent before the router had noticed"
    (serving,) = [control.term for control in platform.cell(AceCell).controls if control.term is not None]
    addresses = [instance.address for instance in serving.reconcilers["shop"].record.staying]
    assert len(addresses) == 3
    assert not [address for address in addresses if host in address]


SHOP = """\
name: shop
duration: 70s
cluster: {racks: 3, machines_per_rack: 3, machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb}}
pangu: {dataset: {bytes: 1GB, file_size: 64MiB}}
fuxi: {}
ecs: {}
ots: {workers: 2, tables: [{name: products, records: 100}, {name: carts, records: 100}]}
oss: {}
rds: {databases: [{name: orders, cores: 1, memory: 2GiB, dataset: {kind: records}}]}
ace:
  applications:
    - name: shop
      pages:
        look: {steps: [{kind: read-row, table: products}, {kind: get-object, bucket: pictures, objects: 10}]}
        again: {steps: [{kind: read-row, table: products, keep: true}]}
        buy:
          steps: [{kind: write-row, table: carts}, {kind: transaction, database: orders, statements: [select, update]}]
      instances: 2
load:
  - {kind: web, application: shop, arrival: {kind: poisson, rate: 30/s}, items: 10, start: 40s, stop: 65s}
"""


def test_pages_use_tables_objects_and_databases_as_their_steps_say():
    platform = build(load_text(SHOP))
    platform.run()
    assert platform.facts is not None
    pages = platform.facts.view_columns("ace.page")
    assert set(pages["error"].tolist()) == {""}
    requested = Counter(pages["op"].tolist())
    assert min(requested.values()) > 50
    assert platform.facts.view_columns("oss.operation")["op"].tolist().count("get") == requested["look"]
    transactions = platform.facts.view_columns("rds.transaction")
    assert Counter(transactions["op"].tolist()) == {"buy": requested["buy"]}
    # Two instances keep ten rows: 20 pages wait for the table, which about doubles their time.
    took_s = (pages["time_s"] - pages["start_s"])[pages["op"] == "again"]
    assert np.count_nonzero(took_s > 1.3 * np.median(took_s)) == pytest.approx(20, abs=1)


def test_the_deadline_of_a_page_reaches_its_tables_objects_and_databases(monkeypatch: pytest.MonkeyPatch):
    """The clients of all three would wait for seconds by themselves. The shared lookup of a schema is exempt."""
    longest_ns: Counter[str] = Counter()
    call, made, instances = Endpoint.call, PageSteps.__init__, []

    def note(self, instance, endpoint, *args):
        instances.append(endpoint)
        made(self, instance, endpoint, *args)

    def spy(self, address, message, deadline_ns, *args, **options):
        name = type(getattr(message, "body", message)).__name__
        is_lookup = name == "ReadRows" and b"user" not in message.key
        if self in instances and not is_lookup:
            longest_ns[name] = max(longest_ns[name], deadline_ns)
        return call(self, address, message, deadline_ns, *args, **options)

    monkeypatch.setattr(Endpoint, "call", spy)
    monkeypatch.setattr(PageSteps, "__init__", note)
    text = SHOP.replace("instances: 2", "instances: 2\n      routing: {deadline: 700ms}").replace("70s", "45s")
    build(load_text(text.replace("65s", "44s"))).run()
    for name in ("ReadRows", "WriteRows", "GetObject", "Execute"):
        assert 600 * MILLISECOND < longest_ns[name] <= 700 * MILLISECOND, name


def test_an_alarm_says_that_pages_end_with_errors():
    def alarms(errors: str) -> int:
        text = TEXT.replace("start: 1s}", f"start: 1s, errors: {errors}}}") + ALARM
        return int(build(load_text(text)).run().metrics["shennong.alarms_count"] or 0)

    assert alarms("30%") == 3, "each router sees them"
    assert alarms("0%") == 0
