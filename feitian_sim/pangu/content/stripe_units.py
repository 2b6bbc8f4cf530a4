"""Maps the bytes of a striped file to the data pieces of its stripes (``pangu.coding.stripe_unit``), for both models.

The pieces take units of the stripe's bytes in turn; one unit of each is a *row*. They share the rest after the last full
row evenly, as in MinIO, so their lengths are those of :func:`feitian_sim.pangu.dataset.cut` whatever the unit is.
"""


def count_bytes_before(offset_bytes: int, piece: int, stripe_bytes: int, data_count: int, unit_bytes: int) -> int:
    """Return how many of the first ``offset_bytes`` of a stripe's ``stripe_bytes`` of data are in data piece ``piece``.

    So a range of the stripe is one range in each piece, between the results for its start and its end.
    """
    row_bytes = data_count * unit_bytes
    rows = offset_bytes // row_bytes
    # The data in the row of the offset.
    filled_bytes = min(row_bytes, stripe_bytes - rows * row_bytes)
    short_bytes = filled_bytes // data_count
    longer = filled_bytes % data_count
    within_bytes = offset_bytes - rows * row_bytes - piece * short_bytes - min(piece, longer)
    return rows * unit_bytes + max(0, min(within_bytes, short_bytes + int(piece < longer)))
