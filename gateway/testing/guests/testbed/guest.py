"""A guest under QEMU's software emulation: its hardware, its power, and commands in it.

Its only network is a bridge in a new namespace, into which this process moves too. Commands go through
a serial port to `agent`. The disks come from `images.py`.
"""

import base64
import ctypes
import shlex
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from scripts.rig.failure import Failure, require
from testbed.images import CACHE, DISK_ID, build_opt, call

TAP_ADDRESS = "10.77.0.1"
GUEST_ADDRESS = "10.77.0.2"
QUEUES = 4
MEMORY_MIB = 3072
COMMAND_TIMEOUT_S = 420
CLONE_NEWNET = 0x40000000
# The second line only saves time under emulation.
BOOT = f"""
    root=PARTUUID={DISK_ID:08x}-01 rootwait rw console=ttyS0 quiet panic=-1 net.ifnames=0 tsc=reliable no_timer_check
    mitigations=off nokaslr nowatchdog init_on_alloc=0 cryptomgr.notests transparent_hugepage=never
""".split()
AFTER_BOOT = f"""
    for it in /sys/block/nvme*; do read name <$it/device/serial; ln -sf ${{it##*/}} /dev/$name; done
    mount -o ro /dev/opt /opt
    mount -o noinit_itable /dev/data /data
    modprobe -a virtio_pci virtio_net
    ip link set lo up
    ip address add {GUEST_ADDRESS}/24 dev eth0
    ip link set eth0 up
"""


@dataclass(frozen=True)
class Machine:
    """What differs between guests. All have NVMe disks and virtio-net cards."""

    nodes: int = 1
    cores_per_node: int = 2
    threads_per_core: int = 1
    boot: str = ""
    systemd: bool = False
    queues_max: int = QUEUES
    cards: int = 1
    has_zero_copy: bool = False
    # A busy guest's clock then advances by 1 ns for each instruction, however slow the emulation is.
    has_slow_clock: bool = False


class Guest:
    def __init__(self, programs: Path, kernel: str, machine: Machine, folder: Path) -> None:
        self.programs = programs
        self.kernel = kernel
        self.machine = machine
        self.folder = folder
        self.qemu: subprocess.Popen[bytes] | None = None

    def power_on(self) -> None:
        """Boots from the disks as they are."""
        self.agent, serial_port = socket.socketpair()
        self.agent.settimeout(COMMAND_TIMEOUT_S)
        self.responses = self.agent.makefile("rb")
        with serial_port:
            descriptor = serial_port.fileno()
            command = ["setpriv", "--pdeathsig=KILL", *self._qemu_command(descriptor)]
            self.qemu = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.DEVNULL, pass_fds=[descriptor])
        self._read_response()
        self.check(AFTER_BOOT)

    def cut_power(self) -> None:
        """The page cache is lost. What the disks have received is kept, flushed or not."""
        if self.qemu:
            self.qemu.kill()
            self.qemu.wait()
            self.qemu = None
            self.responses.close()
            self.agent.close()

    def run(self, script: str) -> tuple[int, str]:
        """The exit code and the output of a Bash script, run as root."""
        require(self.qemu, "the guest is off")
        self.agent.sendall(base64.b64encode(script.encode()) + b"\n")
        code, _, output = self._read_response().partition(b" ")
        return int(code), base64.b64decode(output).decode(errors="replace")

    def check(self, script: str) -> str:
        """The output of a script of which each command must succeed."""
        code, output = self.run(f"set -e; trap 'echo \"failed: $BASH_COMMAND\"' ERR\n{script}")
        last_line = output.strip().rpartition("\n")[2]
        require(code == 0, f"exit code {code}; {last_line}\n{output}")
        return output

    def write(self, path: str, text: str) -> None:
        self.check(f"mkdir -p {Path(path).parent}; printf %s {shlex.quote(text)} >{path}")

    def _read_response(self) -> bytes:
        try:
            line = self.responses.readline()
        except OSError:
            line = b""
        if not line:
            self.cut_power()
            console = (self.folder / "console").read_text(errors="replace")
            raise Failure(f"the guest does not respond; its console ends with:\n{console[-3000:]}")
        return line

    def _qemu_command(self, agent_descriptor: int) -> list[str]:
        machine = self.machine
        words = "qemu-system-x86_64 -nodefaults -display none -no-reboot -machine q35 -accel tcg,thread=single"
        # QEMU 7.2 corrupts the flags after CMPXCHG16B, which stops Linux 6.12.
        words += f" -cpu Westmere,-cx16 -m {MEMORY_MIB // machine.nodes * machine.nodes}"
        words += f" -smp sockets={machine.nodes},cores={machine.cores_per_node},threads={machine.threads_per_core}"
        words += f" -serial file:console -chardev socket,id=agent,fd={agent_descriptor} -serial chardev:agent"
        if machine.has_slow_clock:
            words += " -icount shift=0"
        for node in range(machine.nodes):
            words += f" -object memory-backend-ram,id=memory{node},size={MEMORY_MIB // machine.nodes}M"
            words += f" -numa node,nodeid={node},memdev=memory{node} -numa cpu,node-id={node},socket-id={node}"
        for disk in ("root", "opt", "data"):
            words += f" -drive file={disk}.img,format=raw,if=none,id={disk},cache=unsafe"
            words += f" -device nvme,drive={disk},serial={disk}"
        queues = machine.queues_max
        for card in range(machine.cards):
            words += f" -netdev tap,id=net{card},ifname=tap{card},script=no,downscript=no,queues={queues}"
            words += f" -device virtio-net-pci,netdev=net{card},mq=on,vectors={2 * queues + 2},romfile="
            if machine.has_zero_copy:
                # virtio-net refuses zero-copy unless the card makes it use the kernel's DMA API.
                words += ",iommu_platform=on,disable-legacy=on"
        boot = [*BOOT, machine.boot]
        if not machine.systemd:
            boot.append("init=/sbin/guest-agent")
        return [*words.split(), "-kernel", f"{CACHE}/vmlinuz-{self.kernel}", "-append", " ".join(boot)]


@contextmanager
def new_guest(programs: Path, kernel: str, machine: Machine) -> Iterator[Guest]:
    """A guest with new disks, still switched off. Call `build_root` first: it needs the network."""
    with tempfile.TemporaryDirectory(prefix="portcullis-guest-") as work:
        folder = Path(work)
        call("cp", "--sparse=always", CACHE / "root.img", folder)
        build_opt(programs, folder / "opt.img")
        call("mkfs.ext4", "-q", folder / "data.img", "16G")
        enter_network_namespace(machine.cards)
        guest = Guest(programs, kernel, machine, folder)
        try:
            yield guest
        finally:
            guest.cut_power()


def enter_network_namespace(cards: int) -> None:
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")
    call("ip", "link", "add", "switch", "up", "type", "bridge", "mcast_snooping", "0")
    call("ip", "address", "add", f"{TAP_ADDRESS}/24", "dev", "switch")
    for card in range(cards):
        call("ip", "tuntap", "add", f"tap{card}", "mode", "tap", "multi_queue")
        call("ip", "link", "set", f"tap{card}", "master", "switch", "up")


def parse_cpus(text: str) -> set[int]:
    """A list of the kernel, such as `0-1,4`."""
    ranges = (part.partition("-") for part in text.strip().split(","))
    return {cpu for first, _, last in ranges for cpu in range(int(first), int(last or first) + 1)}
