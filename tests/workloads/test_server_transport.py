"""What users' servers can rely on: an ordered stream, requests that outlive their timeouts, and unreliable datagrams."""

import pytest

from tests.support.own_servers import FIRST, assert_reported, run_ring

SECOND = "target: {role: plugin.node, machine: r1/m0}"


def _list_values(notes):
    return [value for _, value in notes]


@pytest.mark.parametrize(
    "send", ["self.call(self.successor, Ping(number), '10s')", "self.notify(self.successor, Ping(number))"]
)
@pytest.mark.parametrize("unrelated", [[], ["{kind: network-duplicate, at: 4s, share: 10%, target: {machine: r2/m0}}"]])
def test_messages_keep_their_order_across_a_partition(tmp_path, send, unrelated):
    server = f"""
        def ping(self, ping):
            self.note(ping.value)

        def run(self):
            for number in range(200):
                sent = {send}
                yield self.timeout("10ms")
    """
    partition = "{kind: network-partition, at: 1s, duration: 500ms, groups: [[r1/m0]]}"
    assert _list_values(run_ring(tmp_path, server, partition, *unrelated, overrides=["duration=5s"])) == list(range(200))


#: The second server answers each call of the first, and then sends it a note and a call.
MIXED = """
    def start(self):
        super().start()
        if self.first:
            yield self.compute("{recovery}")

    def run(self):
        for number in range(10):
            self.process(self.ask(3 * number))
            yield self.timeout("10ms")

    def ask(self, number):
        call = self.call(self.successor, Ping(number))
        yield {wait}
        self.note(number)

    def await_reply(self, call):
        yield self.any_of([call, self.timeout("1s")])

    def ping(self, ping):
        if self.first:
            self.note(ping.value)
            yield self.compute("1ms")
        else:
            self.process(self.follow_up(ping.value))
            self.note(("sent", ping.value))

    def follow_up(self, number):
        self.note(("sent", number + 1))
        self.note(("sent", number + 2))
        self.notify(self.ring[0], Ping(number + 1))
        yield self.call(self.ring[0], Ping(number + 2))
"""


@pytest.mark.parametrize(
    "wait",
    ["call", "self.process(self.await_reply(call)) if number % 2 else self.gather([call])"],
    ids=["direct", "nested"],
)
@pytest.mark.parametrize("recovery", ["0s", "55ms"])
@pytest.mark.parametrize(
    "faults",
    [
        [],
        [
            f"{{kind: process-pause, at: 5ms, duration: 200ms, {SECOND}}}",
            f"{{kind: process-pause, at: 150ms, duration: 200ms, {FIRST}}}",
        ],
        ["{kind: network-loss, at: 5ms, duration: 100ms, loss: 30%, target: {machine: r1/m0}}"],
        [f"{{kind: process-pause, when: {{reply: plugin.Ping, every: 1, times: 10}}, duration: 25ms, {FIRST}}}"],
        ["{kind: random-delay, at: 0s, duration: 1s, point: reply, share: 50%, up_to: 5ms, target: {machine: r1/m0}}"],
    ],
    ids=["healthy", "pause", "loss", "pause-at-a-reply", "late-replies"],
)
def test_replies_notes_and_calls_reach_the_code_in_the_order_of_their_sending(tmp_path, wait, recovery, faults):
    server = MIXED.format(wait=wait, recovery=recovery)
    values = _list_values(run_ring(tmp_path, server, *faults, overrides=["duration=3s"]))
    received = [value for value in values if isinstance(value, int)]
    assert len(received) == 30
    assert received == [value[1] for value in values if isinstance(value, tuple)]


@pytest.mark.parametrize("timeout", ["80ms", "5s"])
@pytest.mark.parametrize("drop_expired", [False, True])
def test_a_timeout_does_not_recall_a_request(tmp_path, timeout, drop_expired):
    """The first server's write leaves at 100 ms and takes 300 ms. The client's, at 200 ms, is not delayed."""
    server = f"""
        drop_expired = {drop_expired}

        def ping(self, ping):
            self.note(ping.value)

        def run(self):
            yield self.call(self.successor, Ping("connect"))
            yield self.timeout("100ms")
            yield self.gather([self.call(self.successor, Ping("old"), timeout="{timeout}")])
    """
    delay = "{kind: network-delay, at: 50ms, delay: 300ms, target: {machine: r0/m0}}"
    client = 'yield self.sleep("200ms"); yield self._client.call(self._ring[1], Ping("new"))'
    assert run_ring(tmp_path, server, delay, client=client) == [(0, "connect"), (0.2, "new"), (0.4, "old")]


