"""The classes that users write and name in a scenario as ``file.py:Class``.

:mod:`.loader` imports them, and :mod:`.checks` compares them with their base classes. The other modules find these
classes in a scenario, and keep their state from leaking between runs.
"""
