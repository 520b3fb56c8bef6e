//! Candles: those that are complete in memory, after those that ended before from the records.

use super::{Page, Unavailable, read};
use crate::App;
use crate::market::candles::{Candle, Interval};

/// Candles that begin within the page's times. Without records, the newest may be fewer than the
/// limit.
pub(crate) async fn candles(
    app: &App,
    market: usize,
    interval: Interval,
    page: Page,
) -> Result<Vec<Candle>, Unavailable> {
    super::seed::await_busts(app, &[market]).await?;
    let Page { start, end, limit, .. } = page;
    let (newer, boundary) = {
        let exchange = app.exchange();
        let candles = &exchange.markets()[market].candles;
        (candles.query(interval, start, end, limit), candles.boundary(interval))
    };
    let first = interval.first_of_page(start, end, limit);
    let Some(boundary) = boundary.filter(|boundary| first < boundary.begin) else {
        return Ok(newer);
    };
    if app.past.is_none() && start.is_none() && !newer.is_empty() {
        return Ok(newer);
    }
    let times = first..=end.min(boundary.begin - 1);
    let query = move |records: &mut super::Reader| records.candles(market, interval, times, limit);
    let older = read(app, boundary.gap, query).await?;
    Ok(page.cut(older.into_iter().chain(newer)))
}
