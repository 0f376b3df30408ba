#!/usr/bin/python3
"""Makes one file of the sources of the page (src/page), and of that a C++ source.

usage: page.py SOURCES OUT.cc ESBUILD PREACT.js

esbuild bundles app/main.tsx and app/page.css, with Preact; both are put into page.html. Fails if the page is larger
than its budget, or if a source makes markup of text.
"""
from __future__ import annotations

import base64
import gzip
import hashlib
import re
import subprocess
import sys
from pathlib import Path

BYTES_MAX = 60 << 10  # as gzip
MARKUP = re.compile(r"[iI]nnerHTML|outerHTML\s*=|insertAdjacentHTML|createContextualFragment|document\.write")


def bundled(entry: Path, esbuild: str, preact: str) -> str:
    """One file of it and all that it imports."""
    command = [esbuild, str(entry), "--bundle", "--minify", "--charset=utf8", "--target=es2022", "--jsx-factory=h",
               "--log-level=warning", "--legal-comments=none", f"--alias:preact={preact}"]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def hash_of(text: str) -> str:
    """As a content security policy names it."""
    return "sha256-" + base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()


def page_of(sources: Path, esbuild: str, preact: str) -> tuple[str, str, str]:
    """The page, and the script and the style in it."""
    script = bundled(sources / "app/main.tsx", esbuild, preact).replace("</script", "<\\/script")
    style = bundled(sources / "app/page.css", esbuild, preact)
    page = (sources / "page.html").read_text(encoding="utf-8")
    page = page.replace("<style></style>", f"<style>{style}</style>")
    return page.replace("<script></script>", f"<script>{script}</script>"), script, style


def main() -> int:
    sources, out = Path(sys.argv[1]), Path(sys.argv[2])
    for source in sorted(sources.rglob("*.ts*")):
        if found := MARKUP.search(source.read_text(encoding="utf-8")):
            print(f"{source}: {found[0]}: texts of users must stay text", file=sys.stderr)
            return 1
    page, script, style = page_of(sources, *sys.argv[3:5])
    packed = gzip.compress(page.encode(), 9, mtime=0)
    if len(packed) > BYTES_MAX:
        print(f"the page has {len(packed)} bytes as gzip, and {BYTES_MAX} are allowed", file=sys.stderr)
        return 1
    numbers = re.sub(r"(.{1,110},)", r"\1\n", ",".join(map(str, packed)))
    out.parent.mkdir(parents=True, exist_ok=True)
    out.write_text(f"""#include "page/content.h"

namespace conclave::page {{
namespace {{
constexpr unsigned char kBytes[] = {{
{numbers}}};
}}
const std::string_view kPacked(reinterpret_cast<const char*>(kBytes), sizeof kBytes);
const std::string_view kScriptHash = "{hash_of(script)}";
const std::string_view kStyleHash = "{hash_of(style)}";
}}  // namespace conclave::page
""", encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
