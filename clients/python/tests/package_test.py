"""The shape of the package."""
import ast
import graphlib
import importlib.util
import pathlib
import pickle
import tomllib

import pytest

from built import PACKAGE, conclave
from conclave.login import credentials_of
from conclave.v1 import lock_service_pb2 as pb


def test_imports_have_no_cycle():
    graph = {}
    for file in pathlib.Path(PACKAGE.name).rglob("*.py"):
        parts = file.relative_to(PACKAGE.name).with_suffix("").parts
        graph[".".join(parts).removesuffix(".__init__")] = [
            importlib.util.resolve_name("." * node.level + (node.module or node.names[0].name), ".".join(parts[:-1]))
            for node in ast.walk(ast.parse(file.read_text(), feature_version=(3, 8)))
            if isinstance(node, ast.ImportFrom) and node.level]
    assert "conclave.holding" in graph["conclave.lock"]
    graphlib.TopologicalSorter(graph).prepare()


def test_license_has_a_form_that_every_setuptools_accepts():
    """setuptools 77 deprecates the table and the classifiers, and earlier versions reject the SPDX string."""
    settings = tomllib.loads((pathlib.Path(__file__).parents[1] / "pyproject.toml").read_text())
    assert "license" in settings["project"]["dynamic"]
    assert not {"license", "license-files"} & {*settings["project"], *settings["tool"]["setuptools"]}
    assert "License ::" not in str(settings)


def test_empty_string_means_no_users():
    assert credentials_of("", "", users="") == []
    with pytest.raises(TypeError, match="must be a list"):
        credentials_of("", "", users="jane:secret")


def test_codes_are_those_of_the_protocol():
    assert {code.name: code.value for code in conclave.Code} == dict(pb.Code.items())


def test_names_of_the_gateway_are_imported_on_demand():
    assert all(hasattr(conclave, name) for name in conclave.__all__)
    assert conclave.errors.GatewayUnreachable is conclave.GatewayUnreachable


@pytest.mark.parametrize("error", [conclave.CallError(conclave.Code.NO_NODE, "/a"), conclave.SessionExpired("over"),
                                   conclave.LockLost("/a")])
def test_errors_can_leave_a_worker_process(error):
    copy = pickle.loads(pickle.dumps(error))
    assert (type(copy), copy.code, str(copy)) == (type(error), error.code, str(error))


def test_verifier_continues_after_a_restart():
    verifier = conclave.SequencerVerifier()
    assert verifier.accept("conclave-lock/1 s 2a /a b", "/a b", exclusive=False)
    restarted = conclave.SequencerVerifier(verifier.newest())
    assert not restarted.accept("conclave-lock/1 x 29 /a b", "/a b")
    assert restarted.accept("conclave-lock/1 x 2b /a b", "/a b")
