-- Amounts for people: the tables have whole numbers of 10^-8.
DROP VIEW IF EXISTS statement;
CREATE VIEW statement AS
    SELECT a.firm, a.name AS account, l.time_ns, l.seq, l.entry, l.asset, l.cause, l.trade_id,
        l.amount_e8 / 1e8 AS amount
    FROM ledger l JOIN accounts a ON a.account = l.account;
DROP VIEW IF EXISTS account_balances;
CREATE VIEW account_balances AS
    SELECT a.firm, a.name AS account, b.asset, b.amount_e8 / 1e8 AS balance
    FROM balances b JOIN accounts a ON a.account = b.account;
DROP VIEW IF EXISTS trades;
CREATE VIEW trades AS
    SELECT b.trade_id, b.time_ns, b.seq, i.symbol, b.price_e8 / 1e8 AS price, b.quantity_e8 / 1e8 AS quantity,
        b.account AS buyer, s.account AS seller, b.fee_e8 / 1e8 AS buyer_fee, s.fee_e8 / 1e8 AS seller_fee,
        x.seq AS busted_seq
    FROM fills b
    JOIN fills s ON s.trade_id = b.trade_id AND s.side = 'Sell'
    JOIN instruments i ON i.instrument = b.instrument
    LEFT JOIN busts x ON x.trade_id = b.trade_id
    WHERE b.side = 'Buy';
DROP VIEW IF EXISTS order_to_trade;
CREATE VIEW order_to_trade AS
    SELECT session, time_ns / 86400000000000 AS day,
        SUM(CASE WHEN what = 'trade' THEN 0 ELSE 1 END) AS requests,
        SUM(CASE WHEN what = 'trade' THEN 1 ELSE 0 END) AS trades
    FROM executions GROUP BY session, time_ns / 86400000000000;
