"""The probabilities with which a design loses data: in a year of recurring faults, and in a power outage."""
