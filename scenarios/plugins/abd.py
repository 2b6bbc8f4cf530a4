"""Registers on majorities, with many writers (Attiya, Bar-Noy and Dolev, JACM 1995; Lynch and Shvartsman, FTCS 1997)."""

from dataclasses import dataclass

from feitian_sim import CustomLoad, Register, Server, handles


@dataclass
class Query:
    """Ask a replica for its entry of a key."""

    key: int


@dataclass
class Entry:
    """A value and its tag: a counter, and the number of the writing request, which breaks ties."""

    key: int
    tag: tuple = (0, 0)
    value: int | None = None


class Replica(Server):
    """Keeps the entry with the highest tag for each key."""

    def start(self):
        """Recover the entries from the log."""
        records = yield self.read_log()
        # After a kill of the process alone, the log may end with records that are only in the cache.
        yield self.sync()
        self.entries = {entry.key: entry for entry in sorted(records, key=lambda entry: entry.tag)}

    @handles(Query)
    def query(self, query):
        """Reply from memory."""
        return self.entries.get(query.key, Entry(query.key))

    @handles(Entry)
    def store(self, entry):
        """Reply once this entry or a newer one is durable."""
        if entry.tag > self.query(entry).tag:
            yield self.append(entry)
            yield self.sync()
            self.entries[entry.key] = max(entry, self.query(entry), key=lambda entry: entry.tag)


class Registers(CustomLoad):
    """Starts the replicas. Each request reads or writes a random key."""

    model = Register

    keys: int = 2
    writes_back: bool = True

    def setup(self, context):
        """Start a replica on each machine, and as many clients."""
        machines = context.datacenter.machines
        self._replicas = [context.start_server(Replica, machine, "plugin.replica") for machine in machines]
        self._clients = [context.create_client(self.name, number) for number in range(len(machines))]

    def request(self, number):
        """Find the newest entry of a majority. Then store a newer one, or for a read the same one, on a majority."""
        client = self._clients[number % len(self._clients)]
        key = client.random.integer(self.keys)
        if client.random.uniform() < 0.3:
            with self.operation(number, "write", key, number):
                newest = yield from self.find_newest(client, key)
                yield from self.ask_majority(client, Entry(key, (newest.tag[0] + 1, number), number))
        else:
            with self.operation(number, "read", key) as operation:
                newest = yield from self.find_newest(client, key)
                if self.writes_back:
                    yield from self.ask_majority(client, newest)
                operation.result = newest.value

    def find_newest(self, client, key):
        """Return the entry with the highest tag among those of a majority."""
        entries = yield from self.ask_majority(client, Query(key))
        return max(entries, key=lambda entry: entry.tag)

    def ask_majority(self, client, message):
        """Return the replies of a majority. Without one, raise the CallFailed of a call."""
        majority = len(self._replicas) // 2 + 1
        calls = [client.call(replica, message, timeout="200ms") for replica in self._replicas]
        replies = yield client.gather(calls, until=lambda replies: len(replies) >= majority)
        if len(replies) < majority:
            yield client.all_of(calls)
        return replies
