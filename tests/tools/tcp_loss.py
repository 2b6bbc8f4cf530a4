"""The latency of calls under packet loss: Kuafu against Linux's TCP. As root: ``python -m tests.tools.tcp_loss``.

Two private network namespaces are joined by two TUN devices and a relay, which delays each packet and loses 2 % in each
direction. A client sends requests of 256 bytes on one connection at Poisson times, and a server echoes them.
"""

import fcntl
import os
import select
import socket
import struct
import subprocess
import threading
import time
from collections import deque
from itertools import accumulate
from multiprocessing import get_context
from random import Random

import numpy as np

from feitian_sim.kernel import SECOND
from tests.support.faults.message_harness import NIC, MessageHarness

LOSS, ONE_WAY_S, SIZE_BYTES = 0.02, 0.002, 256
#: Requests per second, and the number of requests.
LOADS = ((200, 12_000), (20, 2400))
_TUNSETIFF, _IFF_TUN_NO_PI = 0x400454CA, 0x1001


def create_host(address: str) -> tuple[int, socket.socket]:
    """Enter a new network namespace, and return its TUN device and a socket in it."""
    os.unshare(os.CLONE_NEWNET)
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, _TUNSETIFF, struct.pack("16sH", b"wire", _IFF_TUN_NO_PI))
    subprocess.run(["ip", "address", "add", f"{address}/24", "dev", "wire"], check=True)
    subprocess.run(["ip", "link", "set", "wire", "up"], check=True)
    endpoint = socket.socket()
    endpoint.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    endpoint.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic")
    return device, endpoint


def relay(first: int, second: int) -> None:
    random = Random(1)
    on_wire: deque[tuple[float, int, bytes]] = deque()
    while True:
        wait_s = max(0, on_wire[0][0] - time.monotonic()) if on_wire else None
        for device in select.select([first, second], [], [], wait_s)[0]:
            packet = os.read(device, 65536)
            if random.random() >= LOSS:
                on_wire.append((time.monotonic() + ONE_WAY_S, first + second - device, packet))
        while on_wire and on_wire[0][0] <= time.monotonic():
            os.write(*on_wire.popleft()[1:])


def echo(listener: socket.socket) -> None:
    connection, _ = listener.accept()
    while request := connection.recv(SIZE_BYTES, socket.MSG_WAITALL):
        connection.sendall(request)


def measure_tcp_s(times_s: list[float]) -> list[float]:
    (first, listener), (second, client) = create_host("10.99.0.1"), create_host("10.99.0.2")
    listener.bind(("10.99.0.1", 7000))
    listener.listen()
    fork = get_context("fork")
    helpers = [fork.Process(target=relay, args=(first, second)), fork.Process(target=echo, args=(listener,))]
    sent_s, received_s = [], []

    def send() -> None:
        start_s = time.monotonic()
        for time_s in times_s:
            time.sleep(max(0, start_s + time_s - time.monotonic()))
            sent_s.append(time.monotonic())
            client.sendall(bytes(SIZE_BYTES))

    try:
        for helper in helpers:
            helper.start()
        client.settimeout(30)
        client.connect(("10.99.0.1", 7000))
        threading.Thread(target=send, daemon=True).start()
        with client.makefile("rb") as replies:
            for _ in times_s:
                replies.read(SIZE_BYTES)
                received_s.append(time.monotonic())
    finally:
        for helper in helpers:
            helper.kill()
    return list(np.subtract(received_s, sent_s))


def measure_kuafu_s(times_s: list[float]) -> list[float]:
    whole_run = {"at": "0s", "target": NIC}
    harness = MessageHarness(
        {"kind": "network-loss", "loss": LOSS, **whole_run},
        {"kind": "network-delay", "delay": f"{ONE_WAY_S}s", **whole_run},
    )
    harness.caller.preload_connection(harness.servers[0].address)
    for number, time_s in enumerate(times_s):
        harness.sim.call_at(round(time_s * SECOND), harness.call, number)
    harness.run(times_s[-1] + 30)
    return [time_ns / SECOND - times_s[number] for time_ns, number in harness.ends]


def main() -> None:
    print("requests/s  transport  mean ms  p50 ms  p99 ms")
    for rate, count in LOADS:
        random = Random(rate)
        times_s = list(accumulate(random.expovariate(rate) for _ in range(count)))
        for name, measure in ("TCP", measure_tcp_s), ("Kuafu", measure_kuafu_s):
            latencies_ms = 1000 * np.array(measure(times_s))
            p50, p99 = np.percentile(latencies_ms, [50, 99])
            print(f"{rate:10}  {name:9}  {latencies_ms.mean():7.1f}  {p50:6.1f}  {p99:6.1f}", flush=True)


if __name__ == "__main__":
    main()
