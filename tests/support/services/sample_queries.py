"""Sample tables, and queries over them."""

from random import Random

import pyarrow as pa

draw = Random(1)


def some(count: int, values: list[object]) -> list[object]:
    """Values with NULLs and many duplicates."""
    return [None if draw.random() < 0.15 else draw.choice(values) for _ in range(count)]


TABLES = {
    "t": pa.table(
        {
            "a": pa.array(some(60, [0, 1, 2, 3, 4, 5]), pa.int64()),
            "b": pa.array(some(60, [0, 1, 2, 3]), pa.int32()),
            "c": pa.array(some(60, ["x", "y", "z"]), pa.string()),
            "x": pa.array(some(60, [0.5, 1.0, 2.0, 4.0]), pa.float64()),
            "list": pa.array(some(60, [[], [1], [1, 2]]), pa.list_(pa.int64())),
        }
    ),
    "u": pa.table(
        {
            "a": pa.array(some(20, [1, 2, 3, 9]), pa.int32()),
            "e": pa.array(range(20), pa.int64()),
            "c": pa.array(some(20, ["x", "w"]), pa.string()),
        }
    ),
    "v": pa.table({"a": pa.array([1, 2, 3, None], pa.int64()), "name": ["one", "two", "three", "none"]}),
}
QUERIES = """
-- joins
select t.a, u.e from t join u on t.a = u.a
select t.a, u.e from t left join u on t.a = u.a and t.b > 1
select t.a, u.e from t right join u on t.a = u.a
select t.a, u.a ua, u.e from t full outer join u on t.a = u.a and u.e > 5
select t.a, t.b, u.e from t full join u on t.a = u.a where t.b is null or u.e > 3
select t.a, u.e from t full join u on t.a < u.a
select t.a, u.e from t left join u on t.a < u.a
select t.a, u.e from t right join u on t.a < u.a and t.b = 2
select t.a, t2.a from t join t t2 on t.a < t2.a and t.b = t2.b
select t.a, v.name from t, u, v where t.a = u.a and u.a = v.a
select t.a, v.name from t left join u on t.a = u.a left join v on u.a = v.a
select t.a, v.name from t left join u on t.a = u.a join v on u.a = v.a where t.b = 1
select count(*) from t left join u on t.a = u.a and t.b = 1 where u.a is null
select t1.a, count(*) from t t1 join t t2 on t1.a = t2.a join t t3 on t2.a = t3.a group by t1.a
select t.c, u.e from t join u on t.a = u.a and t.c = u.c where t.x > 1 or u.e < 10
select t.a, u.e from t join u on t.a <=> u.a
select t.a, count(*) from t join u on t.a = u.a and t.c = u.c group by t.a
select u.a, count(*) from t left join u on t.a = u.a group by u.a
select count(*) from t, u
select * from t join u on t.a = u.a
select t.a, name from t natural join v
select t.a, u.e from t join u using (a, c)
select x.a from (t x join u on x.a = u.a)
select t.a from t left semi join u on t.a = u.a
select t.a from t left anti join u on t.a = u.a and u.e > 3
select z.a, t.b from (select 1 a union all select 2) z join t on z.a = t.a
select k, t.b from values (1), (2) v(k) join t on t.a = k
-- grouping
select a, count(*) n, sum(b) s, avg(x) m from t group by a
select max(a), min(c), count(x) from t where a > 100
select a, count(*) from t where a > 100 group by a
select a + b k, count(*) from t group by a + b order by k
select a, count(distinct c), count(distinct b) from t group by a
select a, count(distinct c), count(distinct c) + 1 from t group by a
select count(distinct c) from t
select count(distinct c), sum(distinct b) from t
select avg(x), stddev(x), median(x), max(c), min(x) from t
select a, avg(x), var_samp(x) from t group by a having avg(x) > 1
select c from t group by c having count(*) > 5 order by count(*) desc
select c, max(a) from t group by c having max(a) > (select min(a) from u)
select a, b, count(*) n from t group by a, b with rollup
select a, b, count(*) n, grouping(a) g from t group by a, b with cube
select a, b, count(*) n from t group by a, b grouping sets ((a), (b), ())
select a, b, count(distinct c) n from t group by rollup(a, b)
select a, b, c, count(*) from t group by a, rollup(b, c)
select a, sum(n) from (select a, b, count(*) n from t group by a, b) z group by a
select a, collect_list(c), wm_concat(',', c) from t group by a
select collect_set(c) from t
select percentile(a, 0.5) from t
select a, count(*) filter (where b > 1), avg(x) filter (where b > 1) from t group by a
select 1, count(*) from t group by 1
select a, b, count(*) from t group by (a, b)
-- windows
select a, sum(b) over (partition by a) s, row_number() over (partition by c order by a, b, x) r from t
select a, rank() over (order by x) r from t
select a, sum(sum(x)) over (partition by a) s, c from t group by a, c
select a, b, sum(n) over (partition by a) from (select a, b, count(*) n from t group by a, b) z
select a, sum(b) over (partition by a order by c rows between 1 preceding and current row) r from t
select a, count(*) n, row_number() over (order by count(*)) r from t group by a
select * from (select a, b, rank() over (partition by a order by x desc) r from t) z where r <= 2
select a, b from t qualify row_number() over (partition by a order by b, c, x) = 1
select a, sum(b) over w s from t window w as (partition by a)
select sum(a) over () from t
select lag(x) over (partition by a order by b) from t
-- subqueries
select count(*) from t where a in (select a from u)
select count(*) from t where a not in (select a from u where a is not null)
select count(*) from t where a not in (select a from u)
select a, (select max(e) from u where u.a = t.a) m from t
select a, (select count(*) from u where u.a = t.a) m from t
select t.a, (select count(*) from u) n from t
select a from t where exists (select 1 from u where u.a = t.a and u.c = t.c)
select a from t where not exists (select 1 from u where u.a = t.a)
select a from t where b > (select avg(b) from t t2 where t2.a = t.a)
select b from t where exists (select 1 from u where u.a = t.a and exists (select 1 from v where v.a = u.a and v.a = t.a))
select t.a from t where exists (select 1 from u where u.a = t.a and u.e > (select avg(e) from u))
select t.a from t where b > any (select e from u where u.a = t.a)
select t.a from t where t.a = (select a from v where name = 'two')
select a, c from t where (a, c) in (select a, c from u)
select a from t where a in (select a from u where u.c = t.c)
select a from t where a not in (select a from u where u.c = t.c)
select a from t where c = (select max(c) from u where u.a = t.a)
select a from t where a in (select a from u) or b = 1
select a, case when a in (select a from u) then 1 else 0 end k from t
select case when exists (select 1 from u where u.a = t.a) then 1 else 0 end k, count(*) from t group by a
select t.a from t join (select a, max(e) m from u group by a) w on t.a = w.a and t.b < w.m
with w as (select a, count(*) n from t group by a) select w1.a, w1.n, w2.n m from w w1 join w w2 on w1.a = w2.n
with w as (select a, count(*) n from t group by a) select w1.a, w1.n, w2.n m from w w1 join w w2 on w1.a = w2.a
select a from t where a in (select a from u where u.c = t.c) or b in (select e from u where u.a = t.a)
select a, (select max(e) from u where u.c = t.c) m, (select min(e) from u where u.a = t.a) n from t
select sum(case when a in (select a from u) then 1 else 0 end) from t
select a from t order by (select max(e) from u where u.a = t.a), a
select a, count(*) from t group by a, (select max(e) from u where u.a = t.a)
-- sets
select a from t union select a from u
select a from t union all select a from u
select a from t intersect select a from u
select a from t except select a from u
select a, c from t minus select a, c from u
select count(*) from t union all select count(*) from u
select a from t union all select 7 union all select count(*) from u
select a from t union all select c from t
select distinct a, c from t
select a, sum(x) from (select a, x from t union all select a, e from u) z group by a
select a, c, count(*) from (select a, c from t union select a, c from u) z group by a, c
select x.a, y.c from (select distinct a from t) x join (select distinct a, c from u) y on x.a = y.a
-- order
select a from t order by a limit 5
select a, b from t order by b desc, a limit 5 offset 3
select a from t limit 4
select a from t order by x
select distinct (a) from t order by a limit 3
select a, b from (select a, b from t order by a limit 10) z where b > 0
select c, count(*) n from t group by c order by n desc, c limit 2
select a from t distribute by a sort by b
select a from t sort by x desc limit 3
select a, count(*) n from t group by a cluster by n
-- lists
select a, v from t lateral view explode(list) e as v
select a, v from t lateral view outer explode(list) e as v where v is null or v > 1
select a, p, v from t lateral view posexplode(list) e as p, v
select v, count(*) from t lateral view explode(list) e as v group by v
select count(*) from (select explode(list) v from t) z
select list[0], list[b], split(c, 'y')[0] from t
select z.l[0], u.e from (select a, collect_list(b) l from t group by a) z join u on z.a = u.a where z.l[1] > 0
-- nothing to read
select 1 a
select count(*) from (select 1 a union all select 2) z
"""
