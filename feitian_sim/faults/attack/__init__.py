"""A load that simulates an attack from a compromised machine."""
