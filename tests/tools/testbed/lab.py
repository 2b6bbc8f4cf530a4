"""Hosts in network namespaces, joined by a bridge over shaped links. No namespace has a route to the outside.

Ceph's monitor, the NameNode and the clients have no limit on their links. The other links have an MTU of 9,000, a queue
of 256 KiB, priority for bare ACKs, and CUBIC.
"""

import contextlib
import ctypes
import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

#: The address of the hub, which has the bridge, the masters and the clients. Its link is not shaped.
HUB = "10.77.0.1"
_COMMAND_TIMEOUT_S = 120
_LOG_TAIL_CHARACTERS = 800


class LabError(Exception):
    """An experiment cannot continue."""


def run(*command: str, script: str | None = None) -> str:
    """Run a command, with ``script`` as its input, and return its output. Raises LabError."""
    done = subprocess.run(command, input=script, text=True, capture_output=True, timeout=_COMMAND_TIMEOUT_S, check=False)
    if done.returncode:
        raise LabError(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout


def address_of(host: int) -> str:
    return f"10.77.0.{10 + host}"


class Lab:
    """The namespaces, processes and files of one experiment. Use :func:`open_lab`."""

    def __init__(self) -> None:
        self._hub = f"feitian{os.getpid()}"
        self._namespaces: list[str] = []
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        self._killed: set[str] = set()
        #: The data of all servers, in memory.
        self.folder = Path(tempfile.mkdtemp(prefix=self._hub, dir="/dev/shm"))
        #: The paths in ``folder`` on which servers mount a file system.
        self.mounts: list[Path] = []

    def connect(self, hosts: int) -> None:
        """Move this process into the hub's namespace, and attach the hosts."""
        self._add_namespace(self._hub)
        with Path("/run/netns", self._hub).open() as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0):
                raise LabError(f"cannot enter a network namespace: {os.strerror(ctypes.get_errno())}")
        self._ip(self._hub, "link add name br0 address 02:00:00:00:00:01 mtu 9000 gso_max_segs 1 type bridge")
        self._assign(self._hub, "br0", HUB)
        # Otherwise the bridge of a rack would also answer for the hub's address, and traffic would bypass its uplink.
        Path("/proc/sys/net/ipv4/conf/all/arp_ignore").write_text("1")
        for host in range(hosts):
            name = self._namespace_of(host)
            self._add_namespace(name)
            self._ip(
                self._hub,
                f"link add name v{host} mtu 9000 type veth peer name eth0 mtu 9000 gso_max_segs 1 netns {name}",
                f"link set dev v{host} master br0 up",
            )
            self._assign(name, "eth0", address_of(host))

    def _namespace_of(self, host: int) -> str:
        return f"{self._hub}-{host}"

    def _add_namespace(self, name: str) -> None:
        run("ip", "netns", "add", name)
        self._namespaces.append(name)
        self._ip(name, "link set dev lo up")

    @staticmethod
    def _ip(namespace: str, *lines: str) -> None:
        run("ip", "-n", namespace, "-batch", "-", script="\n".join(lines) + "\n")

    def _assign(self, namespace: str, device: str, address: str) -> None:
        # The default of some kernels is BBR, which shares a link differently.
        route = f"route replace 10.77.0.0/24 dev {device} congctl cubic"
        self._ip(namespace, f"addr add {address}/24 dev {device}", f"link set dev {device} up", route)

    def shape(self, host: int, mbit: int) -> None:
        """Limit both directions of a host's link."""
        self._shape_link([(self._hub, f"v{host}"), (self._namespace_of(host), "eth0")], mbit)

    def add_rack(self, rack: int, hosts: Sequence[int], uplink_mbit: int) -> None:
        """Move hosts to a bridge of their own, which has a shaped link to the hub's."""
        self._ip(
            self._hub,
            f"link add name rack{rack} up mtu 9000 type bridge",
            f"link add name uplink{rack} mtu 9000 type veth peer name downlink{rack} mtu 9000",
            f"link set dev uplink{rack} master rack{rack} up",
            f"link set dev downlink{rack} master br0 up",
            *(f"link set dev v{host} master rack{rack}" for host in hosts),
        )
        self._shape_link([(self._hub, f"uplink{rack}"), (self._hub, f"downlink{rack}")], uplink_mbit)

    @staticmethod
    def _shape_link(ends: Sequence[tuple[str, str]], mbit: int) -> None:
        """Limit the devices, given with their namespaces. Bare ACKs go first, or traffic one way would slow the other."""
        ceiling = f"ceil {mbit}mbit burst 20k cburst 20k quantum 9100"
        for namespace, device in ends:
            lines = (
                f"qdisc add dev {device} root handle 1: htb default 20",
                f"class add dev {device} parent 1: classid 1:1 htb rate {mbit}mbit {ceiling}",
                f"class add dev {device} parent 1:1 classid 1:10 htb rate 1mbit prio 0 {ceiling}",
                f"class add dev {device} parent 1:1 classid 1:20 htb rate 1mbit prio 1 {ceiling}",
                f"qdisc add dev {device} parent 1:20 bfifo limit 256k",
                f"filter add dev {device} parent 1: protocol ip u32 match u16 0 0xff80 at 2 flowid 1:10",
            )
            run("tc", "-n", namespace, "-batch", "-", script="\n".join(lines) + "\n")

    def unplug(self, host: int, *, has_peers: bool = True) -> None:
        """Drop all packets of a host. As behind a router, the others do not learn from ARP that it is gone.

        ``has_peers``: whether other hosts call it, not only the hub. Each of them takes a command.
        """
        mac = run("ip", "-n", self._namespace_of(host), "-br", "link", "show", "dev", "eth0").split()[2]
        for namespace in self._namespaces if has_peers else [self._hub]:
            device = "br0" if namespace == self._hub else "eth0"
            self._ip(namespace, f"neigh replace {address_of(host)} lladdr {mac} nud permanent dev {device}")
        self._ip(self._hub, f"link set dev v{host} nomaster")

    def start(self, name: str, command: Sequence[str], host: int | None = None) -> None:
        """Start a server on a host, or on the hub. It inherits no setting of this machine, such as a proxy."""
        enter = [] if host is None else ["nsenter", f"--net=/run/netns/{self._namespace_of(host)}"]
        with (self.folder / f"{name}.out").open("a") as log:
            self._processes[name] = subprocess.Popen(
                [*enter, *command],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env={"PATH": os.environ["PATH"]},
                cwd=self.folder,
                start_new_session=True,
            )

    def wait_for_exit(self, name: str) -> None:
        if self._processes[name].wait():
            raise LabError(f"{name} has failed")

    def kill(self, name: str) -> None:
        self._killed.add(name)
        self._processes[name].kill()

    def send_signal(self, name: str, number: signal.Signals) -> None:
        """Send a signal to the first process of a server."""
        self._processes[name].send_signal(number)

    def read_log(self, name: str) -> str:
        return (self.folder / f"{name}.out").read_text(errors="replace")

    def check_servers(self) -> None:
        """Raise LabError if a server has failed by itself."""
        for name, process in self._processes.items():
            if name not in self._killed and process.poll():
                raise LabError(f"{name} has ended: {self.read_log(name)[-_LOG_TAIL_CHARACTERS:]}")

    def wait_until(self, condition: Callable[[], object]) -> None:
        """Poll a condition. The time limit of the lab bounds the wait."""
        while not condition():
            self.check_servers()
            time.sleep(0.25)

    def close(self) -> None:
        """Stop all servers by their process ids, and remove the mounts, the namespaces and the files."""
        for process in self._processes.values():
            # Without a wait so far, the id cannot belong to another process.
            if process.returncode is None:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        for mount in self.mounts:
            # Its server may have failed before it mounted anything.
            with contextlib.suppress(LabError):
                run("umount", "--lazy", "--no-canonicalize", str(mount))
        for namespace in self._namespaces:
            run("ip", "netns", "del", namespace)
        shutil.rmtree(self.folder)


@contextlib.contextmanager
def open_lab(hosts: int, limit_s: int) -> Iterator[Lab]:
    """Yield a lab, and clean up in any case. Raises LabError after ``limit_s``, and on SIGTERM."""

    def stop(number: int, _: object) -> None:
        raise LabError(f"the time limit of {limit_s} s is over" if number == signal.SIGALRM else "stopped")

    signals = (signal.SIGALRM, signal.SIGTERM, signal.SIGINT, signal.SIGHUP)
    for number in signals:
        signal.signal(number, stop)
    signal.alarm(limit_s)
    lab = Lab()
    try:
        lab.connect(hosts)
        yield lab
    finally:
        for number in signals:
            signal.signal(number, signal.SIG_IGN)
        lab.close()
