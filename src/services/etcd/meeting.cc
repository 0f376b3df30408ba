#include "services/etcd/meeting.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "base/printing/printable.h"
#include "process/systemd.h"
#include "security/login/password_hash.h"
#include "server/options.h"
#include "server/process/service_manager.h"
#include "server/tls/part.h"
#include "services/etcd/core/agreement.h"
#include "services/etcd/peer_connections.h"
#include "wire/http/call.h"
#include "wire/http/server.h"

namespace conclave::takeover {
namespace {

constexpr Duration kTick = Duration::millis(10);
constexpr Duration kSlowPoll = Duration::millis(100);
constexpr Duration kLogInterval = Duration::seconds(10);
constexpr Duration kRefusalNotice = Duration::seconds(2);  // for the others to come to the same conclusion
constexpr Duration kElectionWait = Duration::seconds(5);
constexpr size_t kReportBytesMax = 64 << 20;

std::expected<Report, std::string> report_in(const Result<http::Response>& response) {
  if (!response) {
    return std::unexpected(fmt::format("does not answer ({}). If it is gone for good, start etcd again and remove it",
                                       response.error().message));
  }
  if (response->status != 200) return std::unexpected("still runs etcd");
  if (auto report = decode_report(response->body)) return *std::move(report);
  return std::unexpected("runs another release of Conclave");
}

void warn_of_passwords(const Passwords& passwords) {
  for (const auto& [name, stored] : passwords) {
    if (const auto hash = login::PasswordHash::parse(stored); !hash && !stored.empty()) {
      log::warning("etcd", "this user cannot log in until the password is set again",
                   {{"user", name}, {"reason", hash.error().message}});
    }
  }
}

class Meeting {
 public:
  Meeting(process::Process& process, const server::Configuration& configuration, const Directory& directory,
          EtcdData& data, Arrival arrival)
      : world_(process.world()),
        configuration_(configuration),
        directory_(directory),
        data_(data),
        own_(std::move(arrival.report)),
        record_(std::move(arrival.record)),
        former_(std::move(arrival.former)),
        is_joining_(arrival.is_joining),
        bytes_max_(state_bytes_max(configuration)) {
    own_.nonce = record_ ? find(record_->plan->members, record_->member)->disk : world_.env().entropy.u64() | 1;
    own_.plan = record_ ? record_->plan->hash() : 0;
  }
  ~Meeting() { world_.loop().cancel(timer_); }
  Meeting(const Meeting&) = delete;
  Meeting& operator=(const Meeting&) = delete;

  Result<std::optional<Record>> run() {
    load();
    if (auto listening = listen(); !listening) return std::unexpected(listening.error());
    timer_ = world_.loop().schedule({}, [this] { tick(); });
    world_.run();
    return outcome_;
  }

 private:
  struct Poll {
    std::unique_ptr<http::Call> call;
    Instant asked_at{INT64_MIN / 2};
  };

  // The database is loaded before the others are heard, so that little is left to do when the last one arrives.
  void load() {
    const Instant began = now();
    const auto loaded = data_.load(bytes_max_);
    if (loaded ? room_in(data_.state()->keyspace().sizes(keys::Measure::packed), 0, bytes_max_) == 0
               : loaded.error().kind == ErrorKind::limit) {
      own_.blocker = fmt::format(
          "its keys exceed the memory limit of {} MiB, or their history half of that. Run `etcdctl compact`, or raise "
          "--quota-backend-bytes and the memory of the process",
          bytes_max_ >> 20);
    }
    if (!loaded || data_.is_empty()) return;
    const keys::Keyspace& keyspace = data_.state()->keyspace();
    log::info("etcd", "loaded etcd's database",
              {{"keys", keyspace.key_count()}, {"revision", keyspace.revision()}, {"ms", (now() - began).ms()}});
    warn_of_passwords(data_.passwords());
    // This is what replica/vitals/disk_budget.h asks for before a snapshot shows how well the data compresses.
    const uint64_t needed = 5 * keyspace.memory_bytes(), free = world_.env().files.free_bytes().value_or(UINT64_MAX);
    if (free < needed)
      own_.blocker = fmt::format("its disk has {} MiB free, and needs {} MiB: free or add disk space", free >> 20,
                                 (needed >> 20) + 1);
  }

