#include "sim/cluster/repair/readiness_checks.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>

#include "base/probe.h"
#include "health/readiness.h"
#include "health/tolerance.h"
#include "replica/replica.h"
#include "replica/vitals/report.h"
#include "state/keys/request.h"

namespace conclave::sim {
namespace {

constexpr Duration kRoundInterval = Duration::seconds(2);
constexpr Duration kFaultNoticedWithin = Duration::seconds(10);
constexpr Duration kVisitTimeMax = Duration::seconds(6);
constexpr Duration kHealthyAfter = Duration::seconds(10);
constexpr const char* kVisitorFile = "/readiness";
constexpr std::array<std::string_view, 8> kVisitSteps = {
    "a read",        "a new session",      "a write",          "a write", "an etcd request",
    "a lease grant", "a lease revocation", "closing a session"};
constexpr uint64_t kBallastFiles = 400;

std::string ballast_file(uint64_t number) {
  return fmt::format("/ballast-{}", number);
}

state::Request keys_request(keys::Request::Body body) {
  return {.body = state::KeysRequest{encode(keys::Request{keys::Caller::cell(), std::move(body)})}};
}

state::Request request_of(size_t step, SessionId session) {
  const state::Acl open{{state::kAllPermissions, "world", "anyone"}};
  const int64_t lease = session.value | 1;
  switch (step) {
    case 1:
      return {.session = session,
              .body = state::CreateSessionRequest{.id = session, .password = Bytes(16, 'p'), .timeout_ms = 10'000}};
    case 2:
      return {.body = state::CreateRequest{.path = kVisitorFile, .data = "", .acl = open}};
    case 3:
      return {.body = state::SetDataRequest{.path = kVisitorFile, .data = "visited"}};
    case 4:
      return keys_request(keys::AnnounceRequest{1, "opens the keyspace"});
    case 5:
      return keys_request(keys::GrantRequest{lease, 10});
    case 6:
      return keys_request(keys::RevokeRequest{lease});
    default:
      return {.session = session, .body = state::CloseSessionRequest{}};
  }
}

bool has_succeeded(const state::Outcome& outcome, bool is_of_keys) {
  if (outcome.code != state::Code::ok) return outcome.code == state::Code::node_exists;
  if (!is_of_keys) return true;
  const auto verdict = keys::decode_verdict(outcome.ops.front().path);
  return verdict && verdict->code == keys::Code::ok;
}

}  // namespace

ReadinessChecks::ReadinessChecks(Cell& cell) : cell_(cell), random_(static_cast<uint64_t>(cell.plan().seed) ^ 0x64EE) {
  if (!cell.plan().readiness_checks) return;
  cell.log().leave_out(kVisitorFile);
  for (uint64_t number = 0; number < kBallastFiles; ++number) cell.log().leave_out(ballast_file(number));
}

void ReadinessChecks::observe() {
  if (!cell_.plan().readiness_checks) return;
  const Instant now = cell_.world().now();
  write_while_one_is_down();
  check_visits();
  check_restart();
  if (now < next_round_) return;
  next_round_ = now + kRoundInterval;
  const health::CellReport reports = ask_all();
  if (before_ && !has_new_fault(now) && now + kVisitTimeMax < Instant{0} + cell_.plan().safety) {
    if (is_healthy()) check_all_say_yes(reports);
    if (!restarting_ && random_.chance(1, 3)) restart_one(reports);
    for (const health::ReplicaReport& one : reports.replicas) {
      const ReplicaId id(static_cast<uint8_t>(one.status.id.value_or(0)));
      if (id != restarting_ && !one.is_witness() && health::readiness_of(one.status).is_ready) visit(id);
    }
  }
  before_ = reports;
}

bool ReadinessChecks::is_reachable(ReplicaId id) {
  return cell_.up(id) && !cell_.world().host(id).paused();
}

health::CellReport ReadinessChecks::ask_all() {
  health::CellReport reports;
  for (const ReplicaId id : cell_.replicas()) {
    if (is_reachable(id)) reports.replicas.push_back({.status = replica::report_of(cell_.at(id))});
  }
  return reports;
}

bool ReadinessChecks::has_new_fault(Instant since) const {
  return std::ranges::any_of(cell_.plan().faults, [&](const Fault& fault) {
    const Instant at = Instant{0} + fault.at;
    return at <= cell_.world().now() && since < at + kFaultNoticedWithin;
  });
}

bool ReadinessChecks::is_healthy() const {
  const Instant now = cell_.world().now();
  return !restarting_ && now >= restarted_at_ + kHealthyAfter &&
         std::ranges::none_of(cell_.plan().faults, [now](const Fault& fault) {
           return Instant{0} + fault.at <= now && now < Instant{0} + fault.at + fault.lasting + kHealthyAfter;
         });
}

void ReadinessChecks::check_all_say_yes(const health::CellReport& reports) {
  CONCLAVE_PROBE("readiness.healthy-cell-asked");
  for (const ReplicaId id : cell_.replicas()) {
    const health::ReplicaReport* const own = reports.find(id.value);
    const health::Readiness readiness =
        own == nullptr ? health::Readiness{false, "it does not run"} : health::readiness_of(own->status);
    if (!readiness.is_ready) {
      report(fmt::format("the cell is healthy, but replica {} says: {}", id.value, readiness.text));
    } else if (const auto safe = may_stop(*before_, reports, id.value); !safe) {
      report(fmt::format("the cell is healthy, but replica {} cannot be stopped: {}", id.value, safe.error().message));
    }
  }
}

// A fault that is about to begin could strike the quorum that the restart relies on.
void ReadinessChecks::restart_one(const health::CellReport& reports) {
  const ReplicaId id = cell_.replicas()[random_.below(cell_.replicas().size())];
  if (!is_reachable(id) || !may_stop(*before_, reports, id.value)) return;
  CONCLAVE_PROBE("readiness.restarted");
  restarting_ = id;
  restarted_at_ = cell_.world().now();
  visits_.erase(id);
  cell_.stop_gracefully(id, [] {});
}

void ReadinessChecks::check_restart() {
  if (!restarting_ || cell_.world().now() < restarted_at_ + kVisitTimeMax + kRoundInterval) return;
  const ReplicaId id = *std::exchange(restarting_, std::nullopt);
  if (cell_.running(id)) return;  // The nemesis has started it.
  cell_.start(id);
  if (!cell_.up(id) && !has_new_fault(restarted_at_)) {
    const auto exit = cell_.exited(id);
    report(
        fmt::format("replica {} could be stopped, but does not start: {}", id.value, exit ? exit->error.message : ""));
  }
  restarted_at_ = cell_.world().now();
}

void ReadinessChecks::visit(ReplicaId id) {
  if (visits_.contains(id)) return;
  CONCLAVE_PROBE("readiness.visited");
  const auto visit =
      std::make_shared<Visit>(cell_.world().host(id).lives(), cell_.world().now(), cell_.at(id).new_session_id());
  sessions_.insert(visit->session);
  visits_[id] = visit;
  take_step(id, visit);
}

void ReadinessChecks::take_step(ReplicaId id, const std::shared_ptr<Visit>& visit) {
  if (visit->step == kVisitSteps.size() || !cell_.up(id) || cell_.world().host(id).lives() != visit->life) return;
  state::Request request = request_of(visit->step, visit->session);
  const bool is_of_keys = std::holds_alternative<state::KeysRequest>(request.body);
  auto done = [this, id, visit, is_of_keys](const replica::Reply& reply) {
    visit->has_failed = !has_succeeded(reply.outcome, is_of_keys);
    if (visit->has_failed) return;
    ++visit->step;
    cell_.world().scheduler().after(Duration{0}, [this, id, visit] { take_step(id, visit); });
  };
  visit->step == 0 ? cell_.at(id).sync(done) : cell_.at(id).submit(std::move(request), done);
}

void ReadinessChecks::check_visits() {
  std::erase_if(visits_, [this](const auto& entry) {
    const auto& [id, visit] = entry;
    if (visit->step == kVisitSteps.size() || has_new_fault(visit->began)) return true;
    if (!visit->has_failed && cell_.world().now() - visit->began <= kVisitTimeMax) return false;
    report(fmt::format("replica {} was ready{}, but {} {} there", id.value,
                       restarting_ ? fmt::format(" and replica {} could be stopped", restarting_->value) : "",
                       kVisitSteps.at(visit->step), visit->has_failed ? "failed" : "timed out"));
    return true;
  });
}

// This gives a killed replica a lot to catch up on.
void ReadinessChecks::write_while_one_is_down() {
  const Instant now = cell_.world().now();
  const auto master = cell_.master();
  const bool is_one_down = std::ranges::any_of(cell_.plan().faults, [now](const Fault& fault) {
    return fault.kind == FaultKind::kill && Instant{0} + fault.at <= now && now < Instant{0} + fault.at + fault.lasting;
  });
  if (!is_one_down || !master || !is_reachable(*master) || cell_.at(*master).status().outstanding > 4) return;
  for (int count = 0; count < 8; ++count) {
    Bytes data(static_cast<size_t>(cell_.plan().data_bytes_max), '\0');
    for (char& byte : data) byte = static_cast<char>(random_.u64());
    cell_.at(*master).submit({.body = state::CreateRequest{.path = ballast_file(random_.below(kBallastFiles)),
                                                           .data = std::move(data),
                                                           .acl = {{state::kAllPermissions, "world", "anyone"}}}},
                             [](const replica::Reply& /*reply*/) {});
  }
}

}  // namespace conclave::sim
