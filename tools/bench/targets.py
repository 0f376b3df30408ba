"""What Conclave has to reach, and whether a comparison shows that it does."""
import dataclasses

from systems import SYSTEMS


@dataclasses.dataclass(frozen=True)
class Target:
    """A bound for the median of a measure, or of one of its details."""
    measure: str
    at_least: float = None
    at_most: float = None
    figure: str = ""     # default: the measure's
    versus: str = ""     # a system: the bound is for the figure divided by that system's, within a round
    worst: bool = False  # for the worst run, not the median


TARGETS = (
    Target("write", at_least=7, versus="zookeeper"),
    Target("write", at_least=0.4, versus="roofline"),
    Target("write", at_most=1.25, versus="raft"),
    Target("write", at_most=1.25, versus="zab"),
    Target("write", at_most=18, figure="servers_cpu_us_per_op"),
    Target("write100", at_least=5, versus="zookeeper"),
    Target("create", at_least=5, versus="zookeeper"),
    Target("latency", at_most=1.4, versus="roofline"),
    Target("write16", at_least=3, versus="zookeeper"),
    Target("read", at_least=8, versus="zookeeper"),
    Target("read", at_most=3, figure="servers_cpu_us_per_op"),
    Target("half", at_most=5, figure="p99_over_p50"),
    Target("snapshot", at_most=5, figure="p99_over_p50"),
    Target("catchup", at_most=5, figure="p99_over_p50"),
    Target("kill", at_most=250),
    Target("kill", at_most=500, worst=True),
    Target("stop", at_most=250),
    Target("stop", at_most=500, worst=True),
    Target("tree", at_most=120, figure="bytes_beyond"),
    Target("tree", at_most=1 / 6, versus="zookeeper"),
    Target("idle", at_most=6),
    Target("idle", at_most=3, figure="sessions_core_percent"),
    Target("watch", at_most=1 / 5, versus="zookeeper"),
    Target("tree", at_most=1 / 5, figure="restart_one_s", versus="zookeeper"),
    Target("tree", at_most=1 / 5, figure="restart_all_s", versus="zookeeper"),
    Target("nodes", at_least=0.9, figure="largest_share"),
    Target("connections", at_least=0.9, figure="largest_share"),
    Target("replicas", at_most=1.1, figure="largest_share"),
    Target("tls", at_least=5, versus="zookeeper"),
    Target("tlsall", at_least=5, versus="zookeeper"),
    Target("handshakes", at_least=0.9, figure="silent_share"),
    Target("handshakes", at_least=0.9, figure="hello_share"),
    Target("largewrite", at_least=5, versus="zookeeper"),
    Target("largeread", at_least=8, versus="zookeeper"),
)


@dataclasses.dataclass(frozen=True)
class Judged:
    """One target beside what was measured; `met` is None when that cannot be told."""
    title: str
    wanted: str
    reached: str
    met: bool | None

    def cells(self):
        return [self.title, self.wanted, self.reached, {True: "yes", False: "NO", None: "not measured"}[self.met]]


def judge(target, measure, title, spread):
    """`spread`: of the figure or of its ratios, in the unit of the table; None if there is none."""
    figure = target.figure or measure.figure
    detail = next((d for d in measure.details if d.figure == figure), None)
    unit = detail.unit if detail else measure.unit
    if target.versus:
        unit = f" x {SYSTEMS[target.versus].title}"
    if detail:
        title += ": " + detail.title
    if target.worst:
        title += ", the worst"
    low = target.at_least is not None
    bound = target.at_least if low else target.at_most
    wanted = f"{'at least' if low else 'at most'} {bound:.3g}{unit}"
    if spread is None:
        return Judged(title, wanted, "-", None)
    reached = (spread.low if low else spread.high) if target.worst else spread.median
    return Judged(title, wanted, f"{reached:,.3g}{unit}" if reached < 100 else f"{reached:,.0f}{unit}",
                  reached >= bound if low else reached <= bound)
