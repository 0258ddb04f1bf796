# SPDX-License-Identifier: Apache-2.0
"""Checkouts in PostgreSQL with two standbys and quorum commit, with or without a ledger."""
import pathlib
from typing import Any

from lib import Sample, Unavailable, postgres
from lib.context import Context

STANDBYS = 2
UNITS = 1_000_000_000

# Each line is one guarded UPDATE, in SKU order, so that carts never deadlock. A repeated step changes nothing.
SCHEMA = """
DROP SCHEMA public CASCADE;
CREATE SCHEMA public;
CREATE TABLE levels (sku int PRIMARY KEY, on_hand bigint NOT NULL, held bigint NOT NULL DEFAULT 0,
                     committed bigint NOT NULL DEFAULT 0) WITH (fillfactor = 50);
CREATE TABLE holds (id uuid PRIMARY KEY, buyer text NOT NULL, state text NOT NULL, skus int[] NOT NULL,
                    quantities bigint[] NOT NULL, expire_time timestamptz NOT NULL) WITH (fillfactor = 70);
CREATE TABLE purchases (buyer text NOT NULL, hold uuid NOT NULL, sku int NOT NULL, quantity bigint NOT NULL,
                        time timestamptz NOT NULL);
CREATE INDEX ON purchases (buyer);
{ledger}
CREATE FUNCTION hold(hold_id uuid, who text, ids int[], units bigint[]) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE cart holds;
BEGIN
    INSERT INTO holds SELECT hold_id, who, 'held', array_agg(id), array_agg(wanted), now() + interval '15 minutes'
    FROM (SELECT * FROM unnest(ids, units) AS line(id, wanted) ORDER BY id) AS sorted
    ON CONFLICT DO NOTHING RETURNING * INTO cart;
    IF NOT FOUND THEN RETURN (SELECT state <> 'refused' FROM holds WHERE id = hold_id); END IF;
    FOR i IN 1..cardinality(cart.skus) LOOP
        UPDATE levels SET held = held + cart.quantities[i]
        WHERE sku = cart.skus[i] AND on_hand - held - committed >= cart.quantities[i];
        IF NOT FOUND THEN
            FOR k IN 1..i - 1 LOOP
                UPDATE levels SET held = held - cart.quantities[k] WHERE sku = cart.skus[k];
            END LOOP;
            UPDATE holds SET state = 'refused' WHERE id = hold_id;
            RETURN false;
        END IF;
    END LOOP;
    {record}
    RETURN true;
END $$;
CREATE FUNCTION commit_hold(hold_id uuid) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE cart holds;
BEGIN
    -- IS TRUE keeps the planner from choosing the expiry index over the primary key.
    UPDATE holds SET state = 'committed' WHERE id = hold_id AND (state = 'held' AND expire_time > now()) IS TRUE
    RETURNING * INTO cart;
    IF NOT FOUND THEN RETURN EXISTS (SELECT FROM holds WHERE id = hold_id AND state = 'committed'); END IF;
    INSERT INTO purchases SELECT cart.buyer, hold_id, line.*, now() FROM unnest(cart.skus, cart.quantities) AS line;
    {record}
    FOR i IN 1..cardinality(cart.skus) LOOP
        UPDATE levels SET held = held - cart.quantities[i], committed = committed + cart.quantities[i]
        WHERE sku = cart.skus[i];
    END LOOP;
    RETURN true;
END $$;
CREATE FUNCTION fulfil_hold(hold_id uuid) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE cart holds;
BEGIN
    UPDATE holds SET state = 'fulfilled' WHERE id = hold_id AND state = 'committed' RETURNING * INTO cart;
    IF NOT FOUND THEN RETURN EXISTS (SELECT FROM holds WHERE id = hold_id AND state = 'fulfilled'); END IF;
    {record}
    FOR i IN 1..cardinality(cart.skus) LOOP
        UPDATE levels SET on_hand = on_hand - cart.quantities[i], committed = committed - cart.quantities[i]
        WHERE sku = cart.skus[i];
    END LOOP;
    RETURN true;
END $$;
"""
# What Souk keeps too: a movement for each line and step that can be listed by SKU, and the holds by expiry.
LEDGER = """
CREATE TABLE movements (sku int NOT NULL, quantity bigint NOT NULL, hold uuid NOT NULL, kind text NOT NULL,
                        time timestamptz NOT NULL);
CREATE INDEX ON movements (sku, time);
CREATE INDEX ON holds (expire_time) WHERE state = 'held';
"""
RECORD = "INSERT INTO movements SELECT line.*, hold_id, cart.state, now() FROM unnest(cart.skus, cart.quantities) AS line;"
PLANNER = """
ALTER DATABASE postgres SET plan_cache_mode = force_generic_plan;
ALTER DATABASE postgres SET enable_seqscan = off;
"""


class PostgresShop:
    """Starts at its first run, so that a missing package costs only its own rows."""

    def __init__(self, context: Context, keys: int) -> None:
        self.context, self.keys = context, keys
        self.program = context.build / "bin" / "peer_checkout"
        self.server: Any = None
        self.runs = 0

    def reset(self, ledger: bool) -> None:
        if not self.program.exists():
            raise Unavailable("peer_checkout is not built (package libpq-dev)")
        try:
            self.server = self.server or postgres.Postgres(self.context.folder, PLANNER, STANDBYS)
        except postgres.Missing as error:
            raise Unavailable(str(error)) from error
        self.server.sql(SCHEMA.format(ledger=LEDGER if ledger else "", record=RECORD if ledger else ""))
        self.server.sql(f"INSERT INTO levels SELECT g, {UNITS} FROM "
                        f"generate_series(0, {self.keys} - 1) g; VACUUM ANALYZE levels; CHECKPOINT;")

    def play(self, carts: pathlib.Path, clients: int, seconds: float) -> tuple[Sample, int, int]:
        """Returns carts per second, and how many were sold and refused."""
        self.runs += 1
        before = self.context.cpu_s(self.server.pids())
        seen, client_s = self.context.run_json(
            [self.program, self.server.conninfo, carts, clients, seconds, self.runs], seconds + 300)
        count = seen["sold"] + seen["refused"]
        spent_s = self.context.cpu_s(self.server.pids()) - before + client_s
        return Sample(count / seen["seconds"], spent_s * 1e6 / count), seen["sold"], seen["refused"]

    def checkouts(self, carts: pathlib.Path, clients: int, ledger: bool, seconds: float) -> Sample:
        self.reset(ledger)
        sample, _, refused = self.play(carts, clients, seconds)
        if refused:
            raise Unavailable(f"PostgreSQL refused {refused} carts")
        return sample

    def flash_sale(self, carts: pathlib.Path, sale: tuple[int, int], clients: int, ledger: bool,
                   _seconds: float) -> Sample:
        """`sale` is the scarce SKU's key and its units."""
        key, units = sale
        self.reset(ledger)
        self.server.sql(f"UPDATE levels SET on_hand = {units} WHERE sku = {key}")
        sample, sold, _ = self.play(carts, clients, 0)
        if sold != units:
            raise Unavailable(f"PostgreSQL sold {sold} of {units} units")
        return sample

    def stop(self) -> None:
        if self.server is not None:
            self.server.stop()
