#include "server/cell/peer_reports.h"

#include <fmt/format.h>

#include "base/codec/text.h"
#include "base/server_number.h"

namespace conclave::server {
namespace {

constexpr std::string_view kReportQuestion = "report", kHandOverQuestion = "hand-over";
constexpr Duration kAskAgain = Duration::seconds(2);

}  // namespace

nlohmann::ordered_json PeerReports::tell(std::string_view question) const {
  const std::string_view subject = take_until(' ', &question);
  if (subject == kReportQuestion) {
    return {{"mntr", own_.word("mntr")},
            {"cell", fmt::format("{}{}{}\n", own_.word("cell"), wire::admin::kStatusLabel, own_.status())}};
  }
  const auto to = parse_number<uint8_t>(question);
  if (subject != kHandOverQuestion || !to) return nullptr;
  return {{"has_begun", own_.hand_over(ReplicaId(*to)).has_value()}};
}

std::string PeerReports::relay() {
  const Instant now = clock_.now();
  auto all = nlohmann::ordered_json::array();
  for (const replica::PeerStatus& status : replica_.status().peers) {
    if (status.id == replica_.id()) continue;
    Peer& peer = peers_[status.id];
    if (!peer.waits_since || now - *peer.waits_since > kAskAgain) {
      peer.waits_since = now;
      told_.ask(status.id, kReportQuestion, [this, now](ReplicaId from, const nlohmann::ordered_json& report) {
        peers_[from] = {.report = report, .asked_at = now, .waits_since = {}};
      });
    }
    if (!status.connected) peer = {};
    all.push_back({{"id", number_of(status.id)},
                   {"peer", env::to_string(status.peer_address)},
                   {"is_connected", status.connected},
                   {"age_ms", (now - peer.asked_at).ms()},
                   {"report", peer.report}});
  }
  return all.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::ordered_json::error_handler_t::replace);
}

Result<> PeerReports::hand_over(ReplicaId to) {
  const ReplicaId master = replica_.status().master;
  if (master == replica_.id() || master == ReplicaId()) return own_.hand_over(to);
  told_.ask(master, fmt::format("{} {}", kHandOverQuestion, to.value), [](ReplicaId, const nlohmann::ordered_json&) {});
  return {};
}

}  // namespace conclave::server
