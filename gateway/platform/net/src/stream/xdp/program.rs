//! The XDP program: redirects TCP segments for the listeners, and "fragmentation needed" about their
//! connections, to the AF_XDP socket of their queue. It passes every other frame to the kernel.
//!
//! It never changes: a table says which ports are open. It is assembled here, so the build needs no
//! BPF compiler. A BPF link attaches it, so the kernel removes it when the process exits. Sources: bpf(2), `linux/bpf.h`.

use std::io;
use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd, RawFd};

// Commands of bpf(2), and their arguments.
const MAP_CREATE: i32 = 0;
const MAP_UPDATE_ELEM: i32 = 2;
const PROG_LOAD: i32 = 5;
const LINK_CREATE: i32 = 28;
const LINK_UPDATE: i32 = 29;
const MAP_TYPE_ARRAY: u32 = 2;
const MAP_TYPE_XSKMAP: u32 = 17;
const PROG_TYPE_XDP: u32 = 6;
const ATTACH_XDP: u32 = 37;

// Opcodes, and their operands.
const LOAD_8: u8 = 0x71;
const LOAD_16: u8 = 0x69;
const LOAD_32: u8 = 0x61;
const LOAD_WIDE_CONSTANT: u8 = 0x18;
const MOVE: u8 = 0xB7;
const MOVE_REGISTER: u8 = 0xBF;
const ADD: u8 = 0x07;
const ADD_REGISTER: u8 = 0x0F;
const IF_ABOVE_REGISTER: u8 = 0x2D;
const IF_EQUAL: u8 = 0x16;
const IF_NOT_EQUAL: u8 = 0x56;
const IF_ANY_BIT: u8 = 0x46;
const CALL: u8 = 0x85;
const EXIT: u8 = 0x95;
const PSEUDO_MAP_FD: u8 = 1;
const PSEUDO_MAP_VALUE: u8 = 2;
const REDIRECT_MAP: i32 = 51;
const XDP_PASS: i32 = 2;

// The order of registers in an instruction, and of the halves of a pointer.
const _: () = assert!(cfg!(target_endian = "little"));

/// The AF_XDP socket of each queue.
pub(super) struct SocketMap(OwnedFd);

impl SocketMap {
    pub(super) fn new(queues: u32) -> io::Result<Self> {
        // WHY: libc has no wrapper of bpf(2).
        // SAFETY: the attributes have no pointers, and the command returns a descriptor.
        unsafe { create(MAP_CREATE, &[[MAP_TYPE_XSKMAP, 4], [4, queues]]) }.map(Self)
    }

    pub(super) fn insert(&self, queue: u32, socket: RawFd) -> io::Result<()> {
        let attributes = [[number(&self.0), 0], pointer(&queue), pointer(&socket)];
        // WHY: as above.
        // SAFETY: key and value have the four bytes that the map was created with.
        unsafe { bpf(MAP_UPDATE_ELEM, &attributes) }.map(drop)
    }
}

/// The open ports: one value with a byte for each port, in the byte order of the wire.
pub(super) struct PortMap(OwnedFd);

impl PortMap {
    const BYTES: usize = 1 << u16::BITS;

    pub(super) fn new() -> io::Result<Self> {
        // WHY: as above.
        // SAFETY: the attributes have no pointers, and the command returns a descriptor.
        unsafe { create(MAP_CREATE, &[[MAP_TYPE_ARRAY, 4], [Self::BYTES as u32, 1]]) }.map(Self)
    }

    pub(super) fn set(&self, ports: impl Iterator<Item = u16>) -> io::Result<()> {
        let mut table = vec![0_u8; Self::BYTES];
        ports.for_each(|port| table[usize::from(port.to_be())] = 1);
        let key = 0_u32;
        let attributes = [[number(&self.0), 0], pointer(&key), pointer(table.as_ptr())];
        // WHY: as above.
        // SAFETY: key and value have the sizes that the map was created with.
        unsafe { bpf(MAP_UPDATE_ELEM, &attributes) }.map(drop)
    }
}

/// A program that the kernel has verified.
pub(super) struct Program(OwnedFd);

impl Program {
    pub(super) fn load(map: &SocketMap, address: Ipv4Addr, ports: &PortMap) -> io::Result<Self> {
        let code = assemble(map.0.as_raw_fd(), address, ports.0.as_raw_fd());
        let kind = [PROG_TYPE_XDP, code.len() as u32];
        let attributes = [kind, pointer(code.as_ptr()), pointer(c"Apache-2.0 OR MIT".as_ptr())];
        // WHY: as above.
        // SAFETY: the code and the licence outlive the call, which returns a descriptor.
        unsafe { create(PROG_LOAD, &attributes) }.map(Self)
    }

    /// Attaches in driver mode, or in generic mode if the driver has no XDP support. The program
    /// stays while the returned link is open.
    pub(super) fn attach(&self, interface: u32) -> io::Result<OwnedFd> {
        let attributes = [[number(&self.0), interface], [ATTACH_XDP, 0]];
        // WHY: as above.
        // SAFETY: the attributes have no pointers, and the command returns a descriptor.
        unsafe { create(LINK_CREATE, &attributes) }
    }

    /// Takes the place of a link's program. No driver resets its card for that.
    pub(super) fn take_over(&self, link: &OwnedFd) -> io::Result<()> {
        // WHY: as above.
        // SAFETY: the attributes have no pointers.
        unsafe { bpf(LINK_UPDATE, &[[number(link), number(&self.0)]]) }.map(drop)
    }
}