  Result<> listen() {
    const server::Configuration& c = configuration_;
    auto peers = os::Peers::create(world_.loop(), world_.network(), 0, server::world_options(c).peers.value());
    if (!peers) return std::unexpected(peers.error());
    peer_port_ = *std::move(peers);
    peer_port_->report_with([this] { return response_with(own_); });
    if (c.peer_tls.offered()) {
      peer_tls_.emplace(c.peer_tls, peer_files(c.peer_tls, c.tls), server::peer_hosts(c.cell.members, c.replica.id),
                        world_.env());
      if (auto loaded = peer_tls_->load(); !loaded) return loaded;
      peer_port_->protect(*peer_tls_);
    }
    network_.emplace(world_.network(), peer_tls_ ? &*peer_tls_ : nullptr);
    if (auto started = client_tls_.start(); !started) return started;
    for (const api::Url& url : metrics_listeners(c.etcd)) {
      auto server =
          http::Server::listen(world_.loop(), url.tls ? *client_tls_.encrypted() : world_.network(), url.address,
                               [this](const http::Request& request) { return answer_probe(request); });
      if (!server) return std::unexpected(server.error());
      probes_.push_back(*std::move(server));
    }
    return {};
  }

  http::Response answer_probe(const http::Request& request) const {
    if (request.path.starts_with("/livez")) return {.body = "ok\n"};
    return {.status = 503, .body = waits_for_ + '\n'};
  }

  void tick() {
    timer_ = world_.loop().schedule(kTick, [this] { tick(); });
    if (refused_at_) {
      if (now() - *refused_at_ >= kRefusalNotice) world_.stop();
      return;
    }
    if (!is_done_) poll();
    while (!is_done_ && std::visit([this](auto&& step) { return take(std::forward<decltype(step)>(step)); },
                                   next_step(own_, heard_, origin()))) {
    }
  }

  // One request to each member is under way at a time, so an answer never replaces a newer one.
  void poll() {
    env::PeerTable table;
    for (const Member& member : newest_members(own_, heard_)) {
      const api::Url url = member.peer();
      table.replicas[ReplicaId(static_cast<uint8_t>(table.replicas.size() + 1))] = url.address;
      Poll& poll = polls_[url.text()];
      if (member.id == own_.member || poll.call != nullptr || (polls_slowly_ && now() - poll.asked_at < kSlowPoll))
        continue;
      poll.asked_at = now();
      http::Question question{
          .server = url.address, .target = std::string(os::kMemberReportPath), .bytes_max = kReportBytesMax};
      poll.call = std::make_unique<http::Call>(world_.loop(), *network_, std::move(question),
                                               [this, url](const Result<http::Response>& response) {
                                                 heard_.insert_or_assign(url.text(), report_in(response));
                                                 polls_[url.text()].call.reset();
                                               });
    }
    peer_port_->set_peers(std::move(table));  // TLS accepts the certificates of these hosts.
  }

  // --- Each of these returns whether another step may follow at once.

  bool take(const step::Wait& wait) {
    polls_slowly_ = wait.is_for_operator;
    waits_for_ = wait.reason;
    if (now() < next_log_) return false;
    next_log_ = now() + kLogInterval;
    log::warning("etcd", "not serving yet: " + waits_for_);
    // A service manager that restarts the members one by one must not wait for this one.
    const bool is_late = now() - began_ >= server::ServiceManager::kPatience;
    notify(process::notify_socket(), is_late ? process::Transition::ready : process::Transition::none,
           "not serving: " + waits_for_);
    return false;
  }

