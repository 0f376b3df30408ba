#include "admin/member/transfer.h"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <optional>
#include <thread>

#include "admin/member/change.h"
#include "admin/member/list.h"
#include "admin/session/ask.h"
#include "cli/command/output.h"
#include "health/problems.h"

namespace conclave::cli {
namespace {

constexpr Duration kStatusTimeout = Duration::seconds(2);
constexpr Duration kTransferTimeout = Duration::seconds(30);
constexpr std::chrono::milliseconds kTransferPoll{50};
constexpr std::chrono::seconds kRepeatAfter{3};  // writes wait during a transfer

Result<> check_successor(const MemberConfig& config, int64_t id) {
  const auto member = std::ranges::find(config.servers, id, &ServerLine::id);
  if (member == config.servers.end()) return fail(ErrorKind::not_found, fmt::format("{} is not a member", id));
  if (!member->observer && !member->witness) return {};
  return fail(ErrorKind::invalid_argument,
              fmt::format("replica {} is {} and cannot be master", id, member->witness ? "a witness" : "an observer"));
}

// The master would refuse these too, but its answer has no room for the reason.
Result<> check_fitness(const CellReport& cell, int64_t id) {
  using health::Cause;
  const wire::admin::Member* const member = cell.master() == nullptr ? nullptr : cell.master()->status.find(id);
  if (member == nullptr || !member->progress) return {};
  for (const health::Problem& problem : problems_of(cell)) {
    if (problem.replica == id && (member->progress->has_failed || problem.cause == Cause::no_lock_service)) {
      return fail(ErrorKind::unavailable, summary_of(problem) + ", so it cannot be the master");
    }
  }
  return {};
}

Result<> ask_master(MemberOptions options, const env::Address& master, int64_t id) {
  options.servers = {master};
  MemberSession session(std::move(options));
  if (auto opened = session.open(); !opened) return opened;
  const auto asked = session.transfer_mastership(id);
  if (asked) return {};
  switch (asked.error()) {
    case client::ErrorCode::connection_loss:
      return {};  // the transfer may have begun
    case client::ErrorCode::no_auth:
      return fail(
          ErrorKind::invalid_argument,
          "transferring the mastership needs the super user or write permission on /zookeeper/config: give --auth");
    case client::ErrorCode::unimplemented:
      return fail(ErrorKind::unsupported, "the master's release does not support transferring the mastership");
    case client::ErrorCode::new_config_no_quorum:
      return fail(ErrorKind::unavailable,
                  fmt::format("replica {} is not connected to the master, or the master has just changed", id));
    default:
      return fail(ErrorKind::unavailable, fmt::format("the master refused: {}", to_string(asked.error())));
  }
}

}  // namespace

Result<> transfer_mastership(const MemberOptions& options, int64_t id) {
  const auto deadline =
      std::chrono::steady_clock::now() + std::chrono::milliseconds(std::min(options.timeout, kTransferTimeout).ms());
  MemberSession session(options);
  if (auto opened = session.open(); !opened) return opened;
  const auto config = read_members(session);
  if (!config) return std::unexpected(config.error());
  if (auto good = check_successor(*config, id); !good) return good;
  session.know(addresses_to_ask(*config, options));

  // A server that does not permit the status request is known only by its address.
  const std::vector<env::Address> listed = client_addresses_of(*config), reached = addresses_to_ask(*config, options);
  const auto place =
      std::ranges::find(listed, client_address_of(*std::ranges::find(config->servers, id, &ServerLine::id)));
  const auto is_it_serving = [&](const ReplicaReport& replica) {
    const bool is_there =
        place != listed.end() && replica.address == reached[static_cast<size_t>(place - listed.begin())];
    return replica.serves() && (replica.status.id ? replica.status.id == id : is_there);
  };
  const auto names_it = [&](const ReplicaReport& replica) {
    if (replica.status.detail == wire::admin::Detail::role) return replica.leads() && is_it_serving(replica);
    return replica.serves() && replica.status.master == id;
  };
  std::optional<std::chrono::steady_clock::time_point> asked;  // the time of the last request
  do {
    const auto left = Duration::millis((deadline - std::chrono::steady_clock::now()) / std::chrono::milliseconds(1));
    const auto cell = ask_replicas(session.servers(), options.tls,
                                   std::clamp(left, Duration::millis(1), kStatusTimeout), options.auth);
    if (!cell) return std::unexpected(cell.error());
    const auto masters = cell->leaders();
    if (masters.empty() ? std::ranges::any_of(cell->replicas, names_it)
                        : std::ranges::any_of(masters, [&](const ReplicaReport* one) { return names_it(*one); })) {
      print_note("{} is master {}\n", id, asked ? "now" : "already");
      print_json_result(JsonObject().number("master", id).boolean("changed", asked.has_value()));
      return {};
    }
    if (auto fit = check_fitness(*cell, id); !fit) return fit;
    // The master gives a transfer up if the successor is slow, and the successor can lose its election.
    const auto now = std::chrono::steady_clock::now();
    const bool repeats = asked && now - *asked >= kRepeatAfter && std::ranges::any_of(cell->replicas, is_it_serving);
    if (!masters.empty() && (!asked || repeats)) {
      asked = now;
      // A replica that passes on the master's report also passes on the request.
      const env::Address& to = masters.front()->is_relayed ? options.servers.front() : masters.front()->address;
      if (auto begun = ask_master(options, to, id); !begun) return begun;
    }
    std::this_thread::sleep_for(kTransferPoll);
  } while (std::chrono::steady_clock::now() < deadline);
  return fail(
      ErrorKind::unavailable,
      asked ? fmt::format("replica {} has not become master before the timeout; check it with `conclave status`", id)
            : "the master does not answer; add its address to --servers");
}

}  // namespace conclave::cli
