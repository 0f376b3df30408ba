"""Spark with two masters, a worker and a driver. A unit of work is a job with the correct result.

Jobs keep running without a master, so one counts only while a master lists the driver's application as running. A new
master knows the application only from the service.
"""
import json
import re

from application import DISCONNECTING, NODES, TLS_RESET, Application, Expected, conda_package, fetch
from processes import JAVA_OPTIONS

PORTS = {"one": 7077, "two": 7078}
MASTERS = "spark://" + ",".join(f"localhost:{port}" for port in PORTS.values())
REVOKED = "Leadership has been revoked -- master shutting down"


class Spark(Application):
    name = "spark"
    timeout_s = 40  # Spark asks for 60 s, and this is the longest session that the service grants.
    expected = [
        TLS_RESET,
        Expected(REVOKED, "The leading master exits whenever its connection breaks."),
        Expected("Worker Connection to master failed|(Failed to send RPC|requests outstanding)[^\n]*:707[78]",
                 "The worker and the driver notice that a master has exited.", f"{DISCONNECTING} failover"),
    ]

    @staticmethod
    def install():
        return conda_package("pyspark", "4.1.2") / "pyspark"

    def launch(self, name):
        if name in NODES:
            settings = {"deploy.recoveryMode": "ZOOKEEPER", "deploy.zookeeper.url": self.service.hosts(),
                        "master.rest.enabled": "false"}
            main = ["org.apache.spark.deploy.master.Master", "--port", PORTS[name], "--webui-port", PORTS[name] + 1000]
        elif name == "worker":
            settings, main = {}, ["org.apache.spark.deploy.worker.Worker", "--cores", 1, "--memory", "1g",
                                  "--work-dir", self.home(name), MASTERS]
        else:
            settings = {"master": MASTERS, "app.name": "sums", "ui.enabled": "false", "executor.memory": "512m",
                        "executor.extraClassPath": self.home("classes"),
                        "executor.extraJavaOptions": " ".join(one for one in JAVA_OPTIONS if "-Xmx" not in one)}
            main = ["SparkSums"]
        self.spawn(name, "java", *self.java_options(name), "-cp", self.class_path,
                   *(f"-Dspark.{key}={value}" for key, value in settings.items()), *main,
                   variables={"SPARK_HOME": str(self.install()), "SPARK_SCALA_VERSION": "2.13",
                              "SPARK_LOCAL_IP": "127.0.0.1", "SPARK_LOCAL_HOSTNAME": "localhost"})

    def start(self):
        self.class_path = self.compile("SparkSums", self.install() / "jars/*")
        for name in NODES:
            self.launch(name)
        self.until(self.is_ready, "Spark elects a master")
        self.launch("worker")
        self.launch("driver")

    def on_exit(self, name, code):
        """Restarts a master that has lost its leadership, as its service manager would."""
        if code == 0 and REVOKED in self.log(name).rpartition("Started daemon")[2]:
            self.launch(name)
        else:
            super().on_exit(name, code)

    def state(self, name):
        status, text = fetch(f"http://localhost:{PORTS[name] + 1000}/json/")
        return json.loads(text) if status == 200 and text.startswith("{") else {}

    def is_ready(self):
        return {self.state(name).get("status") for name in NODES} == {"ALIVE", "STANDBY"}

    def leader(self):
        return next((name for name in NODES if self.state(name).get("status") == "ALIVE"), None)

    def work(self, _):
        return range(max(self.stored(), default=-1) + 1)

    def stored(self):
        log = self.log("driver")
        if not any(state.get("status") == "ALIVE" and app["state"] == "RUNNING" and app["id"] in log
                   for state in map(self.state, NODES) for app in state.get("activeapps", [])):
            return []
        return [int(n) for n, total in re.findall(r"\nsum (\d+) (\d+)(?=\n)", log) if int(total) == 6 * int(n)]

    def fault_upgrade(self):
        """Afterwards, a master must start without an error."""
        super().fault_upgrade()
        standby, = set(NODES) - {self.until(self.leader, "Spark has a master")}
        self.kill(standby)
        length = len(self.log(standby))
        self.launch(standby)
        self.until(lambda: "New config event received" in self.log(standby)[length:], "Curator reads the member list")
        self.keep_working()
