//! Generates the OpenAPI 3.1 document from the route table and the types of the `admin` crate.

use super::PREFIX;
use super::input::REQUEST_ID_BYTES_MAX;
use super::reply::FAILURES;
use super::routes::{ID, Parameter, ROUTES, Route, Shape};
use admin::partitions::PartitionOutcome;
use admin::request::PAGE_MAX;
use admin::response::Page;
use admin::{Fields, Kind, Response};
use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Value, json};

const SCHEMAS: &str = "/components/schemas";

pub(super) fn document() -> Value {
    let settings = SchemaSettings::draft2020_12().with(|s| s.definitions_path = SCHEMAS.into());
    let mut generator = settings.into_generator();
    let mut paths = json!({});
    for route in ROUTES.iter() {
        let method = route.method.as_str().to_lowercase();
        paths[format!("{PREFIX}/{}", route.path)][method] = operation(route, &mut generator);
    }
    let response = json!(generator.subschema_for::<Response>());
    let outcomes = json!(generator.subschema_for::<Vec<PartitionOutcome>>());
    generator.definitions_mut()["Response"]["properties"]["partitions"] = outcomes;
    generator.definitions_mut()["Response"]["properties"]["missing"] = json!({
        "description": "The partitions that a read of all lacks.",
        "type": "array",
        "items": {"type": "integer"},
    });
    let failures = FAILURES.map(|(status, text)| (status.to_string(), content(text, &response)));
    json!({
        "openapi": "3.1.0",
        "info": {"title": "portcullis admin API", "version": app::VERSION},
        "security": [{"adminKey": []}],
        "paths": paths,
        "components": {
            "securitySchemes": {"adminKey": {"type": "http", "scheme": "bearer"}},
            "responses": Fields::from_iter(failures),
            "schemas": generator.take_definitions(true),
        },
    })
}

fn operation(route: &Route, generator: &mut SchemaGenerator) -> Value {
    let shape = schema(route.shape, generator);
    let mut done = json!(generator.subschema_for::<Response>());
    let mut operation = json!({
        "operationId": route.summary.to_lowercase().replace([' ', '-'], "_"),
        "summary": route.summary,
        "parameters": parameters(route),
    });
    if route.is_command() {
        operation["requestBody"] = content("Unknown fields are errors.", &shape);
        operation["requestBody"]["required"] = true.into();
    } else {
        done = Response::json_schema(generator).into();
        done["properties"]["data"] = shape;
    }
    operation["responses"]["200"] = content("Done.", &done);
    for (status, _) in FAILURES {
        let reference = format!("#/components/responses/{status}");
        operation["responses"][status.to_string()] = json!({"$ref": reference});
    }
    operation
}

fn parameters(route: &Route) -> Vec<Value> {
    let mut all: Vec<Value> = route.parameters.iter().copied().map(query_parameter).collect();
    all.push(json!({
        "name": super::input::PARTITION,
        "in": "query",
        "description": "The partition that gets the request. `all` reads the whole venue. By default, the audit trail, links and commands are those of partition 1, and other reads cover all.",
        "schema": {"anyOf": [
            {"type": "integer", "minimum": 1, "maximum": 16},
            {"type": "string", "enum": ["all"]},
        ]},
    }));
    if route.path.ends_with(ID) {
        all.push(
            json!({"name": "id", "in": "path", "required": true, "schema": {"type": "string"}}),
        );
    }
    if route.is_command() {
        all.push(json!({
            "name": "Idempotency-Key",
            "in": "header",
            "required": route.needs_idempotency_key,
            "description": "The request id. A retry returns the first result. Optional in a dry run.",
            "schema": {"type": "string", "minLength": 1, "maxLength": REQUEST_ID_BYTES_MAX},
        }));
    }
    all
}

fn query_parameter(parameter: Parameter) -> Value {
    let text = json!({"type": "string"});
    let (description, schema) = match parameter {
        Parameter::After => ("The `next` of the previous page.", text),
        Parameter::Filter => {
            ("An account (`FIRM/NAME`); for orders also a CompID; for trades a symbol.", text)
        }
        Parameter::Search => ("Only items that contain this text, in any case.", text),
        Parameter::DryRun => (
            "Validate and preview only. For reference data, ledger entries, positions, mass \
             actions, `cancel-order`, `resume`, `reverse`, `approve` and `reject`; \
             other commands reject it.",
            json!({"type": "boolean"}),
        ),
        Parameter::Limit => {
            ("Page size.", json!({"type": "integer", "minimum": 1, "maximum": PAGE_MAX}))
        }
    };
    json!({"name": parameter.name(), "in": "query", "description": description, "schema": schema})
}

fn content(description: &str, schema: &Value) -> Value {
    json!({"description": description, "content": {"application/json": {"schema": schema}}})
}

fn schema(shape: Shape, generator: &mut SchemaGenerator) -> Value {
    match shape {
        Shape::Typed(schema) => schema(generator).into(),
        Shape::Entity(kind) => {
            let capitalized = |word: &str| word[..1].to_uppercase() + &word[1..];
            let name = kind.name().split('-').map(capitalized).collect::<String>() + "Entity";
            let entity = kind.schema(generator);
            generator.definitions_mut().insert(name.clone(), entity.into());
            json!({"$ref": format!("#{SCHEMAS}/{name}")})
        }
        Shape::Patch(kind) => object(kind.properties().into_iter().map(|(name, mut field)| {
            // A generated client would send the defaults, and so reset what it did not mention.
            if let Some(field) = field.as_object_mut() {
                field.remove("default");
            }
            (name, json!({"anyOf": [field, {"type": "null"}]}))
        })),
        Shape::Page(kind) => {
            let mut page = Value::from(Page::<Value>::json_schema(generator));
            page["properties"]["items"]["items"] = schema(Shape::Entity(kind), generator);
            page
        }
        Shape::Tables => {
            let balance = generator.subschema_for::<admin::balance::Balance>();
            let next = "Only in a page of an export: the `after` of the next one.";
            let waits =
                "In an export of 0.7.0: its accounts without `funded` are created as funded.";
            let others = [
                ("accounts_await_deposit".into(), json!({"type": "boolean", "description": waits})),
                ("balance".into(), json!({"type": "array", "items": balance})),
                ("next".into(), json!({"type": "string", "readOnly": true, "description": next})),
            ];
            let entities =
                Kind::ALL.iter().map(|kind| (kind.table().into(), table(*kind, generator)));
            object(entities.chain(others))
        }
    }
}

fn table(kind: Kind, generator: &mut SchemaGenerator) -> Value {
    match kind.list_field() {
        Some(field) => Value::from(kind.schema(generator))["properties"][field].take(),
        None if kind.is_singleton() => schema(Shape::Entity(kind), generator),
        None => json!({"type": "array", "items": schema(Shape::Entity(kind), generator)}),
    }
}

fn object(properties: impl Iterator<Item = (String, Value)>) -> Value {
    let properties: Fields = properties.collect();
    json!({"type": "object", "properties": properties, "additionalProperties": false})
}
