"""``feitian sensitivity``: finds by paired reruns the settings on which an answer rests."""
