#include "admin/migrate/finish.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/codec/text.h"
#include "base/printing/layout.h"
#include "base/printing/printable.h"
#include "cli/command/output.h"

namespace conclave::cli {
namespace {

using wire::zookeeper::FinishAction;
using wire::zookeeper::FinishStage;
using wire::zookeeper::FinishStatus;

constexpr auto kPollInterval = std::chrono::milliseconds(100);
constexpr Duration kCallTimeout = Duration::seconds(5);
constexpr std::string_view kPermanent =
    "This is permanent: ZooKeeper will no longer start on these data directories, and the way back, conclave migrate "
    "rollback, expires all sessions. Clients stay connected, and their writes pause briefly.\n";

// A session at one server, which is opened again after a failure.
class ServerSession {
 public:
  ServerSession(const MemberOptions& all, const env::Address& address)
      : options_{.servers = {address}, .tls = all.tls, .auth = all.auth, .timeout = kCallTimeout} {}

  // The error `unavailable` may end by itself.
  Result<FinishStatus> ask(FinishAction action) {
    if (session_ == nullptr) {
      session_ = std::make_unique<MemberSession>(options_);
      if (const auto opened = session_->open(); !opened) {
        session_.reset();
        return fail(ErrorKind::unavailable, opened.error().message);
      }
    }
    auto status = session_->finish_migration(action);
    if (status) return *std::move(status);
    switch (status.error()) {
      case client::ErrorCode::no_auth:
        return failure(ErrorKind::invalid_argument, "this command needs the admin permission on /: give --auth");
      case client::ErrorCode::unimplemented:
        return failure(ErrorKind::unsupported,
                       "this server runs ZooKeeper, or an earlier release of Conclave: restart "
                       "it with conclave migrate join");
      default:
        return failure(ErrorKind::unavailable, to_string(status.error()));
    }
  }

 private:
  std::unexpected<Error> failure(ErrorKind kind, std::string_view why) {
    session_.reset();
    return fail(kind, fmt::format("{}: {}", env::to_string(options_.servers.front()), why));
  }

  const MemberOptions options_;
  std::unique_ptr<MemberSession> session_;
};

class Finishing {
 public:
  explicit Finishing(const MemberOptions& options) : timeout_(options.timeout) {
    for (const env::Address& address : options.servers) servers_.emplace_back(options, address);
  }

  bool has_seen_cell() const { return has_seen_cell_; }

  // Asks every server, which must be all of the ensemble.
  Result<std::vector<FinishStatus>> survey() {
    std::vector<FinishStatus> all;
    std::optional<Error> error;
    for (ServerSession& server : servers_) {
      auto status = server.ask(FinishAction::status);
      if (!status && status.error().kind != ErrorKind::unavailable) return std::unexpected(status.error());
      has_seen_cell_ |= status && status->stage >= FinishStage::new_cell;
      status ? all.push_back(*std::move(status)) : void(error = status.error());
    }
    if (error) return std::unexpected(*error);
    for (const int64_t member : all.front().servers) {
      if (std::ranges::find(all, member, &FinishStatus::server) != all.end()) continue;
      return fail(ErrorKind::invalid_argument, fmt::format("server {} is missing from --servers: list all", member));
    }
    return all;
  }

  // Has the leader do that, and waits for the result. A new leader is asked again.
  Result<> run(FinishAction action) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::microseconds(timeout_.us);
    for (bool has_asked = false;; std::this_thread::sleep_for(kPollInterval)) {
      const auto all = survey();
      if (!all && all.error().kind != ErrorKind::unavailable) return std::unexpected(all.error());
      const auto done = all ? advance(*all, action, &has_asked) : false;
      if (!done || *done) return done ? Result<>() : std::unexpected(done.error());
      if (std::chrono::steady_clock::now() < deadline) continue;
      return fail(ErrorKind::unavailable,
                  fmt::format("timed out: {}. {}", all ? "the servers are not done yet" : all.error().message,
                              has_seen_cell_ ? "The ensemble has become a cell, but not all of its replicas serve yet"
                              : action == FinishAction::check
                                  ? "This command has changed nothing"
                                  : "The ensemble may still become a cell. Run this command again"));
    }
  }

 private:
  // Returns whether the action is complete.
  Result<bool> advance(const std::vector<FinishStatus>& all, FinishAction action, bool* has_asked) {
    if (has_seen_cell_) {
      return action == FinishAction::check ||
             std::ranges::all_of(all, [](const FinishStatus& one) { return one.stage == FinishStage::cell; });
    }
    const auto leader = std::ranges::find_if(all, [](const auto& one) { return one.stage != FinishStage::follower; });
    if (leader == all.end()) return false;
    if (*has_asked && leader->stage == FinishStage::refused) return refusal(*leader);
    if (*has_asked && leader->stage == FinishStage::ready && action == FinishAction::check) return true;
    if (*has_asked && leader->stage == FinishStage::working) return false;
    *has_asked = servers_[static_cast<size_t>(leader - all.begin())].ask(action).has_value();
    return false;
  }

  static std::unexpected<Error> refusal(const FinishStatus& status) {
    for (std::string_view rest = status.problems; !rest.empty();) print_error("{}\n", printable(take_line(&rest)));
    return fail(ErrorKind::unavailable, "the ensemble is not ready to become a cell; nothing was changed");
  }

  const Duration timeout_;
  std::deque<ServerSession> servers_;
  bool has_seen_cell_ = false;
};

}  // namespace

Result<> finish_migration(const FinishOptions& options) {
  Finishing finishing(options.servers);
  if (auto checked = finishing.run(FinishAction::check); !checked) return checked;
  const bool was_cell = finishing.has_seen_cell();
  if (!was_cell) print_note("All servers are ready to become a cell.\n{}", wrapped(kPermanent, kScreenWidth));
  if (!was_cell && options.asks && !options.only_checks) {
    print_note("Continue? [y/N] ");
    if (!answered_yes()) return fail(ErrorKind::unavailable, "nothing was changed");
  }
  if (was_cell || !options.only_checks) {
    if (auto finished = finishing.run(FinishAction::finish); !finished) return finished;
    print_note("{} Keep their services as they are.\n", was_cell ? "The servers are already the replicas of a cell."
                                                                 : "The servers are now the replicas of a cell.");
  }
  print_json_result(JsonObject().boolean("cell", finishing.has_seen_cell()));
  return {};
}

}  // namespace conclave::cli
