"""How a read finds its server.

These modules order the replicas that a client tries, remember servers that did not answer, and model locality and the
page cache of a server.
"""
