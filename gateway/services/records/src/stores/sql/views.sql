-- Amounts for people: the tables have whole numbers of 10^-8. Columns can only be appended.
VIEW statement AS
    SELECT a.firm, a.name AS account, l.time_ns, l.seq, l.entry, l.asset, l.cause, l.trade_id,
        l.amount_e8 / 1e8 AS amount
    FROM ledger l JOIN accounts a ON a.account = l.account
    -- The condition spares the compact layout a search for the fees of account 0.
    WHERE l.account <> 0;
VIEW account_balances AS
    SELECT a.firm, a.name AS account, b.asset, b.amount_e8 / 1e8 AS balance
    FROM balances b JOIN accounts a ON a.account = b.account;
VIEW venue_statement AS
    SELECT CASE account WHEN 0 THEN 'fees' WHEN -1 THEN 'outside' ELSE 'in transit' END AS account, time_ns, seq,
        entry, asset, cause, trade_id, amount_e8 / 1e8 AS amount
    FROM ledger WHERE account <= 0;
VIEW trades AS
    SELECT b.trade_id, b.time_ns, b.seq, i.symbol, b.price_e8 / 1e8 AS price, b.quantity_e8 / 1e8 AS quantity,
        b.account AS buyer, s.account AS seller, b.fee_e8 / 1e8 AS buyer_fee, s.fee_e8 / 1e8 AS seller_fee,
        x.seq AS busted_seq, b.fee_asset AS buyer_fee_asset, s.fee_asset AS seller_fee_asset
    FROM fills b
    JOIN fills s ON s.trade_id = b.trade_id AND s.side = 'Sell'
    JOIN instruments i ON i.instrument = b.instrument
    LEFT JOIN busts x ON x.trade_id = b.trade_id
    WHERE b.side = 'Buy';
VIEW order_to_trade AS
    SELECT session, time_ns / 86400000000000 AS day,
        SUM(CASE WHEN what = 'trade' THEN 0 ELSE 1 END) AS requests,
        SUM(CASE WHEN what = 'trade' THEN 1 ELSE 0 END) AS trades
    FROM executions GROUP BY session, time_ns / 86400000000000;
VIEW volume_by_member AS
    -- Whole units and decimals are added separately, because SQLite's sums have 64 bits. A fee in the base
    -- asset counts at the price of its trade.
    SELECT a.firm, f.instrument, f.time_ns / 86400000000000 AS day, COUNT(*) AS fills,
        SUM(f.quantity_e8 / 100000000) + SUM(f.quantity_e8 % 100000000) / 1e8 AS volume,
        SUM(CASE WHEN f.fee_asset = i.base THEN f.fee_e8 / 1e8 * f.price_e8 ELSE f.fee_e8 * 1.0 END) / 1e8 AS fees
    FROM fills f
    JOIN accounts a ON a.account = f.account
    LEFT JOIN instruments i ON i.instrument = f.instrument
    WHERE f.trade_id NOT IN (SELECT trade_id FROM busts)
    GROUP BY a.firm, f.instrument, f.time_ns / 86400000000000;
