"""A library for LD_PRELOAD that kills its process at a chosen step: the moment before or after a rename.

The file `kill-at` in the working directory has the number of the step. Steps are counted only while that file exists,
and the process removes it before it dies.
"""
import pathlib
import subprocess

SOURCE = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
static _Atomic int steps;
static void step(const char* name) {
  if (steps == 0 && !(IS_FIRST)) return;
  FILE* file = fopen("kill-at", "r");
  if (!file) return;
  const int now = ++steps;
  int at = 0;
  if (fscanf(file, "%d", &at) == 1 && at == now && unlink("kill-at") == 0) {
    fprintf(stderr, "killed at step %d, which concerns %s\n", now, name);
    kill(getpid(), SIGKILL);
  }
  fclose(file);
}
#define AROUND(call, ...) \
  step(from); \
  const int result = ((__typeof__(&call))dlsym(RTLD_NEXT, #call))(__VA_ARGS__); \
  return step(from), result
int renameat(int a, const char* from, int b, const char* to) { AROUND(renameat, a, from, b, to); }
int rename(const char* from, const char* to) { AROUND(rename, from, to); }
#ifdef REMOVALS
int remove(const char* from) { AROUND(remove, from); }
int unlinkat(int a, const char* from, int flags) { AROUND(unlinkat, a, from, flags); }
#endif
"""


def build_killer(directory: pathlib.Path, *first: str, removals: bool = False) -> str:
    """Returns the path of the library. Steps count from the first file whose name contains one of `first`.

    With `removals`, the moments before and after a file is removed are steps too.
    """
    library = str(directory / "killer.so")
    is_first = " || ".join(f'strstr(name, "{text}")' for text in first)
    subprocess.run(["cc", "-shared", "-fPIC", f"-DIS_FIRST={is_first}", *(["-DREMOVALS"] if removals else []),
                    "-xc", "-", "-o", library], input=SOURCE, text=True, check=True)
    return library
