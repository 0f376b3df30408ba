#include "services/pod/steward.h"

#include <algorithm>
#include <utility>

#include "admin/member/change.h"
#include "admin/member/list.h"
#include "admin/session/ask.h"
#include "base/log.h"
#include "health/tolerance.h"

namespace conclave::cli {
namespace {

constexpr Duration kAnswerPatience = Duration::seconds(2);
constexpr Duration kStepPatience = Duration::seconds(10);  // a step that takes longer shows at a later look
constexpr auto kElectionPatience = std::chrono::seconds(5);

bool answers(const ReplicaReport& report) {
  return report.reach != health::Reach::unreachable;
}

// The first membership is not in the log: a founder that has lost its disk learns from the others that it lists
// another.
bool knows_members(const ReplicaReport& own, const ReplicaReport& master) {
  return std::max<uint64_t>(own.status.member_version, 1) == master.status.member_version;
}

}  // namespace

Steward::Steward(StewardOptions options, PodState& state) : options_(std::move(options)), state_(state) {}

void Steward::warn_once(std::string_view what, const std::string& reason) {
  if (std::exchange(warned_[std::string(what)], reason) != reason) log::warning("pod", what, {{"reason", reason}});
}

std::optional<int64_t> Steward::wanted_replicas() {
  if (!options_.set) return std::nullopt;
  const auto size = options_.set->size();
  if (!size) warn_once("cannot read the size of the StatefulSet", size.error().message);
  return size ? std::optional(size->wanted) : std::nullopt;
}

env::Address Steward::address_of(int64_t ordinal) const {
  return {options_.pod.host_of(ordinal), options_.tls_port.value_or(options_.pod.client_port)};
}

Result<CellReport> Steward::ask(const std::vector<env::Address>& servers) const {
  const auto tls = options_.read_tls();
  if (!tls) return std::unexpected(tls.error());
  return ask_replicas(servers, *tls, kAnswerPatience, {"digest:super:" + options_.password});
}

Result<Steward::Sight> Steward::look(std::optional<int64_t> replicas) {
  const Pod& pod = options_.pod;
  const auto tls = options_.read_tls();
  if (!tls) return std::unexpected(tls.error());
  MemberOptions way{
      .servers = {}, .tls = *tls, .auth = {"digest:super:" + options_.password}, .timeout = kStepPatience};
  std::vector<env::Address> pods;
  for (int64_t other = 0; other < std::max(options_.listed, replicas.value_or(0)); ++other) {
    pods.push_back(address_of(other));
  }
  const auto first = ask(pods);
  if (!first) return std::unexpected(first.error());
  for (const ReplicaReport& report : first->replicas) {
    if (report.serves()) way.servers.push_back(report.address);
  }
  std::vector<int64_t> running;
  for (size_t other = 0; other < first->replicas.size(); ++other) {
    if (answers(first->replicas[other])) running.push_back(static_cast<int64_t>(other));
  }
  if (way.servers.empty()) {
    return fail(ErrorKind::unavailable, "no pod is serving clients; error from this pod's replica: " +
                                            first->replicas[static_cast<size_t>(pod.ordinal)].problem());
  }

  // The members first: what the servers say afterwards is of this membership or a later one, and a change that is
  // based on it is refused after a later one.
  MemberSession session(way);
  if (auto opened = session.open(); !opened) return std::unexpected(opened.error());
  auto members = read_members(session);
  if (!members) return std::unexpected(members.error());
  std::vector<env::Address> servers = {address_of(pod.ordinal)};
  for (const ServerLine& member : members->servers) {
    auto address = client_address_of(member);
    if (!address || member.id == pod.id()) continue;
    address->port = options_.tls_port.value_or(address->port);
    servers.push_back(*std::move(address));
  }
  const auto cell = ask(servers);
  if (!cell) return std::unexpected(cell.error());
  if (cell->leaders().size() != 1) return fail(ErrorKind::unavailable, cell->verdict());
  const ReplicaReport &master = *cell->leaders().front(), &own = cell->replicas.front();

  const uint64_t committed = master.status.log.value_or(wire::admin::Log()).committed;
  const uint64_t goal = std::min(committed, std::exchange(goal_, committed).value_or(committed));
  way.servers = {master.address};
  return Sight{.view = {.replicas = replicas,
                        .members = *std::move(members),
                        .why_needed = health::why_needed(*cell, pod.id()),
                        .changing = master.status.change.state == wire::admin::Change::running,
                        .serves = own.serves(),
                        .leads = own.leads(),
                        .knows_members = knows_members(own, master),
                        .lost_disk = own.status.waiting.cause == wire::admin::Wait::lost_disk,
                        .in_step = own.status.log && own.status.log->applied >= goal,
                        .running = std::move(running)},
               .version = master.status.member_version,
               .master = std::move(way)};
}

// Without a session, which would be two entries of the log each time.
bool Steward::nothing_changed(std::optional<int64_t> replicas) const {
  if (!settled_ || settled_->view.replicas != replicas) return false;
  std::vector<env::Address> servers = {address_of(options_.pod.ordinal)};
  if (settled_->view.leads) {
    for (const int64_t other : unlisted_pods(options_.pod, settled_->view.members, replicas.value_or(0))) {
      servers.push_back(address_of(other));
    }
  }
  const auto cell = ask(servers);
  return cell && cell->replicas.front().serves() && cell->replicas.front().status.member_version == settled_->version &&
         cell->replicas.front().leads() == settled_->view.leads &&
         std::none_of(cell->replicas.begin() + 1, cell->replicas.end(), answers);
}

void Steward::take(const MemberStep& step, const Sight& sight) {
  const MemberVoice voice{.say = [](std::string_view line) { log::info("pod", line); },
                          .tell = [](std::string_view line) { log::info("pod", line); }};
  const auto take_at = [&](const MemberOptions& way) -> Result<MemberConfig> {
    MemberSession session(way);
    if (auto opened = session.open(); !opened) return std::unexpected(opened.error());
    return carry_out({.steps = {step}, .note = {}}, sight.view.members, session, voice);
  };
  auto changed = take_at(sight.master);
  if (!changed && sight.view.serves && !sight.view.leads) {  // K4
    MemberOptions own = sight.master;
    own.servers = {address_of(options_.pod.ordinal)};
    changed = take_at(own);
  }
  if (!changed) warn_once("the membership change failed; retrying", changed.error().message);
}

void Steward::record_founding() {
  if (!options_.set || recorded_) return;
  const auto done = options_.set->record_founded();
  if (!done) warn_once("cannot record in Kubernetes that the cell has been bootstrapped", done.error().message);
  recorded_ = done.has_value();
}

Steward::Next Steward::attend() {
  const auto replicas = options_.set ? wanted_replicas() : options_.listed;
  // Replacing the ConfigMap, as `helm upgrade --force-replace` and `kubectl replace` do, may empty it.
  if (recorded_ && replicas) recorded_ = options_.set->founded().value_or(true);
  const bool could_record = options_.set && replicas && !recorded_;
  if (!could_record && nothing_changed(replicas)) return Next::later;
  settled_.reset();
  auto sight = look(replicas);
  if (!sight) {
    const bool founding = options_.may_found && !goal_;
    if (founding && replicas.value_or(0) > options_.pod.ordinal && replicas != options_.listed) return Next::restart;
    if (!was_ready_)
      state_.wait_for((founding ? "all voting pods must be running to bootstrap the cell; " : "") +
                      sight.error().message);
    return was_ready_ ? Next::later : Next::soon;
  }
  record_founding();
  // Without Kubernetes the number of pods is that of this pod's start, and says nothing about later pods.
  PodView view = sight->view;
  if (!options_.set) view.replicas = kPodsMax;
  PodStep step = next_step(options_.pod, view);
  if (step.waits_for.empty() && options_.set && options_.may_found && !recorded_) {
    step.waits_for = "waiting to record in Kubernetes that the cell has been bootstrapped";
  }
  if (!was_ready_) state_.wait_for(step.waits_for);
  was_ready_ = was_ready_ || step.waits_for.empty();
  if (step.change) take(*step.change, *sight);
  if (step.change || !step.waits_for.empty()) return Next::soon;
  settled_ = *std::move(sight);
  return Next::later;
}

bool Steward::may_stop() {
  const auto replicas = wanted_replicas();
  if (replicas.value_or(0) == 0) return true;
  const bool leaves = options_.pod.ordinal >= *replicas;
  const auto sight = look(replicas);
  const auto now = std::chrono::steady_clock::now();
  if (sight || !last_seen_) last_seen_ = now;
  // An election is waited for. A pod that leaves waits longer: the others may need its vote for the change of members.
  if (!sight && !leaves && now - *last_seen_ > kElectionPatience) return true;
  const std::string reason = sight ? reason_to_stay(options_.pod, sight->view) : sight.error().message;
  if (reason.empty()) return true;
  warn_once("delaying shutdown", reason);
  if (!sight || !leaves) return false;
  if (const PodStep step = next_step(options_.pod, sight->view); step.change) take(*step.change, *sight);
  return false;
}

}  // namespace conclave::cli
