//! Real proxies between clients and the process: a load balancer, and one that keeps pages.

use crate::request::{replaced, signed};
use crate::trading::{LIMIT, assert_all, trade_during};
use crate::web::{Running, Web, venue};
use std::path::Path;
use std::process::{Command, Stdio};
use testkit::rig::{URING, http};
use testkit::{Venue, free_address, wait_until};

/// Starts a proxy with this configuration and waits until it listens. `None`: it is not installed.
fn start(program: &str, option: &str, file: &Path, address: &str) -> Option<Running> {
    let mut command = Command::new(program);
    let command = command.arg(option).arg(file).stdout(Stdio::null()).stderr(Stdio::null());
    let Ok(child) = command.spawn() else {
        testkit::tier::skip(format!("there is no {program}"));
        return None;
    };
    let (proxy, ping) = (Running(child), || http::try_get(address, "/api/v3/ping"));
    wait_until("the proxy is there", || ping().is_ok_and(|response| response.status == 200));
    Some(proxy)
}

/// The manual's load balancer in front of two instances, and its address. `balance` replaces its
/// algorithm.
pub(crate) fn haproxy(
    venue: &Venue,
    [one, two]: [&Web; 2],
    balance: Option<&str>,
) -> Option<(Running, String)> {
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/examples/haproxy.cfg");
    let address = free_address();
    let mut file = std::fs::read_to_string(example).unwrap();
    let addresses =
        [("*:80", &*address), ("10.0.0.5:8080", &one.address), ("10.0.0.6:8080", &two.address)];
    for (from, to) in addresses.into_iter().chain(balance.map(|it| ("hdr(X-MBX-APIKEY)", it))) {
        file = replaced(&file, from, to);
    }
    let path = venue.directory().join("haproxy.cfg");
    std::fs::write(&path, file).unwrap();
    Some((start("haproxy", "-f", &path, &address)?, address))
}

#[test]
#[ignore = "full tier: haproxy, nginx"]
fn no_request_fails_behind_haproxy_while_one_of_two_instances_is_killed() {
    let venue = venue(URING);
    let [mut one, two] = ["WEB1", "WEB2"].map(|session| Web::start_as(&venue, session));
    // Orders must not stay with the instance that survives, as they could with round robin.
    let Some((_haproxy, address)) = haproxy(&venue, [&one, &two], Some("random")) else {
        return;
    };
    let place = |member: &str, n: usize| {
        // Without a client order id: only the signed bytes identify the request.
        let order = format!("{LIMIT}&side=BUY&quantity=1&price={}.{:02}", 1 + n / 100, n % 100);
        let (status, response) = signed("POST", member, "order", &order).send(&address);
        assert_eq!(status, 200, "{response}");
        // Whoever answers learns what the other one has done.
        let name = format!("symbol=BTCUSD&orderId={}", response["orderId"]);
        let request = signed("GET", member, "order", &name);
        wait_until("the order is known", || {
            let (status, response) = request.send(&address);
            assert!(status == 200 || response["code"] == -2013, "{status}: {response}");
            status == 200
        });
    };
    let [count] = trade_during(["CLIENT1"], place, |await_orders| {
        for signal in ["KILL", "TERM", "KILL", "TERM"] {
            wait_until("the balancer sends orders to it", || {
                let (_, counts) = one.request("GET", "CLIENT1", "rateLimit/order", "");
                counts[0]["count"].as_u64() > Some(0)
            });
            one.signal(signal);
            one.wait_for_exit();
            await_orders();
            one.launch();
        }
    });
    crate::workload::catch_up(&two);
    assert_all(&two, "CLIENT1", count);
}

fn nginx_config(directory: &str, address: &str, web: &str) -> String {
    format!(
        "
    daemon off;
    user root;
    pid {directory}/pid;
    error_log {directory}/errors;
    events {{}}
    http {{
        access_log off;
        client_body_temp_path {directory}/body;
        proxy_temp_path {directory}/proxy;
        fastcgi_temp_path {directory}/fastcgi;
        uwsgi_temp_path {directory}/uwsgi;
        scgi_temp_path {directory}/scgi;
        proxy_cache_path {directory}/kept keys_zone=pages:1m;
        server {{
            listen {address};
            location / {{
                proxy_pass http://{web};
                proxy_cache pages;
                proxy_cache_valid any 1h;
                add_header X-Kept $upstream_cache_status always;
            }}
        }}
    }}
"
    )
}

#[test]
#[ignore = "full tier: haproxy, nginx"]
fn a_proxy_keeps_the_page_and_no_answer_of_the_api() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let (address, directory) = (free_address(), venue.directory().join("nginx"));
    std::fs::create_dir(&directory).unwrap();
    let file = nginx_config(directory.to_str().unwrap(), &address, &web.address);
    let path = directory.join("nginx.conf");
    std::fs::write(&path, file).unwrap();
    let Some(_nginx) = start("nginx", "-c", &path, &address) else { return };
    let get = |path: &str, cache_status: &str| {
        let response = http::get(&address, path);
        assert_eq!(response.header("x-kept"), Some(cache_status), "{path}");
        response
    };
    for path in ["/", "/page.js", "/page.css"] {
        get(path, "MISS");
        let kept = get(path, "HIT");
        let condition = [("If-None-Match", kept.header("etag").unwrap())];
        assert_eq!(http::send(&address, "GET", path, &condition, "").unwrap().status, 304);
    }
    for path in ["/api/v3/time", "/api/v3/depth?symbol=BTCUSD", "/api/v3/account"] {
        for _ in 0..2 {
            get(path, "MISS");
        }
    }
}
