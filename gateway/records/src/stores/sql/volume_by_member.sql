-- Whole units and decimals are added separately, because SQLite's sums have 64 bits. A fee in the base
-- asset counts at the price of its trade.
VIEW volume_by_member AS
    SELECT a.firm, f.instrument, f.time_ns / 86400000000000 AS day, COUNT(*) AS fills,
        SUM(f.quantity_e8 / 100000000) + SUM(f.quantity_e8 % 100000000) / 1e8 AS volume,
        SUM(CASE WHEN f.fee_asset = i.base THEN f.fee_e8 / 1e8 * f.price_e8 ELSE f.fee_e8 * 1.0 END) / 1e8 AS fees
    FROM fills f
    JOIN accounts a ON a.account = f.account
    LEFT JOIN instruments i ON i.instrument = f.instrument
    WHERE f.trade_id NOT IN (SELECT trade_id FROM busts)
    GROUP BY a.firm, f.instrument, f.time_ns / 86400000000000;
