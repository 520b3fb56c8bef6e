// ccxt in JavaScript, unmodified: orders.mjs HOST:PORT
import ccxt from "ccxt";

const host = process.argv[2];

/** Every address of the exchange becomes this host. */
function moved(urls) {
  if (typeof urls !== "string") return Object.fromEntries(Object.entries(urls).map(([name, url]) => [name, moved(url)]));
  const { protocol, pathname } = new URL(urls);
  return `${protocol.startsWith("ws") ? "ws" : "http"}://${host}${pathname.replace(/\/$/, "")}`;
}

function here(exchange) {
  exchange.urls.api = moved(exchange.urls.api);
  return exchange;
}

const key = { apiKey: "CLIENT6", secret: "client6" };
const rest = here(new ccxt.binance(key));
const order = await rest.createOrder("BTC/USD", "limit", "buy", 0.1, 40000);
const open = await rest.fetchOpenOrders("BTC/USD");
if (open.length !== 1 || open[0].id !== order.id) throw new Error(JSON.stringify(open));
await rest.cancelOrder(order.id, "BTC/USD");

const live = here(new ccxt.pro.binance(key));
await live.loadHttpProxyAgent(); // ccxt asks for it wherever WebSocket is without TLS.
const watching = live.watchOrders("BTC/USD");
await new Promise((later) => setTimeout(later, 1000));
const other = await live.createOrderWs("BTC/USD", "limit", "buy", 0.1, 40000);
const [seen] = await watching;
if (seen.id !== other.id) throw new Error(JSON.stringify(seen));
await live.cancelOrderWs(other.id, "BTC/USD");
const book = await live.watchOrderBook("BTC/USD");
if (!(book.bids[0][0] < book.asks[0][0])) throw new Error(JSON.stringify(book));
await live.close();
console.log("ccxt in JavaScript: good");
