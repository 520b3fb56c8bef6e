import java.math.BigDecimal;
import org.knowm.xchange.ExchangeFactory;
import org.knowm.xchange.binance.BinanceExchange;
import org.knowm.xchange.binance.dto.trade.BinanceCancelOrderParams;
import org.knowm.xchange.binance.dto.trade.BinanceTradeHistoryParams;
import org.knowm.xchange.currency.Currency;
import org.knowm.xchange.currency.CurrencyPair;
import org.knowm.xchange.dto.Order.OrderType;
import org.knowm.xchange.dto.trade.LimitOrder;
import org.knowm.xchange.dto.trade.MarketOrder;
import org.knowm.xchange.instrument.Instrument;

/** XChange loads its metadata, reads market data and history, trades and cancels: Trade HOST:PORT. */
public class Trade {
    public static void main(String[] arguments) throws Exception {
        var specification = new BinanceExchange().getDefaultExchangeSpecification();
        specification.setSslUri("http://" + arguments[0]);
        specification.setApiKey("CLIENT1");
        specification.setSecretKey("client1");
        var exchange = ExchangeFactory.INSTANCE.createExchange(specification);
        Instrument btc = CurrencyPair.BTC_USD;
        var market = exchange.getMarketDataService();
        assert market.getTicker(btc).getLast().signum() > 0;
        assert !market.getOrderBook(btc).getAsks().isEmpty();
        assert !market.getTrades(btc).getTrades().isEmpty();
        var wallet = exchange.getAccountService().getAccountInfo().getWallet();
        assert wallet.getBalance(Currency.USD).getAvailable().signum() > 0;

        var trading = exchange.getTradeService();
        // The test has made this trade before the venue's log begins.
        var history = trading.getTradeHistory(new BinanceTradeHistoryParams(btc)).getUserTrades();
        assert history.get(0).getPrice().intValue() == 49000 : history;
        var amount = new BigDecimal("0.01");
        trading.placeMarketOrder(new MarketOrder(OrderType.BID, amount, btc));
        var limit = new LimitOrder.Builder(OrderType.BID, btc).originalAmount(amount);
        var id = trading.placeLimitOrder(limit.limitPrice(new BigDecimal(40000)).build());
        assert trading.cancelOrder(new BinanceCancelOrderParams(btc, id));
        System.exit(0);
    }
}
