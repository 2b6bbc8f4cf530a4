"""OTS loads: YCSB, and a load that records row operations for the history checker."""
