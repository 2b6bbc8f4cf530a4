"""Planning: what storage designs survive, hold and cost, how they repair, what they risk, and what must be bought.

Data flows one way through the subpackages. Each imports only those before it, and the plain data of :mod:`.model`.

1. :mod:`.design` loads the variants of a scenario, places the data of each once, and simulates the loss of single units.
2. :mod:`.capacity` finds the failures that a design survives, and the data that it holds with room to rebuild.
3. :mod:`.repairs` measures the times of repairs, what clients see, and the data that a change of the cluster moves.
4. :mod:`.risk` estimates the probabilities of data loss, with the engine :mod:`feitian_sim.pangu.risk`.
5. :mod:`.table` puts the designs side by side, and chooses among them.
6. :mod:`.purchase` searches the smallest purchase of each design.

:mod:`.commands` executes all this as the tasks of ``feitian assess`` and ``feitian durability``.
"""
