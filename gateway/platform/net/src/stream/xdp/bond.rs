//! Rejects a bond as the order interface.
//!
//! Linux runs a bond's XDP program on its members, where the sockets are not bound, so every frame
//! would be dropped. Source: <https://github.com/xdp-project/xdp-tutorial/issues/362>.

use crate::links;
use std::io;
use std::net::Ipv4Addr;

/// The remedy for [`problem`].
pub const FIX: &str = "use the address of an interface outside the bond, or the transport uring";

/// Names the bond that has this address, even if it is down.
///
/// # Errors
/// The kernel does not list its interfaces.
pub fn problem(address: Ipv4Addr) -> io::Result<Option<String>> {
    let bond = links::with_address(address)?.into_iter().find(|link| link.is_bond);
    Ok(bond.map(|bond| {
        format!("{address} is on the bond {}, where AF_XDP receives nothing", bond.name)
    }))
}

/// [`problem`] as an error. An address that no interface has yet passes.
///
/// # Errors
/// The address is on a bond, or the kernel does not list its interfaces.
pub fn check(address: Ipv4Addr) -> io::Result<()> {
    let message = match problem(address) {
        Ok(None) => return Ok(()),
        Ok(Some(problem)) => format!("{problem}\n  fix: {FIX}"),
        Err(error) => format!("cannot list the interfaces: {error}\n  fix: allow AF_NETLINK"),
    };
    Err(io::Error::new(io::ErrorKind::InvalidInput, message))
}
