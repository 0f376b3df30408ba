"""The web page has no import cycle, neither between files nor between folders."""
import graphlib
import pathlib
import re

PAGE = pathlib.Path(__file__).resolve().parent.parent / "src" / "page"


def imports():
    return {file.with_suffix(""): {(file.parent / name).resolve() for name in
                                   re.findall(r'from "(\.[^"]+)"', file.read_text())}
            for file in PAGE.rglob("*.ts*")}


def test_files():
    graph = imports()
    assert PAGE / "diagram" / "recording" in graph[PAGE / "diagram" / "parse"]
    graphlib.TopologicalSorter(graph).prepare()


def test_folders():
    folders = graphlib.TopologicalSorter()
    for file, others in imports().items():
        folders.add(file.parent, *({other.parent for other in others} - {file.parent}))
    folders.prepare()
