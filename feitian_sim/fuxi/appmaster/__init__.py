"""The parts of every application master, whether it runs a job or a service.

:mod:`.server` is its process, which passes events to a pure state machine and executes its :mod:`.effects`.
:mod:`.resource_client` talks to the FuxiMaster, and :mod:`.machine_calls` to Tubos and workers. :mod:`.blacklist_backoff`
decides when to try failed machines again. :mod:`.application` is the interface by which a Tubo starts a master.
"""
