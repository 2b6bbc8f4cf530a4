"""Transactions of TPC-C on the tables of :mod:`feitian_sim.services.rds.tpcc_tables`.

Source: TPC Benchmark C, revision 5.11, clause 2. Customers are chosen by number, never by name. A terminal waits a fixed
keying time before each transaction, and a think time after it (clause 5.2.5.4 and 5.2.5.7).
"""

from typing import Any, NamedTuple

from feitian_sim.kernel import SECOND, Steps, Stream, portable_math
from feitian_sim.services.rds.client import OpenTransaction
from feitian_sim.services.rds.statements import Delete, Insert, Select, SelectRange, Statement, Update
from feitian_sim.services.rds.tpcc_tables import CUSTOMERS, DISTRICTS, ITEMS

#: Constants of the distribution NURand, which a run may choose.
_C_CUSTOMER, _C_ITEM = 259, 5119


class Waits(NamedTuple):
    """TPC-C keying time and mean think time, in seconds."""

    keying_s: int
    thinking_s: int

    def think_ns(self, draws: Stream) -> int:
        """Draw an exponentially distributed think time, capped at ten times the mean."""
        return int(min(10.0, -portable_math.log(draws.uniform())) * self.thinking_s * SECOND)


WAITS = frozendict(
    {
        "new_order": Waits(18, 12),
        "payment": Waits(3, 12),
        "order_status": Waits(2, 10),
        "delivery": Waits(2, 5),
        "stock_level": Waits(2, 5),
    }
)


def _draw_nurand(draws: Stream, spread: int, constant: int, maximum: int) -> int:
    """Draw a number from 1 to ``maximum`` from TPC-C's non-uniform distribution NURand (clause 2.1.6)."""
    return ((draws.integer(spread + 1) | 1 + draws.integer(maximum)) + constant) % maximum + 1


def _draw_customer(draws: Stream) -> int:
    return _draw_nurand(draws, 1023, _C_CUSTOMER, CUSTOMERS)


def _draw_warehouse(draws: Stream, home: int, warehouses: int, share: float) -> int:
    """Return a random remote warehouse with probability ``share``, otherwise the home warehouse."""
    if warehouses == 1 or draws.uniform() >= share:
        return home
    other = 1 + draws.integer(warehouses - 1)
    return other + (other >= home)


class Terminal:
    """TPC-C terminal of one warehouse. Each method draws random inputs and returns a transaction function."""

    def __init__(self, home: int, warehouses: int, draws: Stream) -> None:
        self._home = home
        self._warehouses = warehouses
        self._draws = draws

    def start(self, op: str) -> Any:
        """Draw the inputs for a transaction of kind ``op``, and return a retryable function that executes it."""
        made = {
            "new_order": self._prepare_new_order,
            "payment": self._prepare_payment,
            "order_status": self._order_status,
            "delivery": self._prepare_delivery,
            "stock_level": self._prepare_stock_level,
        }[op]
        return made()

    def _draw_district(self) -> tuple[int, int]:
        return self._home, 1 + self._draws.integer(DISTRICTS)

    def _prepare_new_order(self) -> Any:
        draws, district = self._draws, self._draw_district()
        customer = _draw_customer(draws)
        # In the order of the stock's keys, so that two orders do not wait for each other.
        lines = sorted(
            [
                (_draw_warehouse(draws, self._home, self._warehouses, 0.01), _draw_nurand(draws, 8191, _C_ITEM, ITEMS))
                for _ in range(5 + draws.integer(11))
            ]
        )
        quantities = [1 + draws.integer(10) for _ in lines]
        is_wrong = draws.uniform() < 0.01

        def run_new_order(t: OpenTransaction) -> Steps:
            found = yield from t.do(
                Select("warehouse", district[:1]),
                Select("customer", (*district, customer)),
                Update("district", district, add={"next_order": 1}),
            )
            order = found[2]["next_order"] - 1
            prices = yield from t.do(*(Select("item", (item,)) for _, item in lines))
            if is_wrong:
                # The last item does not exist (clause 2.4.1.4).
                yield from t.roll_back()
                return
            stocks = yield from t.do(*(Select("stock", line, True) for line in lines))
            writes: list[Statement] = [
                Insert("orders", (*district, order), {"customer": customer, "carrier": 0, "lines": len(lines)}),
                Insert("new_order", (*district, order), {}),
                Update("customer", (*district, customer), {"last_order": order}),
            ]
            left = dict(zip(lines, [stock["quantity"] for stock in stocks], strict=True))
            for number, (line, quantity, price) in enumerate(zip(lines, quantities, prices, strict=True), 1):
                left[line] += -quantity if left[line] >= quantity + 10 else 91 - quantity
                row = {"item": line[1], "amount": quantity * price["price"], "delivered": False}
                writes.append(Update("stock", line, {"quantity": left[line]}, {"orders": 1}))
                writes.append(Insert("order_line", (*district, order, number), row))
            yield from t.do(*writes)

        return run_new_order

    def _prepare_payment(self) -> Any:
        draws, district = self._draws, self._draw_district()
        warehouse = _draw_warehouse(draws, self._home, self._warehouses, 0.15)
        customer = (warehouse, district[1], _draw_customer(draws))
        amount = 100 + draws.integer(499_901)

        def run_payment(t: OpenTransaction) -> Steps:
            _, _, paid = yield from t.do(
                Update("warehouse", district[:1], add={"ytd": amount}),
                Update("district", district, add={"ytd": amount}),
                Update("customer", customer, add={"balance": -amount, "payments": 1}),
            )
            yield from t.do(Insert("history", (*customer, paid["payments"]), {"amount": amount}))

        return run_payment

    def _order_status(self) -> Any:
        district = self._draw_district()
        customer = _draw_customer(self._draws)

        def run_order_status(t: OpenTransaction) -> Steps:
            row = yield from t.select("customer", (*district, customer))
            assert row is not None, "a customer is missing"
            order = (*district, row["last_order"])
            yield from t.do(Select("orders", order), SelectRange("order_line", order, (*district, order[2] + 1)))

        return run_order_status

    def _prepare_delivery(self) -> Any:
        home, carrier = self._home, 1 + self._draws.integer(10)

        def run_delivery(t: OpenTransaction) -> Steps:
            for district in range(1, DISTRICTS + 1):
                first = SelectRange("new_order", (home, district), (home, district + 1), 1, True)
                (waiting,) = yield from t.do(first)
                if not waiting:
                    continue
                order = waiting[0][0]
                _, header, lines = yield from t.do(
                    Delete("new_order", order),
                    Update("orders", order, {"carrier": carrier}),
                    SelectRange("order_line", order, (*order[:2], order[2] + 1), for_update=True),
                )
                total = sum([row["amount"] for _, row in lines])
                customer = (home, district, header["customer"])
                yield from t.do(
                    *(Update("order_line", key, {"delivered": True}) for key, _ in lines),
                    Update("customer", customer, add={"balance": total, "deliveries": 1}),
                )

        return run_delivery

    def _prepare_stock_level(self) -> Any:
        district, threshold = self._draw_district(), 10 + self._draws.integer(11)

        def run_stock_level(t: OpenTransaction) -> Steps:
            row = yield from t.select("district", district)
            assert row is not None, "a district is missing"
            last = row["next_order"]
            lines = yield from t.select_range("order_line", (*district, last - 20), (*district, last))
            items = dict.fromkeys([line["item"] for _, line in lines])
            stocks = yield from t.do(*(Select("stock", (district[0], item)) for item in items))
            return sum([1 for stock in stocks if stock["quantity"] < threshold])

        return run_stock_level
