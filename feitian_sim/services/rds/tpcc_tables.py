"""Tables of TPC-C, with their initial rows.

Source: TPC Benchmark C, revision 5.11: sizes of rows in clause 1.2.1, numbers of rows in clause 4.3.3.1. Columns that no
transaction reads are left out; their bytes count in the size of a row. Each order has 10 lines, the mean of the standard.
"""

from collections.abc import Callable
from dataclasses import dataclass

from feitian_sim.services.rds.engine.pages import Key, Row
from feitian_sim.services.rds.engine.tables import Table

DISTRICTS = 10
CUSTOMERS = 3000
ITEMS = 100_000
#: Initial orders of a district, and the first of them that is not delivered.
ORDERS = 3000
FIRST_NEW = 2101
_LINES = 10
#: Spreads the orders over the customers: each has one.
_STRIDE = 7919
_STRIDE_BACK = pow(_STRIDE, -1, CUSTOMERS)
#: Spreads the order lines of all districts over the items, which the standard draws at random: ITEMS / golden ratio.
_ITEM_STRIDE = 61_803


@dataclass(frozen=True, slots=True)
class _Rows:
    """Generated table rows whose keys enumerate every combination of the key column values.

    Column ``i`` takes ``sizes[i]`` consecutive values, starting at ``firsts[i]`` (default 1).
    """

    sizes: tuple[int, ...]
    make: Callable[[Key], Row]
    firsts: tuple[int, ...] = ()

    @property
    def count(self) -> int:
        """See :class:`FirstRows`."""
        count = 1
        for size in self.sizes:
            count *= size
        return count

    def key(self, number: int) -> Key:
        """See :class:`FirstRows`."""
        parts: list[int] = []
        for size, first in zip(reversed(self.sizes), reversed(self.firsts or (1,) * len(self.sizes)), strict=True):
            number, part = divmod(number, size)
            parts.append(part + first)
        return tuple(reversed(parts))

    def build_row(self, key: Key) -> Row:
        """See :class:`FirstRows`."""
        return self.make(key)


def compute_order_customer(order: int) -> int:
    """The customer of an initial order."""
    return order * _STRIDE % CUSTOMERS + 1


def _order_of(customer: int) -> int:
    return (customer - 1) * _STRIDE_BACK % CUSTOMERS or ORDERS


def _compute_item_price(item: int) -> int:
    """Return an item's price in cents, between 1 and 100 dollars."""
    return 100 + item * 7907 % 9901


def _order(key: Key) -> Row:
    order = int(key[2])
    return {
        "customer": compute_order_customer(order),
        "carrier": 0 if order >= FIRST_NEW else order % 10 + 1,
        "lines": _LINES,
    }


def _build_order_line(key: Key) -> Row:
    warehouse, district, order, line = map(int, key)
    number = ((warehouse * DISTRICTS + district) * ORDERS + order) * _LINES + line
    item = number * _ITEM_STRIDE % ITEMS + 1
    is_delivered = order < FIRST_NEW
    return {"item": item, "amount": 0 if is_delivered else 5 * _compute_item_price(item), "delivered": is_delivered}


def build_tpcc_tables(warehouses: int) -> tuple[Table, ...]:
    """Return the nine TPC-C tables with their initial rows. Monetary values are in cents."""
    districts = (warehouses, DISTRICTS)
    return (
        Table("warehouse", 89, _Rows((warehouses,), lambda _: {"ytd": 30_000_000, "tax": 1000})),
        Table(
            "district",
            95,
            _Rows(districts, lambda _: {"ytd": 3_000_000, "tax": 1000, "next_order": ORDERS + 1}),
        ),
        Table(
            "customer",
            655,
            _Rows(
                (*districts, CUSTOMERS),
                lambda key: {"balance": -1000, "payments": 1, "deliveries": 0, "last_order": _order_of(int(key[2]))},
            ),
        ),
        Table("history", 46),
        Table("new_order", 8, _Rows((*districts, ORDERS - FIRST_NEW + 1), lambda _: {}, (1, 1, FIRST_NEW))),
        Table("orders", 24, _Rows((*districts, ORDERS), _order)),
        Table("order_line", 54, _Rows((*districts, ORDERS, _LINES), _build_order_line)),
        Table("item", 82, _Rows((ITEMS,), lambda key: {"price": _compute_item_price(int(key[0]))})),
        Table("stock", 306, _Rows((warehouses, ITEMS), lambda key: {"quantity": 10 + int(key[1]) % 91, "orders": 0})),
    )