/// `struct bpf_insn`
#[repr(C)]
struct Instruction {
    opcode: u8,
    registers: u8,
    offset: i16,
    constant: i32,
}

fn op(opcode: u8, destination: u8, source: u8, offset: i16, constant: i32) -> Instruction {
    Instruction { opcode, registers: source << 4 | destination, offset, constant }
}

fn assemble(map: RawFd, address: Ipv4Addr, ports: RawFd) -> Vec<Instruction> {
    let on_wire = |value: u16| i32::from(value.to_be());
    let for_this_address = [
        (LOAD_16, 12, IF_NOT_EQUAL, on_wire(0x0800)), // Not IPv4.
        (LOAD_8, 14, IF_NOT_EQUAL, 0x45),             // IP options.
        (LOAD_16, 20, IF_ANY_BIT, on_wire(0x3FFF)),   // A fragment.
        (LOAD_32, 30, IF_NOT_EQUAL, i32::from_ne_bytes(address.octets())),
    ];
    let segment = [(LOAD_8, 23, IF_NOT_EQUAL, libc::IPPROTO_TCP)];
    let fragmentation_needed = [
        (LOAD_8, 23, IF_NOT_EQUAL, libc::IPPROTO_ICMP),
        (LOAD_16, 34, IF_NOT_EQUAL, on_wire(0x0304)),
        (LOAD_8, 42, IF_NOT_EQUAL, 0x45), // The quoted packet.
        (LOAD_8, 51, IF_NOT_EQUAL, libc::IPPROTO_TCP),
    ];
    let mut code = vec![
        op(LOAD_32, 2, 1, 0, 0), // xdp_md.data
        op(LOAD_32, 3, 1, 4, 0), // xdp_md.data_end
    ];
    for (conditions, port_at) in [(&segment[..], 36), (&fragmentation_needed, 62)] {
        let first = code.len();
        code.extend([
            op(MOVE_REGISTER, 4, 2, 0, 0),
            op(ADD, 4, 0, 0, i32::from(port_at) + 2),
            op(IF_ABOVE_REGISTER, 4, 3, 0, 0),
        ]);
        for &(load, offset, condition, value) in for_this_address.iter().chain(conditions) {
            code.extend([op(load, 4, 2, offset, 0), op(condition, 4, 0, 0, value)]);
        }
        code.extend([
            op(LOAD_16, 4, 2, port_at, 0),
            op(LOAD_WIDE_CONSTANT, 5, PSEUDO_MAP_VALUE, 0, ports),
            op(0, 0, 0, 0, 0),
            op(ADD_REGISTER, 5, 4, 0, 0),
            op(LOAD_8, 4, 5, 0, 0),
            op(IF_EQUAL, 4, 0, 0, 1),
        ]);
        jump_to_end(&mut code[first..], &[IF_ABOVE_REGISTER, IF_NOT_EQUAL, IF_ANY_BIT]);
    }
    code.extend([op(MOVE, 0, 0, 0, XDP_PASS), op(EXIT, 0, 0, 0, 0)]);
    jump_to_end(&mut code, &[IF_EQUAL]);
    code.extend([
        op(LOAD_32, 2, 1, 16, 0), // xdp_md.rx_queue_index
        op(LOAD_WIDE_CONSTANT, 1, PSEUDO_MAP_FD, 0, map),
        op(0, 0, 0, 0, 0),
        op(MOVE, 3, 0, 0, XDP_PASS), // For a queue without a socket.
        op(CALL, 0, 0, 0, REDIRECT_MAP),
        op(EXIT, 0, 0, 0, 0),
    ]);
    code
}

/// Makes these kinds of jump lead to whatever follows `code`.
fn jump_to_end(code: &mut [Instruction], opcodes: &[u8]) {
    for (instruction, distance) in code.iter_mut().rev().zip(0..) {
        if opcodes.contains(&instruction.opcode) {
            instruction.offset = distance;
        }
    }
}

fn number(descriptor: &OwnedFd) -> u32 {
    descriptor.as_raw_fd() as u32
}

fn pointer<T>(to: *const T) -> [u32; 2] {
    let address = to.expose_provenance() as u64;
    [address as u32, (address >> 32) as u32]
}

/// Calls bpf(2) with the first fields of `union bpf_attr`; the kernel takes the rest as zero.
///
/// # Safety
/// Pointers among the attributes must be valid for the command.
unsafe fn bpf(command: i32, attributes: &[[u32; 2]]) -> io::Result<RawFd> {
    let bytes = size_of_val(attributes);
    // WHY: as above.
    // SAFETY: the commands of this file only read the attributes, and at most `bytes` of them.
    match unsafe { libc::syscall(libc::SYS_bpf, command, attributes.as_ptr(), bytes) } {
        -1 => Err(io::Error::last_os_error()),
        result => Ok(result as RawFd),
    }
}

/// # Safety
/// As for [`bpf`], and the command must return a new descriptor.
unsafe fn create(command: i32, attributes: &[[u32; 2]]) -> io::Result<OwnedFd> {
    // WHY: the descriptor must be closed with its owner.
    // SAFETY: guaranteed by the caller.
    unsafe { Ok(OwnedFd::from_raw_fd(bpf(command, attributes)?)) }
}
