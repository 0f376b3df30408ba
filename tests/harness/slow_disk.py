"""Delays a replica's syncs by 200 ms while its directory has a file `slow`, and blocks them while it has `hang`.

While it has `read-only`, durable writes fail. While it has `no-snapshots`, the server has no space for snapshots.
"""
import pathlib
import subprocess

from harness.cell import Cell

SLOW_DISK = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <unistd.h>
static void delay(void) {
  while (access(getenv("HANG_FILE") ?: "hang", F_OK) == 0) usleep(10000);
  if (access("slow", F_OK) == 0) usleep(200000);
}
int fdatasync(int fd) {
  char thread[16] = "";
  prctl(PR_GET_NAME, thread);
  if (strcmp(thread, "snapshots") == 0 && access("no-snapshots", F_OK) == 0) return errno = ENOSPC, -1;
  delay();
  if (access("read-only", F_OK) == 0) return errno = EROFS, -1;
  return ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(fd);
}
ssize_t pwritev2(int fd, const struct iovec* parts, int count, off_t at, int flags) {
  delay();
  if (access("read-only", F_OK) == 0) return errno = EROFS, -1;
  return ((__typeof__(&pwritev2))dlsym(RTLD_NEXT, "pwritev2"))(fd, parts, count, at, flags);
}
"""


def slow_disk_library(directory: pathlib.Path) -> pathlib.Path:
    library = directory / "slow_disk.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library], input=SLOW_DISK, text=True, check=True)
    return library


def preload_slow_disk(cell: Cell) -> None:
    """Takes effect when the replicas start."""
    cell.variables["LD_PRELOAD"] = slow_disk_library(cell.directory)
