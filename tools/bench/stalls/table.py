"""The results as a Markdown table, and the exit code."""
from trial import Result

TURN_LIMIT_MS = 10
FAILED, MISSED = 1, 3
Row = dict[str, Result]  # by system


def misses_target(result: Result) -> bool:
    return bool(result.elections or (result.turn and result.turn.cpu_ms > TURN_LIMIT_MS))


def number(value: float | None, digits: int, bold: bool = False) -> str:
    text = "" if value is None else f"{value:,.{digits}f}"
    return f"**{text}**" if bold else text


def cells(result: Result | None, is_conclave: bool) -> list[str]:
    result = result or Result()
    common = [number(result.p99_ms, 1), number(result.elections, 0, is_conclave and bool(result.elections)),
              "**failed**" if result.error else number(result.seconds, 2)]
    if not is_conclave:
        return common
    turn = result.turn
    return [number(turn.cpu_ms, 1, turn.cpu_ms > TURN_LIMIT_MS) if turn else "", turn.job if turn else "", *common]


def table(rows: dict[tuple[str, int], Row], titles: dict[str, str]) -> str:
    """`rows` are keyed by operation and size, and `titles` by system."""
    lines = [["operation", "N", "longest turn, ms of CPU", "its job", "writer's p99, ms", "elections", "seconds",
              "peer", "writer's p99, ms", "elections", "seconds"],
             ["---", "---:", "---:", "---", *["---:"] * 3, "---", *["---:"] * 3]]
    for (operation, size), row in rows.items():
        peer = next((system for system in row if system != "conclave"), "")
        lines.append([operation, f"{size:,}", *cells(row.get("conclave"), True), titles.get(peer, peer),
                      *cells(row.get(peer), False)])
    failures = [f"- {operation} at {size:,} failed on {titles.get(system, system)}: {result.error.splitlines()[0]}\n"
                for (operation, size), row in rows.items() for system, result in row.items() if result.error]
    return "".join(f"| {' | '.join(line)} |\n" for line in lines) + "".join(["\n", *failures] if failures else [])


def exit_code(rows: list[Row]) -> int:
    if any(result.error for row in rows for result in row.values()):
        return FAILED
    return MISSED if any(misses_target(row["conclave"]) for row in rows if "conclave" in row) else 0
