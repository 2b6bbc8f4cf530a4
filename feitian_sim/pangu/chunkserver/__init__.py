"""The chunk server: stores replicas on one machine's disks, and writes, reads, scrubs and copies them."""
