//! `/openapi.json`, generated from the request and response types in the table of endpoints.

use super::{ENDPOINTS, Endpoint};
use crate::rest::fields::Field;
use crate::rest::private::Signature;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use schemars::SchemaGenerator;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};
use std::sync::LazyLock;

fn operation(endpoint: &Endpoint, schemas: &mut SchemaGenerator) -> Value {
    let mut parameters = Vec::new();
    (endpoint.describe_request)("", "", &mut parameters);
    if endpoint.is_private() {
        Signature::describe("", "", &mut parameters);
    }
    let id = format!("{} {}", endpoint.method.as_str().to_lowercase(), endpoint.path);
    let words = id.split(|sign: char| !sign.is_ascii_alphanumeric());
    let schema = (endpoint.describe_response)(schemas);
    let mut operation = json!({
        "operationId": words.collect::<Vec<_>>().join("_"),
        "summary": endpoint.summary,
        "parameters": parameters,
        "responses": {
            "200": {"description": "Success", "content": {"application/json": {"schema": schema}}},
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
    let settings = SchemaSettings::draft2020_12().for_serialize();
    let mut schemas =
        settings.with(|it| it.definitions_path = "/components/schemas".into()).into_generator();
    let mut paths = Map::new();
    for endpoint in ENDPOINTS {
        let path = paths.entry(format!("/api/v3/{}", endpoint.path)).or_insert_with(|| json!({}));
        path[endpoint.method.as_str().to_lowercase()] = operation(endpoint, &mut schemas);
    }
    let error = json!({
        "type": "object",
        "required": ["code", "msg"],
        "properties": {"code": {"type": "integer"}, "msg": {"type": "string"}, "data": {}},
    });
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "portcullis-web",
            "version": env!("CARGO_PKG_VERSION"),
            "description": "Every path is also served below /sapi/v1 and /api/v1.",
        },
        "paths": paths,
        "components": {
            "schemas": schemas.take_definitions(true),
            "securitySchemes": {"key": {"type": "apiKey", "in": "header", "name": "X-MBX-APIKEY"}},
            "responses": {"Error": {
                "description": "Rejected, with the codes of Binance Spot",
                "content": {"application/json": {"schema": error}},
            }},
        },
    })
}

/// `/openapi.json`
pub async fn serve() -> impl IntoResponse {
    static DOCUMENT: LazyLock<String> = LazyLock::new(|| document().to_string());
    ([(CONTENT_TYPE, "application/json")], DOCUMENT.as_str())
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
