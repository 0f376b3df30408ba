#include "flow/program.h"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <utility>

#include "base/checksum.h"
#include "base/plant.h"
#include "flow/record.h"

namespace conclave::flow {
namespace {

size_t kept_size(BytesView message) {
  constexpr size_t kBookkeepingBytes = 32;
  return kBookkeepingBytes + message.size();
}

}  // namespace

Input Program::tell(Input::Kind kind, std::string_view from, uint64_t number, int64_t time_ms, Blob bytes) {
  Input input{.position = state_.position.next(),
              .kind = kind,
              .from = Name(from),
              .number = number,
              .time_ms = std::max(time_ms, state_.time_ms),
              .bytes = std::move(bytes)};
  run(input);
  input.did = did_;
  return input;
}

Result<> Program::replay(const Input& input) {
  const auto wrong = [&](const std::string& what) {
    return fail(ErrorKind::corrupt,
                "input " + std::to_string(input.position.value) + " of `" + state_.name + "`" + what);
  };
  if (!follows(input)) return wrong(" is out of sequence");
  run(input);
  if (misuse_) return std::unexpected(*misuse_);
  if (did_ == input.did) return {};
  return wrong(
      ": the program behaved differently when this input was replayed. If the program was changed, first run the "
      "previous version once with CONCLAVE_FLOW_CHECKPOINT=1. Otherwise the program is not deterministic: it depends "
      "on something that flow::Context does not provide");
}

bool Program::follows(const Input& input) const {
  if (input.position != state_.position.next()) return false;
  if (input.kind == Input::Kind::message) return input.number == link(input.from).received + 1;
  return input.from == state_.name && (input.kind == Input::Kind::begin || state_.alarms.contains(input.number));
}

void Program::load(const Checkpoint& checkpoint) {
  state_ = checkpoint.state;
  process_.load(checkpoint.program.view());
  wants_save_ = false;
  kept_bytes_ = 0;
  for (auto& [peer, link] : state_.links) {
    if (CONCLAVE_PLANT(numbered_anew)) ++link.sent;
    for (const Link::Kept& one : link.kept) kept_bytes_ += kept_size(one.bytes.view());
  }
}

void Program::forget(std::string_view peer, uint64_t number) {
  const auto found = state_.links.find(peer);
  if (found == state_.links.end()) return;
  Link& link = found->second;
  while (!link.kept.empty() && link.acknowledged() < number) {
    kept_bytes_ -= kept_size(link.kept.front().bytes.view());
    link.kept.pop_front();
  }
}

const Link& Program::link(std::string_view peer) const {
  static const Link none;
  const auto found = state_.links.find(peer);
  return found == state_.links.end() ? none : found->second;
}

void Program::run(const Input& input) {
  state_.position = input.position;
  state_.time_ms = input.time_ms;
  did_ = 0;
  random_.reset();
  switch (input.kind) {
    case Input::Kind::begin:
      state_.seed = input.number;
      process_.begin(*this);
      return;
    case Input::Kind::message:
      state_.links[input.from].received = input.number;
      break;
    case Input::Kind::alarm:
      state_.alarms.erase(input.number);
      break;
  }
  process_.receive({.from = input.from, .bytes = input.bytes.view()}, *this);
}

void Program::refuse(std::string_view what) {
  if (misuse_) return;
  misuse_ = Error{
      ErrorKind::invalid_argument,
      fmt::format("the flow process `{}` {} at input {}. Correct the program and restart the process: no data is lost",
                  state_.name, what, state_.position.value)};
}

bool Program::fits(BytesView message) {
  if (message.size() <= kMessageBytesMax) return true;
  refuse(fmt::format("sent a message of {} bytes (the limit is {})", message.size(), kMessageBytesMax));
  return false;
}

void Program::note(std::string_view to, BytesView bytes) {
  did_ = xxh3_64(bytes, xxh3_64(to, did_) + 1);
}

void Program::send(std::string_view to, Bytes bytes) {
  if (to == state_.name) return after({}, std::move(bytes));
  if (to != kOutside && !is_name(to)) {
    return refuse(fmt::format(
        "sent a message to the invalid process name {:?} (a name may have up to {} letters, digits, '-' and '_')",
        to.substr(0, 2 * kNameBytesMax), kNameBytesMax));
  }
  if (!fits(bytes)) return;
  note(to, bytes);
  kept_bytes_ += kept_size(bytes);
  Link& link = state_.links[Name(to)];
  ++link.sent;
  link.kept.push_back({.cause = state_.position, .bytes = Blob(std::move(bytes))});
}

void Program::after(Duration delay, Bytes bytes) {
  if (!fits(bytes)) return;
  note(std::to_string(delay.us), bytes);
  const int64_t due_ms = state_.time_ms + (delay.us > 0 ? (delay.us - 1) / 1000 + 1 : 0);
  state_.alarms.emplace(++state_.alarms_set, Alarm{.due_ms = due_ms, .bytes = Blob(std::move(bytes))});
}

uint64_t Program::random() {
  if (!random_) random_.emplace(state_.seed ^ (state_.position.value * 0x9E3779B97F4A7C15));
  return random_->u64();
}

}  // namespace conclave::flow
