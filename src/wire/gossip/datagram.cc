#include "wire/gossip/datagram.h"

#include <algorithm>
#include <array>
#include <string>
#include <type_traits>
#include <utility>

#include "base/codec/codec.h"
#include "gossip/table.h"

namespace conclave::wire::gossip {
namespace {

using namespace conclave::gossip;

constexpr uint8_t kVersion = 1;

// --- each message; its type is its place in Message

void put(Encoder& out, const Probe& message) {
  out.varint(message.number);
  out.fixed(message.target.value);
}
void get(Decoder& in, Probe& message) {
  message.number = in.varint();
  message.target = MemberId(in.fixed<uint64_t>());
}

void put(Encoder& out, const ProbeForMe& message) {
  out.varint(message.number);
  out.fixed(message.target.value);
}
void get(Decoder& in, ProbeForMe& message) {
  message.number = in.varint();
  message.target = MemberId(in.fixed<uint64_t>());
}

void put(Encoder& out, const Answer& message) {
  out.varint(message.number);
  out.boolean(message.heard);
}
void get(Decoder& in, Answer& message) {
  message.number = in.varint();
  message.heard = in.boolean();
}

void put(Encoder& out, const Tell& message) {
  out.boolean(message.rumour);
  out.varint(message.updates.size());
  for (const Update& update : message.updates) {
    out.fixed(update.member.value);
    out.bytes(update.name);
    out.varint(update.version);
    out.u8(static_cast<uint8_t>(update.life));
    out.bytes(update.value);
  }
}
void get(Decoder& in, Tell& message) {
  constexpr size_t kUpdateBytesMin = 12;
  message.rumour = in.boolean();
  message.updates.resize(in.count(kUpdateBytesMin));
  for (Update& update : message.updates) {
    update.member = MemberId(in.fixed<uint64_t>());
    update.name = in.string();
    update.version = in.varint();
    update.life = static_cast<Life>(in.u8());
    update.value = in.string();
    // Nobody tells that somebody is dead, and a value does not live.
    const bool is_life = update.life <= Life::left && (update.name.empty() || update.life == Life::alive);
    const bool is_short = update.name.size() <= kNameBytesMax && update.value.size() <= kValueBytesMax;
    if (!is_life || !is_short || update.version == 0 || update.version > kVersionMax) in.fault();
  }
}

void put(Encoder& out, const Known& message) {
  out.varint(message.marks.size());
  for (const uint64_t mark : message.marks) out.fixed(mark);
}
void get(Decoder& in, Known& message) {
  message.marks.resize(in.count(sizeof(uint64_t)));
  for (uint64_t& mark : message.marks) mark = in.fixed<uint64_t>();
}

// A bit for each part, then the sums that are not 0: small groups have few.
void put(Encoder& out, const Sums& message) {
  std::array<uint8_t, Table::kParts / 8> filled{};
  for (size_t part = 0; part < message.parts.size(); ++part) {
    if (message.parts[part] != 0) filled[part / 8] |= static_cast<uint8_t>(1U << (part % 8));
  }
  for (const uint8_t byte : filled) out.u8(byte);
  for (const uint32_t sum : message.parts) {
    if (sum != 0) out.fixed(sum);
  }
}
void get(Decoder& in, Sums& message) {
  const BytesView filled = in.raw(Table::kParts / 8);
  if (!in.ok()) return;
  message.parts.resize(Table::kParts);
  for (size_t part = 0; part < Table::kParts; ++part) {
    if (((static_cast<uint8_t>(filled[part / 8]) >> (part % 8)) & 1) == 0) continue;
    message.parts[part] = in.fixed<uint32_t>();
    if (message.parts[part] == 0) in.fault();
  }
}

void put(Encoder& out, const Holdings& message) {
  out.varint(message.parts.size());
  for (const uint8_t part : message.parts) out.u8(part);
  out.varint(message.members.size());
  for (const Holdings::Held& held : message.members) {
    out.fixed(held.member.value);
    out.varint(held.newest);
    out.fixed(held.sum);
  }
}
void get(Decoder& in, Holdings& message) {
  constexpr size_t kHeldBytesMin = 13;
  message.parts.resize(in.count());
  for (uint8_t& part : message.parts) part = in.u8();
  message.members.resize(in.count(kHeldBytesMin));
  for (Holdings::Held& held : message.members) {
    held = {.member = MemberId(in.fixed<uint64_t>()), .newest = in.varint(), .sum = in.fixed<uint32_t>()};
  }
  const bool is_sorted =
      std::ranges::is_sorted(message.parts) && std::ranges::is_sorted(message.members, {}, &Holdings::Held::member);
  const bool is_short = message.parts.size() <= Holdings::kPartsMax && message.members.size() <= Holdings::kMembersMax;
  if (!is_sorted || !is_short) in.fault();
}

void put(Encoder& out, const Wanted& message) {
  out.varint(message.members.size());
  for (const MemberId member : message.members) out.fixed(member.value);
}
void get(Decoder& in, Wanted& message) {
  message.members.resize(in.count(sizeof(uint64_t)));
  for (MemberId& member : message.members) member = MemberId(in.fixed<uint64_t>());
  if (message.members.size() > Holdings::kMembersMax) in.fault();
}

// Reads the message whose place in Message is `type`.
template <size_t... types>
bool read(Decoder& in, size_t type, Message& message, std::index_sequence<types...>) {
  return ((type == types && (get(in, message.emplace<types>()), true)) || ...);
}

}  // namespace

Bytes encode(uint64_t group, MemberId from, const Message& message) {
  Bytes datagram;
  Encoder out(&datagram);
  out.u8(kVersion);
  out.u8(static_cast<uint8_t>(message.index()));
  out.fixed(group);
  out.fixed(from.value);
  std::visit([&](const auto& one) { put(out, one); }, message);
  return datagram;
}

Result<Packet> decode(uint64_t group, BytesView datagram) {
  Decoder in(datagram);
  const uint8_t version = in.u8();
  const uint8_t type = in.u8();
  const auto theirs = in.fixed<uint64_t>();
  Packet packet{.from = MemberId(in.fixed<uint64_t>()), .address = {}, .message = {}};
  if (!in.ok() || datagram.size() > kBytesMax) {
    return fail(ErrorKind::corrupt,
                "a datagram of " + std::to_string(datagram.size()) + " bytes is not a valid gossip message");
  }
  if (version != kVersion) {
    return fail(ErrorKind::unsupported, "the gossip message has version " + std::to_string(version) + ", not " +
                                            std::to_string(kVersion) +
                                            ": it is encrypted, or comes from another release");
  }
  if (theirs != group)
    return fail(ErrorKind::invalid_argument,
                "the gossip message is for another group, which this process has not joined");
  if (!read(in, type, packet.message, std::make_index_sequence<std::variant_size_v<Message>>())) {
    return fail(ErrorKind::corrupt, "gossip message of unknown type " + std::to_string(type));
  }
  if (!in.done()) return fail(ErrorKind::corrupt, "malformed gossip message of type " + std::to_string(type));
  return packet;
}

}  // namespace conclave::wire::gossip
