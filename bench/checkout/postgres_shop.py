# SPDX-License-Identifier: Apache-2.0
"""Checkouts in PostgreSQL with two standbys and quorum commit. It keeps no ledger."""
import pathlib
from typing import Any

from lib import Sample, Unavailable, postgres
from lib.context import Context

STANDBYS = 2
UNITS = 1_000_000_000

# Levels are locked in SKU order, so that carts never deadlock. A repeated step changes nothing.
SCHEMA = """
CREATE TABLE levels (sku int PRIMARY KEY, on_hand bigint NOT NULL, held bigint NOT NULL DEFAULT 0,
                     committed bigint NOT NULL DEFAULT 0) WITH (fillfactor = 50);
CREATE TABLE holds (id uuid PRIMARY KEY, buyer text NOT NULL, state text NOT NULL, skus int[] NOT NULL,
                    quantities bigint[] NOT NULL, expire_time timestamptz NOT NULL) WITH (fillfactor = 70);
CREATE TABLE purchases (buyer text NOT NULL, hold uuid NOT NULL, sku int NOT NULL, quantity bigint NOT NULL,
                        time timestamptz NOT NULL);
CREATE INDEX ON purchases (buyer);
CREATE FUNCTION move(skus int[], quantities bigint[], to_hand int, to_held int, to_committed int)
RETURNS void LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET enable_seqscan = off AS $$
BEGIN
    UPDATE levels SET on_hand = on_hand + to_hand * line.units, held = held + to_held * line.units,
                      committed = committed + to_committed * line.units
    FROM unnest(skus, quantities) AS line(id, units) WHERE sku = line.id;
END $$;
CREATE FUNCTION hold(hold_id uuid, who text, ids int[], units bigint[]) RETURNS boolean
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET enable_seqscan = off AS $$
DECLARE earlier text; fits boolean;
BEGIN
    SELECT state INTO earlier FROM holds WHERE id = hold_id;
    IF FOUND THEN RETURN earlier <> 'refused'; END IF;
    SELECT bool_and(enough) INTO fits FROM (
        SELECT on_hand - held - committed >= line.wanted AS enough
        FROM levels JOIN unnest(ids, units) AS line(id, wanted) ON sku = line.id
        ORDER BY sku FOR NO KEY UPDATE OF levels) AS locked;
    IF fits THEN PERFORM move(ids, units, 0, 1, 0); END IF;
    INSERT INTO holds VALUES (hold_id, who, CASE WHEN fits THEN 'held' ELSE 'refused' END, ids, units,
                              now() + interval '15 minutes');
    RETURN fits;
END $$;
CREATE FUNCTION commit_hold(hold_id uuid) RETURNS boolean
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET enable_seqscan = off AS $$
DECLARE cart holds;
BEGIN
    UPDATE holds SET state = 'committed' WHERE id = hold_id AND state = 'held' AND expire_time > now()
    RETURNING * INTO cart;
    IF NOT FOUND THEN RETURN EXISTS (SELECT FROM holds WHERE id = hold_id AND state = 'committed'); END IF;
    INSERT INTO purchases SELECT cart.buyer, hold_id, line.*, now() FROM unnest(cart.skus, cart.quantities) AS line;
    PERFORM FROM levels WHERE sku = ANY(cart.skus) ORDER BY sku FOR NO KEY UPDATE;
    PERFORM move(cart.skus, cart.quantities, 0, -1, 1);
    RETURN true;
END $$;
CREATE FUNCTION fulfil_hold(hold_id uuid) RETURNS boolean
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET enable_seqscan = off AS $$
DECLARE cart holds;
BEGIN
    UPDATE holds SET state = 'fulfilled' WHERE id = hold_id AND state = 'committed' RETURNING * INTO cart;
    IF NOT FOUND THEN RETURN EXISTS (SELECT FROM holds WHERE id = hold_id AND state = 'fulfilled'); END IF;
    PERFORM FROM levels WHERE sku = ANY(cart.skus) ORDER BY sku FOR NO KEY UPDATE;
    PERFORM move(cart.skus, cart.quantities, -1, 0, -1);
    RETURN true;
END $$;
"""


class PostgresShop:
    """Starts at its first run, so that a missing package costs only its own rows."""

    def __init__(self, context: Context, keys: int) -> None:
        self.context, self.keys = context, keys
        self.program = context.build / "bin" / "peer_checkout"
        self.server: Any = None
        self.runs = 0

    def reset(self) -> None:
        if not self.program.exists():
            raise Unavailable("peer_checkout is not built (package libpq-dev)")
        try:
            self.server = self.server or postgres.Postgres(self.context.folder, SCHEMA, STANDBYS)
        except postgres.Missing as error:
            raise Unavailable(str(error)) from error
        self.server.sql(f"TRUNCATE levels, holds, purchases; INSERT INTO levels SELECT g, {UNITS} FROM "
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

    def checkouts(self, carts: pathlib.Path, clients: int, seconds: float) -> Sample:
        self.reset()
        sample, _, refused = self.play(carts, clients, seconds)
        if refused:
            raise Unavailable(f"PostgreSQL refused {refused} carts")
        return sample

    def flash_sale(self, carts: pathlib.Path, clients: int, key: int, units: int) -> Sample:
        self.reset()
        self.server.sql(f"UPDATE levels SET on_hand = {units} WHERE sku = {key}")
        sample, sold, _ = self.play(carts, clients, 0)
        if sold != units:
            raise Unavailable(f"PostgreSQL sold {sold} of {units} units")
        return sample

    def stop(self) -> None:
        if self.server is not None:
            self.server.stop()
