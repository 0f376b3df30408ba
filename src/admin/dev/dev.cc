#include "admin/dev/dev.h"

#include <arpa/inet.h>
#include <cerrno>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <memory>
#include <optional>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

#include "admin/dev/child.h"
#include "admin/dev/claim.h"
#include "admin/dev/plan.h"
#include "cli/command/output.h"
#include "client/zookeeper/four_letter.h"
#include "health/four_letter.h"
#include "os/log/log_line.h"
#include "os/process/deferred_stop.h"
#include "os/world.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

constexpr Duration kPollPause = Duration::millis(200);
constexpr Duration kPollTimeout = Duration::millis(1'000);
constexpr Duration kStopPatience = Duration::millis(4'000);
constexpr uint16_t kUsualPorts[] = {2181, 12181, 22181, 32181};
constexpr uint16_t kUsualLabPort = 8090;

bool port_free(const env::Address& address) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in name{};
  name.sin_family = AF_INET;
  name.sin_port = htons(address.port);
  inet_pton(AF_INET, address.host.c_str(), &name.sin_addr);
  const bool free = bind(fd, reinterpret_cast<sockaddr*>(&name), sizeof name) == 0;
  close(fd);
  return free;
}

// The first port of the plan that is taken; nothing if all are free.
std::optional<uint16_t> taken_port(const DevPlan& plan) {
  for (int id = 1; id <= plan.replicas; ++id) {
    for (const env::Address& address :
         {plan.client_address(id), plan.peer_address(id), plan.chubby_address(id), plan.http_address(id)}) {
      if (!port_free(address)) return address.port;
    }
    for (const env::Address& address : {plan.etcd_address(id), plan.grpc_address(id)}) {
      if (plan.etcd && !port_free(address)) return address.port;
    }
  }
  return std::nullopt;
}

class Dev {
 public:
  Dev(DevPlan plan, bool temporary, bool verbose, os::World& world)
      : plan_(std::move(plan)), temporary_(temporary), verbose_(verbose), world_(world) {}

  Result<> start() {
    replicas_.resize(static_cast<size_t>(plan_.replicas));
    for (int id = 1; id <= plan_.replicas; ++id) {
      if (auto started = start_replica(id); !started) return started;
      if (auto started = plan_.etcd ? start_relay(id) : Result<>(); !started) return started;
    }
    print_welcome();
    start_laboratory(kUsualLabPort);
    world_.on_signal({SIGINT, SIGTERM}, [this](int) { stop(); });
    poll();
    return {};
  }

  int run() {
    world_.run();
    world_.loop().cancel(poll_timer_);
    replicas_.clear();
    laboratory_.reset();
    if (!temporary_) return exit_code_;
    if (exit_code_ != 0) {
      fmt::print("the data and the logs are kept in {}\n", plan_.directory);
    } else {
      std::error_code ignored;  // a temporary directory that cannot be removed is not worth a word
      fs::remove_all(plan_.directory, ignored);
    }
    return exit_code_;
  }

 private:
  struct CloseFile {
    void operator()(FILE* file) const { fclose(file); }
  };
  struct Replica {
    std::unique_ptr<FILE, CloseFile> log;
    std::unique_ptr<Child> child;  // destroyed first: it writes to the log
    std::unique_ptr<Child> relay;  // likewise; null without --etcd
    bool leads = false;            // as it said last
  };
  Replica& replica(int id) { return replicas_[static_cast<size_t>(id - 1)]; }

  Result<> start_replica(int id) {
    std::ofstream file(plan_.config_path(id));
    file << plan_.config_text(id);
    file.close();
    replica(id).log.reset(fopen(plan_.log_path(id).c_str(), "ae"));
    if (!file || replica(id).log == nullptr) return fail(ErrorKind::io, "cannot write to " + plan_.directory);
    auto child = Child::start(world_.loop(), {"conclave", "server", "--config", plan_.config_path(id)},
                              {.on_line = [this, id](const std::string& line) { on_line(id, line); },
                               .on_exit = [this, id](const std::string& how) { on_exit(id, how); }});
    if (!child) return std::unexpected(child.error());
    replica(id).child = *std::move(child);
    return {};
  }

  Result<> start_relay(int id) {
    const auto on_exit = [this, id](const std::string& how) {
      if (stopping_) return;
      fmt::print("`conclave etcd grpc` of replica {} has died: {}; JSON is still served at port {}\n", id, how,
                 plan_.etcd_address(id).port);
      fflush(stdout);
    };
    auto child = Child::start(
        world_.loop(),
        {"conclave", "etcd", "grpc", "--server", env::to_string(plan_.etcd_address(id)), "--listen",
         env::to_string(plan_.grpc_address(id)), "--connections-max", "1000", "--log-level", plan_.log_level},
        {.on_line = [this, id](const std::string& line) { on_line(id, line); }, .on_exit = on_exit});
    if (!child) return std::unexpected(child.error());
    replica(id).relay = *std::move(child);
    return {};
  }

  // A program of its own (cli/programs), which may not be installed: the cell does without it. If the port is taken, by
  // the laboratory of another cell perhaps, it gets any.
  void start_laboratory(uint16_t port) {
    const auto on_line = [](const std::string& line) {
      if (!line.starts_with("Laboratory: ")) return;
      fmt::print("{}\n", line);
      fflush(stdout);
    };
    const auto on_exit = [this, port](const std::string& how) {
      if (port == 0 || stopping_ || how != "exit code 1") return;
      world_.loop().post([this] { start_laboratory(0); });
    };
    auto child = Child::start(world_.loop(),
                              {"conclave", "lab", "--port", std::to_string(port), "--console",
                               fmt::format("http://{}/", env::to_string(plan_.http_address(1)))},
                              {.on_line = on_line, .on_exit = on_exit});
    if (child) laboratory_ = *std::move(child);
  }

  void print_welcome() {
    fmt::print("A cell of {} ({}) on 127.0.0.1, data and logs in {}\n",
               plan_.replicas == 1 ? "one replica" : fmt::format("{} replicas", plan_.replicas), plan_.engine,
               plan_.directory);
    for (int id = 1; id <= plan_.replicas; ++id) {
      fmt::print("  replica {}: ports {} clients, {} lock service, {} peers, {} HTTP; pid {}\n", id,
                 plan_.client_address(id).port, plan_.chubby_address(id).port, plan_.peer_address(id).port,
                 plan_.http_address(id).port, replica(id).child->pid());
    }
    fmt::print(
        "Connect:  {0} shell {1}\n"
        "          or any ZooKeeper client with the same address\n"
        "Lock:     {0} lock --servers {2} /job -- echo alone\n"
        "Status:   {0} status {1}\n"
        "Console:  http://{3}/ in a browser\n"
        "Metrics:  curl http://{3}/metrics\n",
        program_, plan_.connect_string(), plan_.chubby_servers(), env::to_string(plan_.http_address(1)));
    if (plan_.etcd) fmt::print("etcd API: etcdctl --endpoints {} put greeting hello\n", plan_.etcd_endpoints());
    fmt::print("Stop:     Ctrl-C\n");
    fflush(stdout);
  }

  // Everything goes to the replica's file; here only what a person should see.
  void on_line(int id, const std::string& line) {
    fmt::print(replica(id).log.get(), "{}\n", line);
    fflush(replica(id).log.get());
    log::Level level{};
    const bool structured = os::parse_log_level(line, &level);
    if (!verbose_ && ((structured && level < log::Level::warning) || stopping_)) return;
    fmt::print("[{}] {}\n", id, line);
    fflush(stdout);
  }

  void on_exit(int id, const std::string& how) {
    --alive_;
    replica(id).leads = false;
    if (!stopping_) {
      fmt::print("replica {} has died: {}; its log is {}\n", id, how, plan_.log_path(id));
      if (alive_ == 0) {
        fmt::print("no replica is left running\n");
        exit_code_ = 1;
      } else {
        fmt::print(
            "  {} of {} replicas are still running; start the failed replica again with: {} server --config {}\n",
            alive_, plan_.replicas, program_, plan_.config_path(id));
      }
      fflush(stdout);
    }
    if (alive_ == 0) world_.stop();
  }

  // Asks every replica who it is, and says so when the master changes.
  void poll() {
    pending_ = plan_.replicas;
    for (int id = 1; id <= plan_.replicas; ++id) {
      client::ask_four_letter_word(world_.loop(), world_.network(), plan_.client_address(id), "mntr", kPollTimeout,
                                   [this, id](Result<std::string> answer) { on_answer(id, answer); });
    }
  }

  void on_answer(int id, const Result<std::string>& answer) {
    replica(id).leads = health::read_report(plan_.client_address(id), {answer}).leads();
    if (--pending_ > 0) return;
    if (!stopping_) report_master();
    poll_timer_ = world_.loop().schedule(kPollPause, [this] { poll(); });
  }

  // During an election two replicas may say for a moment that they lead; then the one not reported yet is the new one.
  void report_master() {
    int master = 0;
    for (int id = 1; id <= plan_.replicas; ++id) {
      if (replica(id).leads && (master == 0 || id != reported_master_)) master = id;
    }
    if (master == reported_master_) return;
    if (master != 0) {
      fmt::print("replica {} is master\n", master);
    } else {
      fmt::print("there is no master\n");
    }
    fflush(stdout);
    reported_master_ = master;
  }

  void stop() {
    if (stopping_) {  // asked twice: do not wait
      for (const Replica& each : replicas_) each.child->signal(SIGKILL);
      return;
    }
    stopping_ = true;
    fmt::print("\nstopping\n");
    fflush(stdout);
    for (const Replica& each : replicas_) each.child->signal(SIGTERM);
    if (alive_ == 0) world_.stop();
    world_.loop().schedule(kStopPatience, [this] {
      for (const Replica& each : replicas_) each.child->signal(SIGKILL);
    });
  }

  const DevPlan plan_;
  const std::string program_ = program_invocation_name;  // as we were called, so that what we tell to call works too
  const bool temporary_;
  const bool verbose_;
  os::World& world_;
  std::vector<Replica> replicas_;
  std::unique_ptr<Child> laboratory_;
  int alive_ = plan_.replicas;
  int pending_ = 0;
  int reported_master_ = 0;
  env::TimerId poll_timer_ = 0;
  bool stopping_ = false;
  int exit_code_ = 0;
};

Result<> choose_ports(std::optional<uint16_t> base_port, DevPlan* plan) {
  if (base_port) {
    plan->base_port = *base_port;
    const auto port = taken_port(*plan);
    if (!port) return {};
    return fail(ErrorKind::io, fmt::format("port {} is already in use; choose other ports with --base-port", *port));
  }
  for (const uint16_t port : kUsualPorts) {
    plan->base_port = port;
    if (!taken_port(*plan)) return {};
  }
  return fail(ErrorKind::io, "the default ports are already in use; choose other ports with --base-port");
}

Result<std::string> make_directory(const std::string& wanted) {
  std::error_code error;
  if (wanted.empty()) {
    std::string pattern = (fs::temp_directory_path(error) / "conclave-dev-XXXXXX").string();
    if (mkdtemp(pattern.data()) == nullptr) return fail(ErrorKind::io, "cannot create a temporary directory");
    return pattern;
  }
  fs::create_directories(wanted, error);
  if (error) return fail(ErrorKind::io, fmt::format("cannot create {}: {}", wanted, error.message()));
  return fs::absolute(wanted).lexically_normal().string();
}

}  // namespace

int run_dev(const DevOptions& options) {
  DevPlan plan;
  plan.replicas = options.replicas;
  plan.engine = options.engine;
  plan.etcd = options.etcd;
  plan.log_level = options.verbose ? "debug" : "info";
  std::optional<os::DeferredStop> deferred_stop(std::in_place);
  auto directory = make_directory(options.data);
  if (!directory) return refuse(directory.error(), kExitFailed);
  plan.directory = *std::move(directory);
  const auto data = claim_data(plan);  // before anything is written there
  if (!data) return refuse(data.error(), kExitFailed);
  if (const auto chosen = choose_ports(options.base_port, &plan); !chosen) {
    if (options.data.empty()) fs::remove_all(plan.directory);
    return refuse(chosen.error(), kExitFailed);
  }
  auto world = os::World::create({});
  if (!world) return refuse(world.error(), kExitFailed);
  Dev dev(std::move(plan), options.data.empty(), options.verbose, **world);
  if (const auto started = dev.start(); !started) return refuse(started.error(), kExitFailed);
  deferred_stop.reset();
  return dev.run();
}

}  // namespace conclave::cli
