#!/usr/bin/python3
"""`conclave etcd convert`: each member converts its own configuration, and the results form one cell.

    etcd_convert_test.py [--only NAME]
"""
import contextlib
import json
import pathlib
import re
import socket
import ssl
import subprocess
import sys
import tempfile

from harness.cases import expect, run_chosen
from harness.cell import HOST, conclave_binary, free_ports, wait_for
from harness.certificates import Authority
from harness.children import child
from harness.commands import conclave
from harness.keys_cell import DEADLINE_S, UNAVAILABLE, Api, running_etcd


def convert(*arguments, code=0, stdout=subprocess.PIPE):
    done = subprocess.run([str(conclave_binary()), "etcd", "convert", *map(str, arguments)], stdout=stdout,
                          stderr=subprocess.PIPE, text=True, timeout=DEADLINE_S, check=False)
    expect(done.returncode == code, f"{arguments}: exit code {done.returncode}\n{done.stderr}")
    return done


def arguments_for(form, settings, tls, file):
    flat = settings | tls | {f"peer-{name}": value for name, value in tls.items()}
    if form == "flags":
        return ["--", *(f"--{name}={value}" for name, value in flat.items())]
    if form == "variables":
        file.write_text("".join(f'ETCD_{name.upper().replace("-", "_")}="{value}"\n' for name, value in flat.items()))
        return ["--env-file", file]
    file.write_text(json.dumps(settings | {"client-transport-security": tls, "peer-transport-security": tls}))
    return ["--config-file", file]


def listens(host, port):
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) == 0


def one_cell():
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        certificate, key = Authority(directory).sign("member")
        tls = {"cert-file": certificate, "key-file": key, "trusted-ca-file": str(directory / "authority.pem")}
        forms, ports = ("yaml", "flags", "variables"), free_ports(3)
        members = [(form, f"https://{HOST}:{port}") for form, port in zip(forms, free_ports(3))]
        for number, ((form, peer), port) in enumerate(zip(members, ports)):
            settings = {"name": form, "log-level": "error", "listen-peer-urls": peer,
                        "initial-cluster": ",".join(map("=".join, members[number:] + members[:number])),
                        "listen-client-urls": f"https://127.0.0.2:{port},https://{HOST}:{port}",
                        "advertise-client-urls": f"https://{HOST}:{port}"}
            toml = convert("--data-directory", directory / form, "--no-import",
                           *arguments_for(form, settings, tls, directory / "source")).stdout
            config = directory / f"{form}.toml"
            admin_port, = free_ports(1)
            config.write_text(re.sub(r"port = 218\d\n", f"port = {admin_port}\n", toml))
            command = [str(conclave_binary()), "server", "--config", str(config)]
            server = stack.enter_context(subprocess.Popen(child(command)))
            stack.callback(server.kill)

        anonymous, certified = (ssl.create_default_context(cafile=tls["trusted-ca-file"]) for _ in range(2))
        certified.load_cert_chain(certificate, key)
        Api(ports[0], certified).put(b"key", b"value")
        for port in ports:
            expect(Api(port, certified).get(b"key") == b"value", f"port {port} belongs to another cell")
            expect("code" in Api(port, anonymous).attempt("kv/range", key=b"key"), "a read without a certificate")
            expect(listens("127.0.0.2", port) and not listens("127.0.0.3", port), "it listens on other addresses")
        # The other replicas accept commands only on their own machines, so this one asks them.
        conclave("member", "can-stop", "1", "--servers", f"{HOST}:{admin_port}")


def awaits_import():
    """A converted cell answers nothing before it has etcd's keys."""
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        port, peer, admin_port = free_ports(3)
        toml = convert("--data-directory", directory / "data", "--", "--log-level=error",
                       f"--listen-client-urls=http://{HOST}:{port}", f"--listen-peer-urls=http://{HOST}:{peer}",
                       f"--initial-advertise-peer-urls=http://{HOST}:{peer}").stdout
        config = directory / "conclave.toml"
        config.write_text(re.sub(r"port = 218\d\n", f"port = {admin_port}\n", toml))
        server = stack.enter_context(subprocess.Popen(child([str(conclave_binary()), "server", "--config", config])))
        stack.callback(server.kill)
        source, copy = stack.enter_context(running_etcd(directory)), Api(port)
        source.put(b"key", b"value")

        def is_closed():
            answer = copy.attempt("kv/range", key=b"key")
            expect(answer.get("code") == UNAVAILABLE, f"an answer before the import: {answer}")
            return "await_import" in answer["message"]

        wait_for(is_closed, DEADLINE_S, "the cell waits for the import")
        conclave("etcd", "import", "--from", source.url, "--to", copy.url)
        expect(copy.get(b"key") == b"value", "the key was not imported")


def exit_codes():
    expect(not convert("--", "--peer-cert-allowed-cn=etcd", code=2).stdout, "a refused conversion has a result")
    convert("--ignore", "peer-cert-allowed-cn", "--", "--peer-cert-allowed-cn=etcd")
    expect("larger than" in convert("--env-file", "/dev/zero", code=2).stderr, "the input has no bound")
    with open("/dev/full", "wb") as full:
        convert("--", "--name=a", code=1, stdout=full)


if __name__ == "__main__":
    sys.exit(run_chosen({case.__name__: case for case in (one_cell, awaits_import, exit_codes)}, __doc__))
