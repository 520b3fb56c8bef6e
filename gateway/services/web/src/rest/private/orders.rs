//! Enters single orders.

use super::PrivateRequest;
use super::account::{self, TestResult};
use super::execution::Step;
use super::payloads::OrderResponse;
use super::terms::{
    Fields, OrderType, ResponseType, SelfTradeMode, Side, Size, Strategy, Terms, engine_of,
};
use crate::accounts::outcomes::Effect;
use crate::market::Exchange;
use crate::rest::error::ApiError;
use crate::rest::fields::{ClientId, Quantity, Symbol, requests};
use codecs::fix::tables::{msg_type, tag};

requests! {
    struct NewOrder {
        symbol: Symbol = "symbol",
        side: Side = "side",
        terms: Terms = "",
        /// A multiple of the lot size
        quantity: Option<Quantity> = "quantity",
        /// Instead of the quantity of a MARKET order: an amount of the quote asset
        amount: Option<Quantity> = "quoteOrderQty",
        name: Option<ClientId> = "newClientOrderId",
        response: Option<ResponseType> = "newOrderRespType",
        self_trade: Option<SelfTradeMode> = "selfTradePreventionMode",
        _strategy: Strategy = "",
    }

    struct TestOrder {
        order: NewOrder = "",
        with_rates: Option<bool> = "computeCommissionRates",
    }
}

impl NewOrder {
    /// Checks the order, and returns the fields of its NewOrderSingle.
    pub(super) fn fields(
        &self,
        request: &PrivateRequest<'_>,
        exchange: &Exchange,
        step: usize,
    ) -> Result<Fields, ApiError> {
        let size = match (self.quantity, self.amount) {
            (_, Some(_)) if self.terms.kind != OrderType::Market => {
                return Err(ApiError::not_needed("quoteOrderQty"));
            }
            (Some(_), Some(_)) => return Err(ApiError::combination()),
            (Some(Quantity(qty)), None) => Size::Quantity(qty),
            (None, Some(Quantity(amount))) => Size::Amount(amount),
            (None, None) => return Err(ApiError::missing("quantity")),
        };
        let mut fields = vec![(tag::CL_ORD_ID, request.name(self.name, step))];
        self.terms.write(
            request,
            engine_of(exchange)?,
            self.symbol.find(exchange)?,
            self.side,
            size,
            &mut fields,
        )?;
        fields.extend(self.self_trade.map(SelfTradeMode::field));
        Ok(fields)
    }

    /// Enters the order as the last step of its request.
    pub(super) async fn enter(
        &self,
        request: &PrivateRequest<'_>,
        number: usize,
    ) -> Result<OrderResponse, ApiError> {
        let step = Step { number, ..Step::only(msg_type::NEW_ORDER_SINGLE) };
        let outcome =
            request.execute(step, |exchange| self.fields(request, exchange, number)).await?;
        let entered = outcome.orders.iter().find(|(effect, _)| *effect == Effect::Entered);
        let (_, order) = entered.ok_or_else(ApiError::unknown_result)?;
        let usual = if self.terms.kind.has_stop() { ResponseType::Ack } else { ResponseType::Full };
        let exchange = request.app.exchange();
        let response = OrderResponse::of(&exchange, order);
        Ok(match self.response.unwrap_or(usual) {
            ResponseType::Ack => OrderResponse { state: None, ..response },
            ResponseType::Result => response,
            ResponseType::Full => response.with_fills(&exchange, order, &outcome.fills),
        })
    }
}

pub(crate) async fn place(
    request: &PrivateRequest<'_>,
    order: NewOrder,
) -> Result<OrderResponse, ApiError> {
    order.enter(request, 0).await
}

pub(crate) async fn test(
    requested: &PrivateRequest<'_>,
    request: TestOrder,
) -> Result<TestResult, ApiError> {
    let exchange = requested.app.exchange();
    request.order.fields(requested, &exchange, 0)?;
    let market = request.order.symbol.find(&exchange)?;
    let rates = (request.with_rates == Some(true))
        .then(|| account::order_rates(&exchange, requested.client, market));
    Ok(TestResult { rates })
}
