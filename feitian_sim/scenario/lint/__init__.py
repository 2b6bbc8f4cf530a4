"""Rules of `feitian lint` that check faults or span several subsystems."""
