#include "wire/flow/disk.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"
#include "base/codec/codec.h"
#include "base/codec/text.h"
#include "flow/record.h"

namespace conclave::wire::flow {
namespace {

using namespace conclave::flow;

constexpr std::string_view kHead = "conclave flow checkpoint 1\n";
constexpr std::string_view kFilePrefix = "checkpoint-";

Blob blob(BytesView bytes) {
  return Blob(Bytes(bytes));
}

void put(Encoder& out, const Link& link) {
  out.varint(link.received);
  out.varint(link.sent);
  out.varint(link.kept.size());
  for (const Link::Kept& one : link.kept) {
    out.varint(one.cause.value);
    out.bytes(one.bytes.view());
  }
}
Link get_link(Decoder& in) {
  constexpr size_t kKeptBytesMin = 2;
  Link link{.received = in.varint(), .sent = in.varint()};
  link.kept.resize(in.count(kKeptBytesMin));
  for (Link::Kept& one : link.kept) {
    one.cause = Index(in.varint());
    one.bytes = blob(in.bytes());
  }
  const bool in_order = std::ranges::is_sorted(link.kept, {}, &Link::Kept::cause);
  if (link.kept.size() > link.sent || !in_order) in.fault();
  return link;
}

void put(Encoder& out, const State& state) {
  out.bytes(state.name);
  out.fixed(state.seed);
  out.varint(state.position.value);
  out.zigzag(state.time_ms);
  out.varint(state.links.size());
  for (const auto& [peer, link] : state.links) {
    out.bytes(peer);
    put(out, link);
  }
  out.varint(state.alarms_set);
  out.varint(state.alarms.size());
  for (const auto& [number, alarm] : state.alarms) {
    out.zigzag(alarm.due_ms);
    out.varint(number);
    out.bytes(alarm.bytes.view());
  }
}
State get_state(Decoder& in) {
  constexpr size_t kLinkBytesMin = 4;
  constexpr size_t kAlarmBytesMin = 3;
  State state{.name = in.string(), .seed = in.fixed<uint64_t>()};
  state.position = Index(in.varint());
  state.time_ms = in.zigzag();
  for (size_t n = in.count(kLinkBytesMin); n > 0 && in.ok(); --n) {
    Name peer = in.string();
    const bool in_order = state.links.empty() || state.links.rbegin()->first < peer;
    if (!in_order || !(peer.empty() || is_name(peer))) in.fault();
    const Link& link = state.links.emplace(std::move(peer), get_link(in)).first->second;
    if (!link.kept.empty() && link.kept.back().cause > state.position) in.fault();
  }
  state.alarms_set = in.varint();
  for (size_t n = in.count(kAlarmBytesMin); n > 0 && in.ok(); --n) {
    Alarm alarm{.due_ms = in.zigzag(), .bytes = {}};
    const uint64_t number = in.varint();
    alarm.bytes = blob(in.bytes());
    const bool in_order = state.alarms.empty() || state.alarms.rbegin()->first < number;
    if (!in_order || number > state.alarms_set) in.fault();
    state.alarms.emplace(number, std::move(alarm));
  }
  if (!is_name(state.name)) in.fault();
  return state;
}

}  // namespace

Bytes encode(const Input& input) {
  Bytes bytes;
  Encoder out(&bytes);
  out.u8(static_cast<uint8_t>(input.kind));
  out.bytes(input.from);
  out.varint(input.number);
  out.zigzag(input.time_ms);
  out.fixed(input.did);
  out.raw(input.bytes.view());
  return bytes;
}

Result<Input> decode_input(Index position, BytesView bytes) {
  Decoder in(bytes);
  const uint8_t kind = in.u8();
  Input input{.position = position, .kind = static_cast<Input::Kind>(kind), .from = in.string()};
  input.number = in.varint();
  input.time_ms = in.zigzag();
  input.did = in.fixed<uint64_t>();
  input.bytes = blob(in.raw(in.rest().size()));
  const bool is_outside = input.kind == Input::Kind::message && input.from.empty();
  const bool is_good = kind <= static_cast<uint8_t>(Input::Kind::alarm) && (is_outside || is_name(input.from));
  if (!in.done() || !is_good) {
    return fail(ErrorKind::corrupt, "input " + std::to_string(position.value) + " of the flow is malformed");
  }
  return input;
}

Bytes encode(const Checkpoint& checkpoint) {
  Bytes file;
  file.reserve(kHead.size() + checkpoint.program.size() + 1024);
  Encoder out(&file);
  out.raw(kHead);
  out.varint(checkpoint.id.era);
  out.varint(checkpoint.id.number);
  put(out, checkpoint.state);
  out.bytes(checkpoint.program.view());
  out.fixed(xxh3_64(file));
  return file;
}

Result<Checkpoint> decode_checkpoint(BytesView file) {
  if (!file.starts_with(kHead))
    return fail(ErrorKind::unsupported, "the checkpoint format is not recognized by this release");
  const BytesView body = file.substr(0, file.size() - std::min(file.size(), sizeof(uint64_t)));
  if (Decoder(file.substr(body.size())).fixed<uint64_t>() != xxh3_64(body)) {
    return fail(ErrorKind::corrupt, "the checkpoint is damaged or incomplete");
  }
  Decoder in(body.substr(std::min(body.size(), kHead.size())));
  const uint64_t era = in.varint();
  const uint64_t number = in.varint();
  Checkpoint checkpoint{.id = {.era = static_cast<uint32_t>(era), .number = static_cast<uint32_t>(number)}};
  if (checkpoint.id.era != era || checkpoint.id.number != number) in.fault();
  checkpoint.state = get_state(in);
  checkpoint.program = blob(in.bytes());
  if (!in.done()) return fail(ErrorKind::corrupt, "the checkpoint is malformed");
  return checkpoint;
}

std::string file_name(CheckpointId checkpoint) {
  return std::string(kFilePrefix) + std::to_string(checkpoint.era) + '.' + std::to_string(checkpoint.number);
}

std::optional<CheckpointId> parse_file_name(std::string_view name) {
  if (!name.starts_with(kFilePrefix)) return std::nullopt;
  name.remove_prefix(kFilePrefix.size());
  const auto era = parse_number<uint32_t>(take_until('.', &name));
  const auto number = parse_number<uint32_t>(name);
  if (!era || !number) return std::nullopt;
  return CheckpointId{.era = *era, .number = *number};
}

}  // namespace conclave::wire::flow
