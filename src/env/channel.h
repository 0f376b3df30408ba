// Messages between replicas have a channel for each subject, with its own message types and version. All channels of
// two replicas share one connection, so the order of messages depends on their lane (peers.h), not on their channel.
//
// The second byte of a frame is the type of its message, which determines the channel. The first release had the types
// 0 to 8; each channel has sixteen more. Replicas log and ignore an unknown type, so a new one is sent only to those
// that have the feature (PeerFeature) to which it belongs.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "base/bytes.h"

namespace conclave::env {

enum class Channel : uint8_t {
  members,    // who a replica is, and who founded the cell
  engine,     // from engine to engine
  snapshots,  // the state, for who is far behind
  requests,   // of clients, to the master and back
  signs,      // of life, of the sessions
  figures,    // what a page shows of each replica
  digests,    // of the state, to compare
  witnesses,  // what a witness may forget, and where its log goes on
  health,     // whether a replica makes progress, and which peers it hears
  locks,      // connections of lock service clients, forwarded to the master
};
constexpr size_t kChannels = 10;

constexpr std::optional<Channel> channel_of(uint8_t type) {
  constexpr std::array kFirstTypes{Channel::engine,    Channel::requests,  Channel::requests,
                                   Channel::signs,     Channel::snapshots, Channel::snapshots,
                                   Channel::snapshots, Channel::signs,     Channel::members};
  constexpr uint8_t kTypesOfEach = 16;
  if (type < kFirstTypes.size()) return kFirstTypes[type];
  const int channel = type / kTypesOfEach - 1;
  if (channel < 0 || channel >= static_cast<int>(kChannels)) return std::nullopt;
  return static_cast<Channel>(channel);
}

inline std::optional<Channel> channel_of(BytesView frame) {
  return frame.size() < 2 ? std::nullopt : channel_of(static_cast<uint8_t>(frame[1]));
}

}  // namespace conclave::env
