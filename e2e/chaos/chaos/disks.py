"""A broker's disk: an ext4 image on a loop device, which can lose power, hang and fill up."""

import errno
import fcntl
import os
import shutil
import struct
import time
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .system import HarnessError, execute, now

_SIZE = "1G"
_LOOP_MAJOR = 7
# From <linux/ext4.h> and <linux/fs.h>.
_EXT4_IOC_SHUTDOWN = 0x8004587D
_EXT4_GOING_FLAGS_NOLOGFLUSH = 2
_FIFREEZE = 0xC0045877
_FITHAW = 0xC0045878


class Disk:
    def __init__(self, mount_point: Path) -> None:
        self.mount_point = mount_point
        self.data_dir = mount_point / "data"
        # A broker detects a power loss by a change of the kernel's boot id.
        self.boot_id_file = mount_point.with_suffix(".boot_id")
        self._image = mount_point.with_suffix(".img")
        self._snapshot = mount_point.with_suffix(".snapshot")
        mount_point.mkdir()
        execute("mkfs.ext4", "-q", "-m", 0, self._image, _SIZE)
        self._mount()

    def fail(self) -> None:
        """Discards all unsynced writes, and fails every further call until `reboot`."""
        with self._open() as descriptor:
            flags = struct.pack("I", _EXT4_GOING_FLAGS_NOLOGFLUSH)
            fcntl.ioctl(descriptor, _EXT4_IOC_SHUTDOWN, flags)

    def reboot(self) -> None:
        execute("umount", self.mount_point)
        self._mount()

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """Blocks all writes, like a detached network volume."""
        with self._open() as descriptor:
            try:
                fcntl.ioctl(descriptor, _FIFREEZE)
                yield
            finally:
                fcntl.ioctl(descriptor, _FITHAW)

    @contextmanager
    def filled(self, free_bytes: int) -> Iterator[None]:
        """With no free bytes, it also takes the reserve that the broker then releases."""
        path = self.mount_point / "ballast"
        with path.open("ab", buffering=0) as ballast:
            # The margin is for the file's own extent blocks and the broker's concurrent writes.
            size = shutil.disk_usage(path).free - max(free_bytes, 8 << 20)
            os.posix_fallocate(ballast.fileno(), 0, size)
            deadline = now() + 3
            while free_bytes == 0 and now() < deadline:
                try:
                    ballast.write(bytes(64 << 10))
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
                    time.sleep(0.05)
        yield
        path.unlink()

    def wipe(self) -> None:
        if self.data_dir.exists():
            shutil.rmtree(self.data_dir)
        self._sync()

    def take_snapshot(self) -> None:
        execute("cp", "--archive", "--sparse=always", self.data_dir, self._snapshot)

    def restore_snapshot(self) -> None:
        self.wipe()
        execute("mv", self._snapshot, self.data_dir)
        self._sync()

    def _sync(self) -> None:
        execute("sync", "--file-system", self.mount_point)

    def _mount(self) -> None:
        self.boot_id_file.write_text(f"{uuid.uuid4()}\n")
        execute("mount", "-o", "loop", self._image, self.mount_point)

    @contextmanager
    def _open(self) -> Iterator[int]:
        """Opens the file system for an ioctl, which must never reach one of the machine's own."""
        descriptor = os.open(self.mount_point, os.O_RDONLY)
        try:
            is_loop = os.major(os.fstat(descriptor).st_dev) == _LOOP_MAJOR
            if not (is_loop and self.mount_point.is_mount()):
                raise HarnessError(f"{self.mount_point} is not a mounted image")
            yield descriptor
        finally:
            os.close(descriptor)
