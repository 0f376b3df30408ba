"""What pyproject.toml cannot say: the version is that of the repository, and the stubs of the protocols are
made when the package is built.

By grpcio-tools, or where that is not (pip install --no-build-isolation) by Debian's protobuf-compiler and
protobuf-compiler-grpc. An sdist brings along what stands elsewhere in the repository.
"""
import importlib.metadata
import pathlib
import re
import shutil
import subprocess
from typing import List

from setuptools import setup
from setuptools.command.build_py import build_py
from setuptools.command.sdist import sdist

HERE = pathlib.Path(__file__).resolve().parent
UNPACKED = (HERE / "PKG-INFO").exists()  # from an sdist
ROOT = HERE if UNPACKED else HERE.parents[1]
BUILD = ROOT / "build/pip"  # as all that is built
PROTOCOLS = ["src/services/gateway/core/lock_service.proto", "src/wire/chubby/chubby.proto"]
STUBS = "conclave/v1"


class BuildWithStubs(build_py):
    def run(self) -> None:
        super().run()
        folder = pathlib.Path(self.build_lib)
        (folder / STUBS).mkdir(parents=True, exist_ok=True)
        command = ["protoc", f"--python_out={folder}", f"--grpc_python_out={folder}"]
        for protocol in (ROOT / each for each in PROTOCOLS):
            command += [f"--proto_path={STUBS}={protocol.parent}", f"{STUBS}/{protocol.name}"]
        try:
            from grpc_tools import protoc
        except ImportError:
            plugin = shutil.which("grpc_python_plugin")
            if plugin is None or shutil.which("protoc") is None:
                raise SystemExit("conclave: the stubs need grpcio-tools, or protoc and grpc_python_plugin "
                                 "(Debian: protobuf-compiler, protobuf-compiler-grpc)") from None
            subprocess.run([*command, f"--plugin=protoc-gen-grpc_python={plugin}"], check=True)
        else:
            if protoc.main(command):
                raise RuntimeError("could not generate the gRPC stubs")
        (folder / STUBS / "chubby_pb2_grpc.py").unlink()  # That protocol has no gRPC service.


class Sdist(sdist):
    def make_release_tree(self, base_dir: str, files: List[str]) -> None:
        super().make_release_tree(base_dir, files)
        for protocol in PROTOCOLS:
            copy = pathlib.Path(base_dir, protocol)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(ROOT / protocol, copy)


def version() -> str:
    where, line = ROOT / "CMakeLists.txt", r"project\(conclave VERSION ([\d.]+)"
    if UNPACKED:
        where, line = HERE / "PKG-INFO", r"^Version: (.+)$"
    found = re.search(line, where.read_text(encoding="utf-8"), re.MULTILINE)
    assert found
    return found.group(1)


def dependencies() -> List[str]:
    """Stubs need what runs beside the program that made them. Only Session imports grpcio, but programs that use it
    rely on this package to install it."""
    try:
        needed = importlib.metadata.requires("grpcio-tools") or []
    except importlib.metadata.PackageNotFoundError:
        return ["grpcio", "protobuf"]
    return [each for each in needed if each.startswith(("grpcio", "protobuf"))]


BUILD.mkdir(parents=True, exist_ok=True)
# No form of `license` in pyproject.toml suits every setuptools. Version 77 deprecates the table, and earlier versions,
# which Debian 12 and Python 3.8 have, reject the SPDX string.
setup(version=version(), license="Apache-2.0", install_requires=dependencies(),
      cmdclass={"build_py": BuildWithStubs, "sdist": Sdist},
      options={"build": {"build_base": str(BUILD)}, "egg_info": {"egg_base": str(BUILD)}})