@pytest.mark.parametrize("drop_expired", [False, True])
def test_a_paused_server_reads_a_request_with_its_whole_timeout(tmp_path, drop_expired):
    server = f"drop_expired = {drop_expired}\ndef ping(self, ping):\n    self.note('served')"
    client = 'yield self.sleep("200ms"); yield self._client.gather([self._client.call(self._ring[0], Ping(), "50ms")])'
    pause = f"{{kind: process-pause, at: 100ms, duration: 400ms, {FIRST}}}"
    assert run_ring(tmp_path, server, pause, client=client) == [(0.5, "served")]


@pytest.mark.parametrize("wire_bytes", [100, 10_000], ids=["waits-for-start", "waits-in-the-inbox"])
@pytest.mark.parametrize(
    ("in_class", "in_start", "handled"),
    [
        ("", "", ["100ms", "200ms", "1s"]),
        ("drop_expired = True", "", ["1s"]),
        ("", "self.drop_expired = True", ["1s"]),
    ],
)
def test_only_drop_expired_drops_what_expires_in_the_server(tmp_path, wire_bytes, in_class, in_start, handled):
    server = f"""
        {in_class}

        def start(self):
            {in_start}
            yield self.compute("300ms")

        def ping(self, ping):
            self.note(ping.value)
    """
    calls = f'[self._client.call(self._ring[0], Ping(each, {wire_bytes}), each) for each in ("100ms", "200ms", "1s")]'
    notes = run_ring(tmp_path, server, client=f"yield self._client.gather({calls})", overrides=["kuafu.inbox=15kB"])
    assert _list_values(notes) == handled


def test_drop_expired_can_be_a_setting(tmp_path):
    server = "def start(self):\n    self.note(self.drop_expired)"
    setup = 'context.start_server(Node, machines[0], "plugin.other", drop_expired=True)'
    assert _list_values(run_ring(tmp_path, server, setup=setup)) == [False, False, False, True]


ONE_WAY = """
    def ping(self, ping):
        self.note(ping.value.pop())

    def run(self):
        for number in range(100):
            yield self.timeout("1ms")
            self.{send}(self.successor, Ping([number]))
"""


@pytest.mark.parametrize(
    ("fault", "is_lost", "is_duplicated", "is_reordered"),
    [
        ("network-loss, loss: 20%", True, False, False),
        ("network-duplicate, share: 20%", False, True, False),
        ("network-reorder, share: 20%", False, False, True),
    ],
)
def test_the_network_harms_datagrams_and_no_notes(tmp_path, fault, is_lost, is_duplicated, is_reordered):
    """The handler empties its message, so it would fail on a duplicate that is not a copy of its own."""

    def receive(send: str) -> list[int]:
        harm = f"{{kind: {fault}, at: 20ms, duration: 50ms, target: {{machine: r1/m0}}}}"
        return _list_values(run_ring(tmp_path, ONE_WAY.format(send=send), harm))

    assert receive("notify") == list(range(100))
    received = receive("send_datagram")
    distinct = list(dict.fromkeys(received))
    assert (len(distinct) < 100) == is_lost
    assert (distinct != received) == is_duplicated
    assert (distinct != sorted(distinct)) == is_reordered


def test_a_client_sends_a_datagram_of_the_largest_size(tmp_path):
    client = "yield self._client.send_datagram(self._ring[0], Ping(wire_bytes=65_507))"
    assert run_ring(tmp_path, "def ping(self, ping):\n    self.note(ping.wire_bytes)", client=client) == [(0, 65_507)]


@pytest.mark.parametrize(
    ("statement", "message"),
    [
        ("self.send_datagram(self.successor, Ping(wire_bytes=65_508))", "at most 65,507"),
        ("self.send_datagram(self.successor, Other())", "Node does not serve Other"),
        ("self.drop_expired = 'no'", "drop_expired must be True or False"),
    ],
)
def test_a_mistake_is_reported_with_its_line(tmp_path, statement, message):
    assert_reported(tmp_path, f"def ping(self, ping):\n    {statement}  # here", message)
