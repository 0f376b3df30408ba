#include "admin/maintenance/change.h"

#include <algorithm>
#include <fmt/format.h>
#include <string>

#include "admin/member/change.h"
#include "admin/session/ask.h"
#include "base/codec/text.h"
#include "base/printing/printable.h"
#include "cli/command/output.h"

namespace conclave::cli {
namespace {

using client::ErrorCode;

constexpr Duration kStatusTimeout = Duration::seconds(2);

// The cell knows replicas by one byte, so it would take another ID with the same byte for this one.
Result<> check_observer(const MemberConfig& config, int64_t id) {
  const auto member = std::ranges::find(config.servers, id, &ServerLine::id);
  if (member == config.servers.end()) {
    return fail(ErrorKind::not_found,
                fmt::format("replica {} is not a member: add it with `conclave member add --observer`", id));
  }
  if (member->observer && !member->witness) return {};
  return fail(ErrorKind::invalid_argument, fmt::format("replica {} is a {}, and only an observer can be marked", id,
                                                       member->witness ? "witness" : "voter"));
}

std::string why_not_upgraded(const MemberOptions& options, const MemberConfig& config) {
  std::string text = "every member must be running this release";
  for (const ReplicaReport& replica :
       ask_replicas(addresses_to_ask(config, options), options.tls, kStatusTimeout, options.auth)
           .value_or(CellReport())
           .replicas) {
    const std::string address = env::to_string(replica.address);
    if (!replica.works()) {
      text += fmt::format("; {}: {}", address, replica.problem());
    } else if (replica.status.data_format_max < static_cast<int64_t>(kNewestDataFormat)) {
      text += fmt::format("; {} runs an older release", address);
    }
  }
  return text + ". Start, upgrade or remove the others, and try again";
}

// Changing a time during maintenance must not end the pause.
void tell_of_pause(const MemberOptions& options) {
  for (const ReplicaReport& replica :
       ask_replicas(options.servers, options.tls, kStatusTimeout, options.auth).value_or(CellReport()).replicas) {
    const auto& upkeep = replica.status.upkeep;
    if (!upkeep || upkeep->repair != wire::admin::Repair::paused) continue;
    std::string_view repair = upkeep->repair_text;
    return print_note("automatic repair stays {}, unless you run `conclave repair resume`\n",
                      printable(take_until(';', &repair)));
  }
}

std::string explain(ErrorCode code, const state::CellChange& change) {
  switch (code) {
    case ErrorCode::no_auth:
      return "this command needs the super user or write permission on /zookeeper/config: give --auth";
    case ErrorCode::bad_version:
      return "automatic repair needs a finalized cell: run `conclave upgrade finalize` first";
    case ErrorCode::reconfig_disabled:
      return change.pause == Duration{0} ? "automatic repair is not enabled, or cell.reconfig is not set on this server"
             : change.pause              ? "automatic repair is not enabled"
                            : "automatic repair changes the membership: set cell.reconfig = true on every replica";
    case ErrorCode::reconfig_in_progress:
      return "a membership change is in progress: try again when it is complete";
    case ErrorCode::connection_loss:
    case ErrorCode::operation_timeout:
      return "the cell did not answer, so the change may or may not have been made: check `conclave status`";
    default:
      return fmt::format("the cell refused the change: {}", to_string(code));
  }
}

}  // namespace

Result<> change_cell(const MemberOptions& options, const state::CellChange& change, std::optional<int64_t> observer) {
  MemberSession session(options);
  if (auto opened = session.open(); !opened) return opened;
  const auto config = read_members(session);
  if (auto good = !observer ? Result<>()
                  : config  ? check_observer(*config, *observer)
                            : std::unexpected(config.error());
      !good) {
    return good;
  }
  if (!session.is_open()) return std::unexpected(config.error());
  const auto changed = session.change_cell(encode(change));
  if (changed && change.enabled == true) tell_of_pause(options);
  if (changed) return {};
  const bool is_too_new =
      changed.error() == ErrorCode::unimplemented || changed.error() == ErrorCode::marshalling_error;
  return fail(ErrorKind::unavailable, is_too_new ? why_not_upgraded(options, config.value_or(MemberConfig()))
                                                 : explain(changed.error(), change));
}

}  // namespace conclave::cli
