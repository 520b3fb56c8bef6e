//! Facts about this host: files of `/proc` and `/sys`, cloud metadata, output of other programs.
//! Reading them changes nothing and never takes long.

use app::fetch::Service;
use net::stream::uring;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

/// Address of the EC2 metadata service. Source: EC2 User Guide, "Use the Instance Metadata
/// Service".
const EC2_METADATA: ([u8; 4], u16) = ([169, 254, 169, 254], 80);
const METADATA_TIMEOUT: Duration = Duration::from_millis(300);

/// Source of facts about a host.
pub(crate) trait Facts {
    /// Content of a small file, trimmed. `None`: it does not exist or cannot be read.
    fn file(&self, path: &str) -> Option<String>;
    /// Sorted names in a directory; none if it does not exist.
    fn names(&self, directory: &str) -> Vec<String>;
    /// The absolute path, without symbolic links, of `path` or of its nearest existing parent.
    fn resolve(&self, path: &Path) -> PathBuf {
        path.into()
    }
    /// Cloud metadata at this path below `/latest/meta-data/`. `None`: no entry, or no metadata
    /// service.
    fn metadata(&self, path: &str) -> Option<String>;
    /// Output of a program. `None`: it does not exist, or it failed.
    fn output_of(&self, program: &str, words: &[&str]) -> Option<String>;
    /// Whether io_uring may be used, or why not.
    fn io_uring(&self) -> Result<(), String>;
    /// The error bound of the UTC clock, or why it is unknown. `None`: it is not synchronised.
    fn clock_error_us_max(&self) -> Result<Option<u64>, String> {
        Err("the kernel reports no value".into())
    }
    /// Names the bond that has this address, or says why that is unknown.
    fn bond_problem(&self, _address: Ipv4Addr) -> Result<Option<String>, String> {
        Err("the kernel reports no value".into())
    }
    /// Names the card that has this address, or says why that is unknown.
    fn card_with(&self, _address: Ipv4Addr) -> Result<Option<String>, String> {
        Err("the kernel reports no value".into())
    }
}

/// This host.
#[derive(Debug)]
pub(crate) struct ThisHost {
    metadata: SocketAddr,
    metadata_timeout: Duration,
}

impl Default for ThisHost {
    fn default() -> Self {
        Self { metadata: EC2_METADATA.into(), metadata_timeout: METADATA_TIMEOUT }
    }
}

impl Facts for ThisHost {
    fn file(&self, path: &str) -> Option<String> {
        Some(std::fs::read_to_string(path).ok()?.trim().to_owned())
    }

    fn names(&self, directory: &str) -> Vec<String> {
        let Ok(entries) = std::fs::read_dir(directory) else { return Vec::new() };
        let name = |entry: std::fs::DirEntry| entry.file_name().into_string().ok();
        let mut names: Vec<_> = entries.filter_map(|entry| name(entry.ok()?)).collect();
        names.sort();
        names
    }

    fn resolve(&self, path: &Path) -> PathBuf {
        let path = Path::new(".").join(path);
        path.ancestors().find_map(|path| path.canonicalize().ok()).unwrap_or(path)
    }

    fn metadata(&self, path: &str) -> Option<String> {
        let service = Service { address: self.metadata, timeout: self.metadata_timeout };
        let lifetime = ["X-aws-ec2-metadata-token-ttl-seconds", "60"];
        let token = service.put("/latest/api/token", &[lifetime])?;
        service.get(&format!("/latest/meta-data/{path}"), &[["X-aws-ec2-metadata-token", &token]])
    }

    fn output_of(&self, program: &str, arguments: &[&str]) -> Option<String> {
        let mut command = Command::new(program);
        let done =
            command.args(arguments).stdin(Stdio::null()).stderr(Stdio::null()).output().ok()?;
        done.status.success().then(|| String::from_utf8_lossy(&done.stdout).into_owned())
    }

    fn io_uring(&self) -> Result<(), String> {
        uring::probe().map_err(|error| error.to_string())
    }

    fn clock_error_us_max(&self) -> Result<Option<u64>, String> {
        sys::threads::clock::utc_error_us_max().map_err(|error| error.to_string())
    }

    fn bond_problem(&self, address: Ipv4Addr) -> Result<Option<String>, String> {
        net::stream::xdp::bond::problem(address).map_err(|error| error.to_string())
    }

    fn card_with(&self, address: Ipv4Addr) -> Result<Option<String>, String> {
        net::card_with(address).map_err(|error| error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    /// A simulated IMDSv2 service: requests without the token are rejected.
    fn metadata_service(requests: usize) -> (ThisHost, std::thread::JoinHandle<Vec<String>>) {
        let listener = TcpListener::bind(testkit::free_address()).unwrap();
        let metadata = listener.local_addr().unwrap();
        let host = ThisHost { metadata, metadata_timeout: testkit::WAIT_TIMEOUT };
        let thread = std::thread::spawn(move || {
            let mut request = Vec::new();
            for _ in 0..requests {
                let (mut stream, _) = listener.accept().unwrap();
                let lines = BufReader::new(stream.try_clone().unwrap()).lines().map(Result::unwrap);
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                let has_token = head.iter().any(|line| line == "x-aws-ec2-metadata-token: secret");
                let body = match head[0].as_str() {
                    "PUT /latest/api/token HTTP/1.1" => Some("secret"),
                    "GET /latest/meta-data/placement/region HTTP/1.1" if has_token => {
                        Some("eu-central-1")
                    }
                    _ => None,
                };
                let status = if body.is_some() { "200 OK" } else { "404 Not Found" };
                let body = body.unwrap_or("<html>");
                write!(stream, "HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n{body}", body.len())
                    .unwrap();
                request.push(head[0].clone());
            }
            request
        });
        (host, thread)
    }

    #[test]
    fn a_cloud_is_asked_with_a_token_and_what_is_not_there_is_nothing() {
        let (host, thread) = metadata_service(4);
        assert_eq!(host.metadata("placement/region").as_deref(), Some("eu-central-1"));
        assert_eq!(host.metadata("placement/group-name"), None);
        assert_eq!(thread.join().unwrap().len(), 4);
        assert_eq!(host.metadata("placement/region"), None, "nobody is there any more");
    }

    #[test]
    fn this_host_has_files_and_names_and_no_such_program() {
        let host = ThisHost::default();
        assert!(host.file("/proc/sys/kernel/osrelease").is_some_and(|text| !text.ends_with('\n')));
        assert!(host.names("/sys/class/net").contains(&"lo".to_owned()));
        assert!(host.file("/nowhere").is_none() && host.names("/nowhere").is_empty());
        let of_process = PathBuf::from(format!("/proc/{}", std::process::id()));
        assert_eq!(host.resolve(Path::new("/proc/self/not/yet")), of_process);
        assert_eq!(host.resolve(Path::new("not-yet")), std::env::current_dir().unwrap());
        assert!(host.output_of("no-such-program", &[]).is_none());
    }
}
