"""An ext4 file system on a loop device, which can be frozen. No other file system is ever frozen."""

import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from ..network import call_libc
from ..processes import fail, run

# The image is a sparse file.
IMAGE_BYTES = 8 << 30
# From unshare(2).
CLONE_NEWNS = 0x2_0000
# Thaws when its input ends, and so also if this script is killed.
FREEZER = 'trap "" PIPE; fsfreeze --freeze "$0" || exit; echo frozen; read -r _; fsfreeze --unfreeze "$0"'


def isolate_mounts() -> None:
    """Hides this script's mounts from the host, so that they end with it. Call it before any thread starts."""
    call_libc("unshare", CLONE_NEWNS)
    run(["mount", "--make-rprivate", "/"])


class Disk:
    """Mounted at a new `directory`, until `stack` ends. Unmounting frees the loop device."""

    def __init__(self, stack: ExitStack, directory: Path) -> None:
        self.directory = directory
        image = directory.with_suffix(".img")
        with image.open("xb") as file:
            file.truncate(IMAGE_BYTES)
        run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=1,lazy_journal_init=1", image])
        directory.mkdir()
        stack.callback(self.unmount)
        run(["mount", "-o", "loop,noinit_itable", image, directory])
        (directory / "lost+found").rmdir()

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """Every write waits until this block ends. A process that waits for one cannot even be killed."""
        if not self.directory.is_mount():
            fail(f"{self.directory} is no longer a file system of its own", "do not unmount it during a run")
        command = ["sh", "-c", FREEZER, str(self.directory)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as child:
            assert child.stdin and child.stdout
            try:
                if not child.stdout.readline():
                    fail(f"cannot freeze {self.directory}", "see the message above")
                yield
            finally:
                child.stdin.close()
                child.wait()

    def unmount(self) -> None:
        """Lazily, because the helper process of a killed server can still have files open."""
        if self.directory.is_mount():
            run(["umount", "--lazy", self.directory])
