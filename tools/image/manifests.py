#!/usr/bin/python3
"""Renders the chart into the plain manifests of packaging/kubernetes. `./dev image --manifests` calls it."""
import pathlib
import re
import subprocess

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging"
PLAIN = "passwordSecret=conclave-super,backup.enabled=true"
VALUES = {"conclave.yaml": PLAIN,
          "conclave-full.yaml": f"{PLAIN},tls.enabled=true,tls.issuer.name=conclave,serviceMonitor.enabled=true"}


def rendered(name: str) -> str:
    text = subprocess.check_output(["helm", "template", "conclave", PACKAGING / "helm/conclave", "--namespace=conclave",
                                    f"--set={VALUES[name]}"], text=True)
    return ("# Made from the chart by `./dev image --manifests`. docs/operate/containers.md says how to use it.\n" +
            re.sub(r"^(# Source: .*)?\n", "", text, flags=re.MULTILINE))


if __name__ == "__main__":
    for file in VALUES:
        (PACKAGING / "kubernetes" / file).write_text(rendered(file))
