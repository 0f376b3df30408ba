#include "sim/compare/traffic.h"

#include <array>
#include <string_view>

#include "base/assert.h"
#include "env/channel.h"
#include "wire/peer/engine_message.h"
#include "wire/peer/sign_messages.h"
#include "wire/peer/snapshot_messages.h"

namespace conclave::sim::compare {
namespace {

constexpr std::string_view kHeartbeat = " (heartbeat)";

// By the types of their messages, behind the engine's.
constexpr std::array<std::string_view, 7> kNames = {"Forward",      "Answers",       "Touches",     "SnapshotOffer",
                                                    "SnapshotPull", "SnapshotChunk", "TouchesHeard"};

std::string_view stamp_of(std::string_view description) {
  const size_t at = description.find("stamp=");
  if (at == std::string_view::npos) return {};
  description.remove_prefix(at);
  return description.substr(0, description.find(' '));
}

}  // namespace

Traffic::Count Traffic::total(bool background) const {
  Count total;
  for (const auto& [name, kind] : kinds) {
    if (kind.background != background) continue;
    total.messages += kind.count.messages;
    total.bytes += kind.count.bytes;
  }
  return total;
}

void TrafficMeter::sent(ReplicaId from, ReplicaId to, BytesView frame) {
  const auto channel = env::channel_of(frame);
  // These are the same with every engine.
  if (channel == env::Channel::locks) return;
  if (channel == env::Channel::digests || channel == env::Channel::members || channel == env::Channel::health) return;
  const Name name = name_of(from, to, frame);
  Traffic::Kind& kind = traffic_.kinds[name.kind];
  kind.background = name.background;
  ++kind.count.messages;
  kind.count.bytes += frame.size();
}

TrafficMeter::Name TrafficMeter::name_of(ReplicaId from, ReplicaId to, BytesView frame) {
  const auto channel = env::channel_of(frame);
  CONCLAVE_ASSERT(channel.has_value());
  if (*channel == env::Channel::engine) {
    const auto message = wire::peer::decode_engine_message(frame);
    CONCLAVE_ASSERT(message.has_value());
    return name_of_engine_message(from, to, *message);
  }
  const auto type = static_cast<uint8_t>(frame[1]);
  if (type == wire::peer::SnapshotRange::kType) return {.kind = "SnapshotRange", .background = false};
  if (type == wire::peer::SnapshotBusy::kType) return {.kind = "SnapshotBusy", .background = false};
  if (type == wire::peer::TouchesPartlyHeard::kType) return {.kind = "TouchesPartlyHeard", .background = true};
  if (type == wire::peer::Renewals::kType) return {.kind = "Renewals", .background = true};
  if (type == wire::peer::Renewed::kType) return {.kind = "Renewed", .background = true};
  return {.kind = std::string(kNames.at(type - 1u)), .background = *channel == env::Channel::signs};
}

TrafficMeter::Name TrafficMeter::name_of_engine_message(ReplicaId from, ReplicaId to,
                                                        const consensus::Message& message) {
  const std::string name(consensus::type_name(engine_, message.type));
  if (name.starts_with("Heartbeat")) return {.kind = name, .background = true};  // and HeartbeatAck
  const std::string stamp(stamp_of(consensus::describe(engine_, message)));
  if ((name == "Append" || name == "Proposals") && message.entries.empty()) {
    ++unanswered_[{from, to, stamp}];
    return {.kind = name + std::string(kHeartbeat), .background = true};
  }
  if (name == "Appended" || name == "Ack") {
    const auto asked = unanswered_.find({to, from, stamp});
    if (asked != unanswered_.end()) {
      if (--asked->second == 0) unanswered_.erase(asked);
      return {.kind = name + std::string(kHeartbeat), .background = true};
    }
  }
  return {.kind = name, .background = false};
}

}  // namespace conclave::sim::compare
