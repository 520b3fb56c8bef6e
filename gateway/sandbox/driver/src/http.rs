//! The control API over HTTP: `POST /NAME` with the control's fields as a JSON object.
//!
//! The server's thread checks each request and passes it to the driver's thread.

use crate::access::{Claims, is_own_user};
use crate::controls::Control;
use anyhow::{Context, anyhow, bail, ensure};
use app::http::{Listener, Request, RequestId, Response, Server};
use mio::Waker;
use serde_json::{Value, json};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

/// Longest time for a control, such as a reset with a long history.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(600);

/// Accepts requests until the server is dropped. Each awaits [`response`] from the receiver's side.
pub(crate) fn serve(
    listener: Listener,
    token: String,
    waker: Waker,
) -> std::io::Result<(Server, Receiver<(Control, RequestId)>)> {
    let (requests, received) = channel();
    let route = move |id, request: anyhow::Result<Request>| {
        let (control, request) = match request.and_then(|it| Ok((control_of(&it)?, it))) {
            Ok(parsed) => parsed,
            Err(error) => return Some(response(Err(error))),
        };
        let [authorization, host] =
            ["authorization", "host"].map(|name| request.header(name).map(Into::into));
        let claims = Claims { authorization, host, has_origin: request.header("origin").is_some() };
        if let Err(error) = claims.check(&token, || is_own_user(request.local, request.peer)) {
            return Some(Response { status: 403, ..response(Err(error)) });
        }
        let _ = requests.send((control, id)); // The sandbox may be stopping.
        let _ = waker.wake();
        None
    };
    Ok((listener.serve("controls", RESPONSE_TIMEOUT, route)?, received))
}

pub(crate) fn response(result: anyhow::Result<Value>) -> Response {
    let (status, body) = match result {
        Ok(body) => (200, body),
        Err(error) => (400, json!({"error": format!("{error:#}")})),
    };
    Response { status, content_type: "application/json", body: format!("{body}\n") }
}

fn control_of(request: &Request) -> anyhow::Result<Control> {
    ensure!(request.query.is_none(), "send the fields as a JSON object in the body");
    let name = request.path.trim_matches('/');
    let name = if name.is_empty() { "status" } else { name };
    let is_read = request.method == "GET" && ["status", "messages"].contains(&name);
    ensure!(is_read || request.method == "POST", "use POST");
    let mut fields: serde_json::Map<String, Value> = match request.body.trim_ascii() {
        [] => Default::default(),
        body => serde_json::from_slice(body).context("the body is not a JSON object")?,
    };
    fields.insert("control".into(), name.into());
    Ok(serde_json::from_value(fields.into())?)
}

/// Sends a control to the sandbox at `address`, with or without `http://`.
pub(crate) fn call(address: &str, token: Option<&str>, control: &Control) -> anyhow::Result<Value> {
    let address = address.trim_start_matches("http://").trim_end_matches('/');
    let fields = json!(control);
    let url = format!("http://{address}/{}", fields["control"].as_str().unwrap_or_default());
    let config = ureq::Agent::config_builder().timeout_global(Some(RESPONSE_TIMEOUT));
    let agent = config.proxy(None).http_status_as_error(false).build().new_agent();
    let no_sandbox = |error: &dyn std::fmt::Display| anyhow!("no sandbox at {address}: {error}");
    let mut request = agent.post(url);
    if let Some(token) = token {
        request = request.header("Authorization", format!("Bearer {token}"));
    }
    let response = request.send(fields.to_string()).map_err(|error| no_sandbox(&error))?;
    let body: Value = serde_json::from_reader(response.into_body().into_reader())
        .map_err(|error| no_sandbox(&error))?;
    match body["error"].as_str() {
        Some(error) => bail!("{error}"),
        None => Ok(body),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn post(path: &str, body: &str) -> Result<String, String> {
        let (path, query) =
            path.split_once('?').map_or((path, None), |(path, it)| (path, Some(it.into())));
        let end = ([127, 0, 0, 1], 1).into();
        let request = Request {
            method: "POST".into(),
            path: path.into(),
            query,
            headers: Vec::new(),
            body: body.into(),
            local: end,
            peer: end,
        };
        Ok(json!(control_of(&request).map_err(|error| format!("{error:#}"))?).to_string())
    }

    #[test]
    fn a_mistake_in_a_request_is_named_and_never_ignored() {
        assert!(post("/gap", "").unwrap().contains("\"count\":1"));
        assert!(post("/fill", r#"{"quantity": 0.5}"#).unwrap().contains("\"0.5\""));
        for (path, body, cause) in [
            ("/gap", r#"{"cuont": 2}"#, "unknown field `cuont`"),
            ("/reset", r#"{"seed": 2}"#, "unknown field `seed`"),
            ("/gaps", "", "unknown variant `gaps`"),
            ("/gap?count=2", "", "JSON object"),
            ("/gap", "count=2", "not a JSON object"),
            ("/price", r#"{"symbol": "ACME"}"#, "missing field `price`"),
        ] {
            let error = post(path, body).unwrap_err();
            assert!(error.contains(cause), "{error}");
        }
    }
}
