//! `/openapi.json`, made from the table of endpoints.

use super::{ENDPOINTS, Endpoint};
use axum::Json;
use serde_json::{Map, Value, json};

/// Parameters that every signed request has.
const SIGNED: [&str; 3] = ["timestamp*", "recvWindow", "signature*"];

/// Parameters of more than one word's meaning: type, and what to write.
const MEANINGS: [(&str, &str, &str); 24] = [
    ("symbol", "string", "A name from exchangeInfo, usually base and quote: BTCUSD"),
    ("symbols", "string", r#"Several: ["BTCUSD","ETHUSD"]"#),
    ("limit", "integer", "Largest number of entries"),
    ("fromId", "integer", "First trade"),
    ("startTime", "integer", "Milliseconds since 1970"),
    ("endTime", "integer", "Milliseconds since 1970"),
    ("interval", "string", "1s, 1m, 3m, 5m, 15m, 30m, 1h, 2h, 4h, 6h, 8h, 12h, 1d, 3d, 1w, 1M"),
    ("windowSize", "string", "1m to 59m, 1h to 23h, 1d to 7d"),
    ("side", "string", "BUY, SELL"),
    (
        "type",
        "string",
        "LIMIT, LIMIT_MAKER, MARKET, STOP_LOSS, STOP_LOSS_LIMIT, TAKE_PROFIT, TAKE_PROFIT_LIMIT; of a \
         ticker FULL, MINI",
    ),
    ("timeInForce", "string", "GTC, IOC, FOK; for LIMIT, STOP_LOSS_LIMIT and TAKE_PROFIT_LIMIT"),
    ("quantity", "string", "A multiple of LOT_SIZE"),
    ("price", "string", "A multiple of PRICE_FILTER"),
    ("stopPrice", "string", "The order waits until a trade reaches this price"),
    ("icebergQty", "string", "Shown at a time"),
    (
        "newClientOrderId",
        "string",
        "Own name of the order or cancel, 1 to 36 letters, digits, .:/_-",
    ),
    ("newOrderRespType", "string", "ACK, RESULT, FULL"),
    (
        "selfTradePreventionMode",
        "string",
        "NONE, EXPIRE_TAKER, EXPIRE_MAKER, EXPIRE_BOTH, DECREMENT",
    ),
    ("cancelReplaceMode", "string", "STOP_ON_FAILURE, ALLOW_FAILURE"),
    ("cancelRestrictions", "string", "ONLY_NEW, ONLY_PARTIALLY_FILLED"),
    ("orderId", "integer", "The order; or origClientOrderId"),
    ("timestamp", "integer", "When the request was sent, milliseconds since 1970"),
    ("recvWindow", "number", "Milliseconds for which the request is valid: 5000, at most 60000"),
    (
        "signature",
        "string",
        "HMAC-SHA-256 in hexadecimal, or Ed25519 in Base64, of all other parameters",
    ),
];

fn parameter(name: &str) -> Value {
    let (name, required) = name.strip_suffix('*').map_or((name, false), |name| (name, true));
    let known = MEANINGS.iter().find(|(known, ..)| *known == name);
    let (kind, meaning) = known.map_or(("string", ""), |(_, kind, meaning)| (kind, meaning));
    let schema = json!({"type": kind});
    json!({"name": name, "in": "query", "required": required, "schema": schema, "description": meaning})
}

fn operation(endpoint: &Endpoint) -> Value {
    let signed = SIGNED.iter().filter(|_| endpoint.is_private());
    let parameters = endpoint.parameters.iter().chain(signed).map(|name| parameter(name));
    let id = format!("{} {}", endpoint.method.as_str().to_lowercase(), endpoint.path);
    let words = id.split(|sign: char| !sign.is_ascii_alphanumeric());
    let mut operation = json!({
        "operationId": words.collect::<Vec<_>>().join("_"),
        "summary": endpoint.summary,
        "parameters": parameters.collect::<Vec<_>>(),
        "responses": {
            "200": {"description": "The answer", "content": {"application/json": {}}},
            "default": {"$ref": "#/components/responses/Error"},
        },
    });
    if endpoint.is_private() {
        operation["security"] = json!([{"key": []}]);
    }
    operation
}

/// The document.
pub fn document() -> Value {
    let mut paths = Map::new();
    for endpoint in ENDPOINTS {
        let path = paths.entry(format!("/api/v3/{}", endpoint.path)).or_insert_with(|| json!({}));
        path[endpoint.method.as_str().to_lowercase()] = operation(endpoint);
    }
    let error = json!({
        "type": "object",
        "required": ["code", "msg"],
        "properties": {"code": {"type": "integer"}, "msg": {"type": "string"}, "data": {}},
    });
    json!({
        "openapi": "3.1.0",
        "info": {"title": "portcullis-web", "version": env!("CARGO_PKG_VERSION")},
        "paths": paths,
        "components": {
            "securitySchemes": {"key": {"type": "apiKey", "in": "header", "name": "X-MBX-APIKEY"}},
            "responses": {"Error": {
                "description": "Refused, with the codes of Binance Spot",
                "content": {"application/json": {"schema": error}},
            }},
        },
    })
}

/// `/openapi.json`
pub async fn serve() -> Json<Value> {
    Json(document())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_endpoint_is_in_the_document_once() {
        let document = document();
        let paths = document["paths"].as_object().expect("an object");
        let operations = paths.values().flat_map(|path| path.as_object().expect("an object"));
        assert_eq!(operations.count(), ENDPOINTS.len());
        let order = &document["paths"]["/api/v3/order"];
        assert_eq!(order["post"]["parameters"][0]["required"], true);
        assert_eq!(order["get"]["operationId"], "get_order");
    }
}
