"""A fuzzer of scenarios: any scenario must run correctly or be rejected clearly. See ``make fuzz``.

``values`` draws legal values from the JSON Schema, ``cases`` assembles scenarios and commands from them, ``oracles``
runs a case and evaluates it, ``shrinking`` reduces a finding, and ``campaign`` runs many cases and stores the findings.

New keys, policies, faults and loads are fuzzed without a change to the fuzzer. If the report says that a kind never
ran, that kind needs a name or a file that the schema cannot express: add it to ``cases``. A run that still advances at
its cap on events is ended there, and is evaluated up to that point.
"""
