"""Builds the disks of a guest: a cached Debian 12 root with its kernels, and /opt with our programs.

Packages come from this host's apt sources, and the newest kernel from Debian 13's backports on the
same mirror. Nothing is installed on the host.
"""

import fcntl
import hashlib
import os
import re
import shutil
import struct
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[4]
CACHE = PROJECT / os.environ.get("CARGO_TARGET_DIR", "target") / "tools/guests"
STABLE_KERNELS = {"6.1": "linux-image-cloud-amd64", "6.12": "linux-image-6.12-cloud-amd64"}
# Without a minor version, which rises in the backports.
NEWEST_KERNEL = "7"
KERNELS = [*STABLE_KERNELS, NEWEST_KERNEL]
BACKPORTS = "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {mirror} trixie-backports main\n"
PACKAGES = """
    base-files base-passwd bash dash coreutils diffutils findutils grep sed mawk tar gzip hostname util-linux libc-bin
    sysvinit-utils usr-is-merged systemd-sysv udev kmod iproute2 ethtool procps e2fsprogs python3 strace
""".split()
ROOT_MIB = 2048
DISK_ID = 0x600DD15C
AGENT = Path(__file__).with_name("agent")
AGENT_UNIT = "[Service]\nExecStart=/sbin/guest-agent\n\n[Install]\nWantedBy=multi-user.target\n"
# Replaces the packages' scripts, which would take most of the time. The imports compile bytecode.
CONFIGURE = """
    for it in passwd group; do cp /usr/share/base-passwd/$it.master /etc/$it; done
    ln -s mawk /usr/bin/awk
    mkdir -p /opt /data
    echo guest >/etc/hostname
    touch /etc/fstab
    printf '%032d\\n' 1 >/etc/machine-id
    ldconfig
    systemctl --quiet enable guest-agent
    systemctl --quiet mask getty.target timers.target systemd-firstboot ldconfig systemd-hwdb-update
    systemctl --quiet mask systemd-udev-trigger systemd-journal-catalog-update
    env -i python3 -c 'import argparse, glob, json, subprocess, tempfile'
"""


def call(*words: str | Path, cwd: Path | None = None) -> str:
    return subprocess.run(words, cwd=cwd, check=True, text=True, stdout=subprocess.PIPE).stdout


def build_root() -> None:
    """Fills the cache, unless this version of the recipe has done so."""
    recipe = hashlib.sha256(Path(__file__).read_bytes() + AGENT.read_bytes()).hexdigest()
    stamp = CACHE / "recipe"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "lock", "w") as lock, tempfile.TemporaryDirectory(dir=CACHE) as work:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if stamp.exists() and stamp.read_text() == recipe:
            return
        stamp.unlink(missing_ok=True)
        root = Path(work, "root")
        unpack(download(Path(work)), root)
        shutil.copy(AGENT, root / "sbin/guest-agent")
        (root / "etc/systemd/system/guest-agent.service").write_text(AGENT_UNIT)
        call("chroot", root, "bash", "-ec", CONFIGURE)
        for version in KERNELS:
            (modules,) = root.glob(f"usr/lib/modules/{version}.*")
            call("chroot", root, "depmod", modules.name)
            kernel = modules / "vmlinuz" if version == NEWEST_KERNEL else root / f"boot/vmlinuz-{modules.name}"
            kernel.rename(CACHE / f"vmlinuz-{version}")
        image = Path(work, "root.img")
        write_partitioned_disk(root, image)
        image.rename(CACHE / image.name)
        stamp.write_text(recipe)


def build_opt(programs: Path, image: Path) -> None:
    """The server and tune-host in /opt/bin, and scripts/packaging in /opt/packaging."""
    with tempfile.TemporaryDirectory() as work:
        opt = Path(work)
        (opt / "bin").mkdir()
        call("strip", "--strip-debug", "-o", opt / "bin/portcullis", programs / "portcullis")
        shutil.copy(PROJECT / "scripts/tune-host", opt / "bin")
        shutil.copytree(PROJECT / "scripts/packaging", opt / "packaging")
        call("chmod", "-R", "a+rX", opt)
        call("mkfs.ext4", "-q", "-O", "^has_journal", "-d", opt, image, "1G")


def download(work: Path) -> list[Path]:
    """The packages with all their dependencies, and the kernels without theirs."""
    (work / "partial").mkdir()
    (work / "status").touch()
    options = [
        f"--option=Dir::State::status={work}/status",
        f"--option=Dir::Cache::archives={work}",
        f"--option=Dir::Cache::pkgcache={work}/cache",
        "--option=Debug::NoLocking=1",
        "--option=APT::Sandbox::User=root",
    ]
    call("apt-get", *options, "install", "-qq", "--download-only", "--no-install-recommends", *PACKAGES)
    dependencies = call("apt-cache", *options, "depends", *STABLE_KERNELS.values())
    call("apt-get", *options, "download", "-qq", *re.findall(r"Depends: (linux-image-\S+)", dependencies), cwd=work)
    download_newest_kernel(work, options)
    return sorted(work.glob("*.deb"))


def download_newest_kernel(work: Path, options: list[str]) -> None:
    """With package lists of its own, so that the host's apt never sees the backports."""
    mirror = call("apt-get", "indextargets", "--format=$(REPO_URI)", "Label: Debian").split()[0]
    (work / "backports.list").write_text(BACKPORTS.format(mirror=mirror))
    (work / "lists/partial").mkdir(parents=True)
    options = [
        *options,
        f"--option=Dir::Etc::sourcelist={work}/backports.list",
        "--option=Dir::Etc::sourceparts=-",
        f"--option=Dir::State::lists={work}/lists",
        f"--option=Dir::Cache::srcpkgcache={work}/source-cache",
    ]
    call("apt-get", *options, "update", "-qq", "--error-on=any")
    dependencies = call("apt-cache", *options, "depends", "--recurse", "--important", "linux-image-cloud-amd64")
    parts = set(re.findall(r"Depends: (linux-(?:base|binary|modules)-\d\S+)", dependencies))
    call("apt-get", *options, "download", "-qq", *parts, cwd=work)


def unpack(packages: list[Path], root: Path) -> None:
    for name in ("bin", "sbin", "lib", "lib64"):
        (root / "usr" / name).mkdir(parents=True)
        (root / name).symlink_to(f"usr/{name}")
    script = 'dpkg-deb --fsys-tarfile "$0" | tar -x --keep-directory-symlink --exclude=./usr/share/{doc,man,locale}'
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda package: call("bash", "-o", "pipefail", "-c", script, package, cwd=root), packages))


def write_partitioned_disk(root: Path, image: Path) -> None:
    """A disk with one partition, which the kernel finds by the disk's id without an initramfs."""
    call("mkfs.ext4", "-q", "-E", f"offset={1 << 20}", "-d", root, image, f"{ROOT_MIB}M")
    os.truncate(image, (ROOT_MIB + 1) << 20)
    with open(image, "r+b") as file:
        # The master boot record: id, partition type, first sector, number of sectors, signature.
        file.seek(440)
        file.write(struct.pack("<I2x4xB3xII48xH", DISK_ID, 0x83, 2048, ROOT_MIB * 2048, 0xAA55))
