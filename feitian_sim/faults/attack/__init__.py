"""An attack from a compromised machine, as a load."""
