"""``feitian doctor --compile``: fills the cache of compiled loops before a large run needs it."""
