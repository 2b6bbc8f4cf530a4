"""Rules of `feitian lint` that read several subsystems, or the faults."""
