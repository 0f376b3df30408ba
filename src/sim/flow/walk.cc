#include "sim/flow/walk.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"
#include "base/codec/codec.h"

namespace conclave::sim::flow {
namespace {

using conclave::flow::Context;
using conclave::flow::kOutside;
using conclave::flow::Message;

enum class Kind : uint8_t { post, alarm, walks, rests };

uint64_t mixed(uint64_t a, uint64_t b) {
  Bytes bytes;
  Encoder(&bytes).fixed(a);
  return xxh3_64(bytes, b);
}

// Of the token that this process makes of post or alarm `number`.
uint64_t new_token(const Name& name, Kind kind, uint64_t number) {
  return mixed(number, xxh3_64(name, static_cast<uint64_t>(kind)));
}

uint32_t hops(const Plan& plan, uint64_t token) {
  return static_cast<uint32_t>(1 + mixed(token, plan.seed) % plan.hops_max);
}

const Name& stop_of(const Plan& plan, uint64_t token, uint32_t hop) {
  return plan.names[mixed(token, hop) % plan.names.size()];
}

}  // namespace

struct Walk::Token {
  Kind kind = Kind::walks;
  uint64_t id = 0;  // or the number of a post or an alarm
  uint32_t hop = 0;

  static Token read(BytesView bytes) {
    Decoder in(bytes);
    Token out{.kind = static_cast<Kind>(in.u8())};
    out.id = in.varint();
    out.hop = static_cast<uint32_t>(in.varint());
    return out;
  }
  Bytes bytes() const {
    Bytes bytes;
    Encoder out(&bytes);
    out.u8(static_cast<uint8_t>(kind));
    out.varint(id);
    out.varint(hop);
    return bytes;
  }
};

uint64_t Walk::add(uint64_t before, BytesView message) {
  return xxh3_64(message, before + 1);
}

void Walk::begin(Context& context) {
  if (plan_.alarms > 0) context.after({}, Token{.kind = Kind::alarm, .id = plan_.alarms}.bytes());
}

void Walk::receive(const Message& message, Context& context) {
  if (message.from != name_ && message.from != kOutside) {
    uint64_t& received = ways_[Name(message.from)].received;
    received = add(received, message.bytes);
  }
  mood_ = add(mood_, message.bytes) ^ context.random() ^ static_cast<uint64_t>(context.now_ms());
  const Token token = Token::read(message.bytes);
  switch (token.kind) {
    case Kind::alarm:
      if (token.id > 1) {
        const auto delay = Duration::millis(static_cast<int64_t>(context.random() % 200));
        context.after(delay, Token{.kind = Kind::alarm, .id = token.id - 1}.bytes());
      }
      [[fallthrough]];
    case Kind::post:
      visit({.id = new_token(name_, token.kind, token.id)}, context);
      break;
    case Kind::walks:
      visit(token, context);
      break;
    case Kind::rests:
      send(stop_of(plan_, token.id, token.hop), token, context);
  }
  if (mood_ % 50 == 0) context.save();
}

// Counts it here, then sends it on, at once or later.
void Walk::visit(Token token, Context& context) {
  ++tally_.visits;
  tally_.sum += mixed(token.id, token.hop);
  if (token.hop++ == hops(plan_, token.id)) return send(Name(kOutside), token, context);
  if (context.random() % 8 != 0) return send(stop_of(plan_, token.id, token.hop), token, context);
  token.kind = Kind::rests;
  context.after(Duration::millis(static_cast<int64_t>(context.random() % 1000)), token.bytes());
}

// With something that no one else would send: the mood, and a random length.
void Walk::send(const Name& to, const Token& token, Context& context) {
  Token walking = token;
  walking.kind = Kind::walks;
  Bytes bytes = walking.bytes();
  Encoder(&bytes).fixed(mood_ + version_);
  bytes.append(context.random() % plan_.bytes_max, 'x');
  if (to != name_ && to != kOutside) {
    uint64_t& sent = ways_[to].sent;
    sent = add(sent, bytes);
  }
  context.send(to, std::move(bytes));
}

Bytes Walk::save() {
  Bytes bytes;
  Encoder out(&bytes);
  out.varint(tally_.visits);
  out.fixed(tally_.sum);
  out.fixed(mood_);
  out.varint(ways_.size());
  for (const auto& [name, way] : ways_) {
    out.bytes(name);
    out.fixed(way.sent);
    out.fixed(way.received);
  }
  return bytes;
}

void Walk::load(BytesView state) {
  Decoder in(state);
  tally_.visits = in.varint();
  tally_.sum = in.fixed<uint64_t>();
  mood_ = in.fixed<uint64_t>();
  ways_.clear();
  for (uint64_t n = in.varint(); n > 0; --n) {
    Way& way = ways_[in.string()];
    way.sent = in.fixed<uint64_t>();
    way.received = in.fixed<uint64_t>();
  }
}

std::map<Name, Expected> expected(const Plan& plan) {
  std::map<Name, Expected> out;
  const auto walk = [&](const Name& first, uint64_t token) {
    const uint32_t last = hops(plan, token);
    for (uint32_t hop = 0; hop <= last; ++hop) {
      Expected& here = out[hop == 0 ? first : stop_of(plan, token, hop)];
      ++here.tally.visits;
      here.tally.sum += mixed(token, hop);
      if (hop == last) here.leave.push_back(token);
    }
  };
  for (const Name& name : plan.names) {
    for (uint64_t n = 1; n <= plan.posts; ++n) walk(name, new_token(name, Kind::post, n));
    for (uint64_t n = 1; n <= plan.alarms; ++n) walk(name, new_token(name, Kind::alarm, n));
  }
  for (auto& [name, one] : out) std::ranges::sort(one.leave);
  return out;
}

Bytes post(uint64_t number) {
  Bytes bytes;
  Encoder out(&bytes);
  out.u8(static_cast<uint8_t>(Kind::post));
  out.varint(number);
  out.varint(0);
  return bytes;
}

uint64_t token_of(BytesView left) {
  Decoder in(left);
  in.u8();
  return in.varint();
}

}  // namespace conclave::sim::flow