  bool take(const step::Refuse& refusal) {
    waits_for_ = refusal.reason;
    refused_at_ = own_.members.size() == 1 ? now() - kRefusalNotice : now();
    outcome_ = fail(ErrorKind::unavailable, refusal.reason);
    return false;
  }

  bool take(const step::Prepare& prepare) {
    own_.round = prepare.round;
    own_.digest.reset();
    own_.entries = data_.log().lend(prepare.lends_after, prepare.index);
    borrowed_ = prepare.borrowed;
    own_.obstacle = fmt::format("its WAL ends before entry {}", prepare.index);
    if (!prepare.has_entries) return true;
    const auto state = data_.state_at(prepare.index, borrowed_, bytes_max_);
    if (state) own_.digest = (*state)->keyspace().digest();
    if (!state) own_.obstacle = state.error().message;
    own_.passwords = data_.passwords();
    return true;
  }

  bool take(step::Fence fence) {
    const Record record{.cluster = own_.cluster,
                        .member = own_.member,
                        .members = fence.plan.members,
                        .plan = fence.plan,
                        .has_first_state = own_.digest == fence.plan.digest,
                        .entries = borrowed_};
    if (auto written = directory_.write_record(record); !written) return finish(std::unexpected(written.error()));
    record_ = record;
    own_.plan = fence.plan.hash();
    if (!record.has_first_state) {
      log::info("etcd", "this member gets its data from the others",
                {{"reason", own_.digest ? "its data differs from theirs" : own_.obstacle}});
    }
    return true;
  }

  bool take(step::Resume) { return finish(former_); }
  // A member without the first state lets the others elect a master, because it could not serve if it won.
  bool take(step::Commit) {
    const auto serves = [](const auto& answer) { return answer.second && answer.second->serves; };
    if (!committed_at_) committed_at_ = now();
    const bool defers = !record_->has_first_state && std::ranges::none_of(heard_, serves);
    return (!defers || now() - *committed_at_ >= kElectionWait) && finish(record_);
  }
  bool take(step::Join join) { return finish(std::move(join.record)); }

  bool finish(Result<std::optional<Record>> outcome) {
    outcome_ = std::move(outcome);
    is_done_ = true;
    world_.stop();
    return false;
  }

  Origin origin() const {
    if (former_ && !record_) return Origin::rolled_back;
    return is_joining_ ? Origin::joining : Origin::usual;
  }
  Instant now() const { return world_.env().clock.now(); }

  os::World& world_;
  const server::Configuration& configuration_;
  const Directory& directory_;
  EtcdData& data_;
  Report own_;
  std::optional<Record> record_;
  std::vector<Bytes> borrowed_;
  const std::optional<Record> former_;
  const bool is_joining_;
  const uint64_t bytes_max_;

  std::optional<server::PeerTls> peer_tls_;
  server::TlsPart client_tls_{configuration_.tls, {}, configuration_.clients.options.limits.connect_timeout, world_};
  std::unique_ptr<os::Peers> peer_port_;  // It is never started, so it only answers.
  std::optional<PeerConnections> network_;
  std::vector<std::unique_ptr<http::Server>> probes_;
  std::map<std::string, Poll> polls_;
  Heard heard_;

  env::TimerId timer_ = 0;
  const Instant began_ = now();
  Instant next_log_ = began_ + Duration::seconds(1);
  std::string waits_for_ = "the member is starting";
  bool polls_slowly_ = false;
  bool is_done_ = false;
  std::optional<Instant> refused_at_, committed_at_;
  Result<std::optional<Record>> outcome_;
};

}  // namespace

Bytes response_with(const Report& report) {
  return write_response(http::Response{.type = "application/json", .body = encode(report)}, /*with_body=*/true);
}

Result<std::optional<Record>> meet(process::Process& process, const server::Configuration& configuration,
                                   const Directory& directory, EtcdData& data, Arrival arrival) {
  process.on_stop([&process] { process.finish(); });
  return Meeting(process, configuration, directory, data, std::move(arrival)).run();
}

}  // namespace conclave::takeover
