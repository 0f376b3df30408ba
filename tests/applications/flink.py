"""Flink with two JobManagers and a TaskManager. A unit of work is a number that a checkpoint commits exactly once."""
import json
import re

from application import NODES, TLS_RESET, Application, Expected, Scenario, conda_package

# Flink's scripts would compute these sizes, but the package does not have the scripts.
MEMORY = {"framework.heap.size": "128m", "framework.off-heap.size": "128m", "task.heap.size": "128m",
          "task.off-heap.size": "0m", "network.min": "8m", "network.max": "8m", "managed.size": "0m",
          "jvm-metaspace.size": "256m", "jvm-overhead.min": "192m", "jvm-overhead.max": "192m"}


class Flink(Application):
    name = "flink"
    timeout_s = 40  # Flink asks for 60 s, and this is the longest session that the service grants.
    # The upgrade also covers a cell that is configured by a zoo.cfg.
    scenarios = [Application.scenarios[0], Scenario("upgrade", {"previous_release": True, "zoo_cfg": True})]
    expected = [
        TLS_RESET,
        Expected("WARN ClientCnxn .*Client session timed out, have not heard from server",
                 "Flink's older ZooKeeper client says this after a read timeout, and resumes its session.", "hang"),
        Expected("RejectedExecutionException.*SourceCoordinator",
                 "The JobManager suspends its job when its connection breaks, even in the middle of a checkpoint."),
        Expected("Registration at ResourceManager failed.*RecipientUnreachableException",
                 "The TaskManager has reconnected first, and registers just when the JobManager's own read timeout "
                 "stops the ResourceManager.", "hang"),
    ]

    @staticmethod
    def install():
        return conda_package("apache-flink-libraries", "2.2.0") / "pyflink/lib"

    def launch(self, name):
        settings = {"high-availability.type": "zookeeper", "high-availability.zookeeper.quorum": self.service.hosts(),
                    "high-availability.storageDir": self.home("storage").as_uri(),
                    "execution.checkpointing.dir": self.home("checkpoints").as_uri(),
                    "execution.checkpointing.interval": "500ms", "jobmanager.rpc.address": "localhost",
                    "rest.address": "localhost", "rest.bind-port": "8081-8089", "taskmanager.host": "localhost",
                    "taskmanager.cpu.cores": 1, **{f"taskmanager.memory.{key}": size for key, size in MEMORY.items()}}
        if self.service.setup.login:
            settings["high-availability.zookeeper.client.acl"] = "creator"
        else:  # Otherwise Flink tries SASL without credentials, and logs an error.
            settings["zookeeper.sasl.disable"] = True
        self.write(name, "config.yaml", json.dumps(settings))
        options = self.java_options(name, package="org.apache.flink.shaded.zookeeper3.org.apache.zookeeper")
        main, *job = (["container.entrypoint.StandaloneApplicationClusterEntryPoint", "--job-classname", "FlinkNumbers",
                       self.home("numbers")] if name in NODES else ["runtime.taskexecutor.TaskManagerRunner"])
        self.spawn(name, "java", *options, "-cp", self.class_path, f"org.apache.flink.{main}", "--configDir", ".", *job)

    def start(self):
        self.class_path = self.compile("FlinkNumbers", self.install() / "*")
        for name in (*NODES, "tasks"):
            self.launch(name)

    def is_ready(self):
        return all(log.rfind("Starting resource manager service") > log.rfind("Starting StandaloneApplication")
                   for log in map(self.log, NODES))

    def leader(self):
        """Returns the JobManager that completed the latest checkpoint."""
        return max((int(number), name) for name in NODES
                   for number in re.findall(r"Completed checkpoint (\d+)", self.log(name)))[1]

    def work(self, _):
        """A committed number vouches for all smaller ones."""
        return range(max(self.stored(), default=-1) + 1)

    def stored(self):
        return [int(line) for path in self.home("numbers").glob("*/part-*") for line in path.read_text().split()]
