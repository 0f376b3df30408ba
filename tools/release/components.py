"""The packages that a release contains code from: their licences, and their list in SPDX 2.3."""
import dataclasses
import json
import pathlib
import platform
import re
import shutil
import subprocess
import uuid
from collections.abc import Iterable
from typing import Any
from urllib.parse import quote

# These are compiled into the programs, so no shared library names them.
COMPILED_IN = ("libcli11-dev", "libtomlplusplus-dev", "nlohmann-json3-dev", "node-preact")
BOOST_HEADER = pathlib.Path("/usr/include/boost/version.hpp")  # libtorrent's headers use Boost
# The compiler is newer than Debian's, so dpkg does not know its runtime libraries. Debian's copy has the same terms.
GCC_RUNTIME = "gcc-runtime"
GCC_LIBRARIES = ("libstdc++.so.6", "libgcc_s.so.1", "libatomic.so.1")
GCC_TERMS = "libstdc++6"
COMMON_LICENCE = re.compile(r"/usr/share/common-licenses/([\w.-]*\w)")


@dataclasses.dataclass(frozen=True, order=True)
class Component:
    name: str
    version: str
    architecture: str
    source: str  # the source package and its version


def dpkg_query(*arguments: str) -> str:
    return subprocess.run(["dpkg-query", *arguments], capture_output=True, text=True, check=False).stdout


def gcc_runtime(build: pathlib.Path) -> Component:
    """Returns the runtime of the compiler that this build directory uses."""
    compiler = re.findall(r"(?m)^CMAKE_CXX_COMPILER:\w+=(.+)$", (build / "CMakeCache.txt").read_text())[0]
    version = subprocess.run([compiler, "-dumpfullversion"], capture_output=True, text=True, check=True).stdout.strip()
    return Component(GCC_RUNTIME, version, platform.machine(), f"GCC {version}")


def owner(file: pathlib.Path) -> str:
    """The package that installed this file. dpkg may know it under /lib where the file is under /usr/lib."""
    if file.name in GCC_LIBRARIES:
        return GCC_RUNTIME
    path = str(file.resolve())
    found = dpkg_query("--search", path, path.removeprefix("/usr"))
    if not found:
        raise RuntimeError(f"{file} belongs to no Debian package, so its licence is not known")
    return found.partition(": ")[0]


def components_of(build: pathlib.Path, libraries: Iterable[pathlib.Path]) -> list[Component]:
    names = {owner(file) for file in (*libraries, BOOST_HEADER)} - {GCC_RUNTIME} | set(COMPILED_IN)
    fields = r"${Package}\t${Version}\t${Architecture}\t${source:Package} ${source:Version}\n"
    lines = dpkg_query("--show", f"--showformat={fields}", *names).splitlines()
    if len(lines) != len(names):
        raise RuntimeError(f"dpkg does not know all of these packages: {' '.join(sorted(names))}")
    return sorted([gcc_runtime(build), *(Component(*line.split("\t")) for line in lines)])


def copy_licences(components: list[Component], folder: pathlib.Path) -> None:
    """Debian's copyright files refer to the full texts in common-licenses, so those are copied too."""
    (folder / "common-licenses").mkdir(parents=True)
    for component in components:
        package = GCC_TERMS if component.name == GCC_RUNTIME else component.name
        copy = shutil.copyfile(f"/usr/share/doc/{package}/copyright", folder / f"{component.name}.txt")
        for name in COMMON_LICENCE.findall(copy.read_text(errors="replace")):
            text = pathlib.Path("/usr/share/common-licenses", name)
            if text.exists():
                shutil.copyfile(text, folder / "common-licenses" / name)


def spdx_package(component: Component) -> dict[str, Any]:
    system = platform.freedesktop_os_release()
    purl = (f"pkg:deb/{system['ID']}/{quote(component.name)}@{quote(component.version)}"
            f"?arch={component.architecture}&distro={system['ID']}-{system.get('VERSION_ID', 'unstable')}")
    supplier = f"Organization: {system['NAME']}"
    source = f"the source package {component.source} of {system['PRETTY_NAME']}"
    if component.name == GCC_RUNTIME:
        purl, supplier, source = f"pkg:generic/gcc@{component.version}", "NOASSERTION", component.source
    return {"SPDXID": f"SPDXRef-{component.name.replace('+', 'p')}", "name": component.name,
            "versionInfo": component.version, "supplier": supplier,
            "downloadLocation": "NOASSERTION", "filesAnalyzed": False,
            "sourceInfo": f"built from {source}",
            "licenseDeclared": "NOASSERTION", "licenseComments": f"The terms are in licenses/{component.name}.txt.",
            "externalRefs": [{"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl",
                              "referenceLocator": purl}]}


def spdx(build_name: str, created: str, components: list[Component]) -> str:
    own = {"SPDXID": "SPDXRef-conclave", "name": "conclave", "versionInfo": build_name, "filesAnalyzed": False,
           "downloadLocation": "NOASSERTION", "licenseDeclared": "Apache-2.0"}
    packages = [spdx_package(component) for component in components]
    relations = [("SPDXRef-DOCUMENT", "DESCRIBES", own), *(("SPDXRef-conclave", "CONTAINS", one) for one in packages)]
    return json.dumps({
        "spdxVersion": "SPDX-2.3", "dataLicense": "CC0-1.0", "SPDXID": "SPDXRef-DOCUMENT",
        "name": f"conclave-{build_name}",
        "documentNamespace": uuid.uuid5(uuid.NAMESPACE_URL, json.dumps([own, packages])).urn,
        "creationInfo": {"created": created, "creators": [f"Tool: conclave-{build_name}"]},
        "packages": [own, *packages],
        "relationships": [{"spdxElementId": subject, "relationshipType": kind, "relatedSpdxElement": one["SPDXID"]}
                          for subject, kind, one in relations]}, indent=1) + "\n"
