#include "page/recording/recording.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/codec/utf8.h"
#include "base/printing/json.h"
#include "base/printing/printable.h"

namespace conclave::recording {
namespace {

// Data of users may be anything; JSON is UTF-8.
std::string quoted(std::string_view text) {
  return json_string(is_utf8(text) ? std::string(text) : printable(text));
}

std::string member(std::string_view name, std::string_view text) {
  return text.empty() ? "" : fmt::format(",\"{}\":{}", name, quoted(text));
}

}  // namespace

std::string_view to_string(Look look) {
  constexpr std::string_view kNames[] = {"line",   "lead",  "seek",  "join", "hold", "wait",
                                         "belief", "stuck", "still", "off",  "done", "undone"};
  return kNames[static_cast<size_t>(look)];
}

std::string_view to_string(Mark mark) {
  constexpr std::string_view kNames[] = {"kill", "start", "chosen", "refused", "saved", "suspect", "request"};
  return kNames[static_cast<size_t>(mark)];
}

void Recording::add_place(Place place, size_t before) {
  const auto known = std::ranges::find(places_, place.name, &Place::name);
  if (known == places_.end()) {
    places_.insert(places_.begin() + static_cast<ptrdiff_t>(std::min(before, places_.size())), std::move(place));
  } else {
    *known = std::move(place);
  }
}

void Recording::next_world() {
  if (events_.empty()) return;
  const Instant now = last();
  while (!under_way_.empty()) lost(now, *under_way_.begin());
  while (!cut_.empty()) {
    const auto [from, to] = *cut_.begin();
    link(now, from, to, false);
  }
  while (!locks_.empty()) lock(now, std::string(*locks_.begin()), {});
  while (!logs_.empty()) cut_log(now, std::string(*logs_.begin()), 1);
  for (const Place& place : places_) becomes(now, place.name, {.is = "gone", .look = Look::off});
  if (!begin_) begin_ = Instant();
  before_ = last_ - Instant();
  begun_.reset();
}

void Recording::add(Instant now, const std::string& event, Weight weight) {
  now = now + before_;
  last_ = now;
  if (events_.size() >= kEventsMax && has_background_) {
    has_background_ = false;
    left_out_ += std::erase_if(events_, [](const Event& one) { return one.weight == Weight::background; });
  }
  if (weight == Weight::background ? !has_background_ : weight == Weight::usual && events_.size() >= kEventsMax) {
    ++left_out_;
    return;
  }
  events_.push_back({.text = fmt::format("{{\"t\":{},{}}}\n", now.us, event), .weight = weight});
}

uint64_t Recording::send(Instant now, const Message& message) {
  const uint64_t number = background_.size();
  background_.push_back(message.background);
  under_way_.insert(number);
  add(now,
      fmt::format("\"send\":{},\"from\":{},\"to\":{}{}{}{}{}{}", number, quoted(message.from), quoted(message.to),
                  member("type", message.type), member("text", message.text), member("ballot", message.ballot),
                  message.background ? ",\"background\":true" : "", message.refusal ? ",\"refusal\":true" : ""),
      weight_of(number));
  return number;
}

void Recording::got(Instant now, uint64_t message) {
  under_way_.erase(message);
  add(now, fmt::format("\"got\":{}", message), weight_of(message));
}

void Recording::lost(Instant now, uint64_t message) {
  under_way_.erase(message);
  add(now, fmt::format("\"lost\":{}", message), weight_of(message));
}

void Recording::becomes(Instant now, std::string_view at, const State& state) {
  add(now, fmt::format("\"at\":{},\"is\":{},\"look\":\"{}\"{}{}", quoted(at), quoted(state.is), to_string(state.look),
                       member("ballot", state.ballot), member("why", state.why)));
}

void Recording::mark(Instant now, std::string_view at, Mark mark, std::string_view text) {
  add(now, fmt::format("\"at\":{},\"mark\":\"{}\"{}", quoted(at), to_string(mark), member("text", text)));
}

void Recording::writes(Instant now, std::string_view at, uint64_t number) {
  add(now, fmt::format("\"at\":{},\"writes\":{}", quoted(at), number));
}

void Recording::durable(Instant now, std::string_view at, uint64_t number) {
  add(now, fmt::format("\"at\":{},\"durable\":{}", quoted(at), number));
}

void Recording::entry(Instant now, std::string_view at, uint64_t index, std::string_view ballot,
                      std::string_view text) {
  logs_.emplace(at);
  add(now,
      fmt::format("\"at\":{},\"entry\":{}{}{}", quoted(at), index, member("ballot", ballot), member("text", text)));
}

void Recording::cut_log(Instant now, std::string_view at, uint64_t index) {
  if (index <= 1) logs_.erase(std::string(at));
  add(now, fmt::format("\"at\":{},\"cut_log\":{}", quoted(at), index));
}

void Recording::applied(Instant now, std::string_view at, uint64_t index) {
  add(now, fmt::format("\"at\":{},\"applied\":{}", quoted(at), index));
}

void Recording::lock(Instant now, std::string_view path, const Lock& lock) {
  locks_.emplace(path);
  if (lock == Lock()) locks_.erase(std::string(path));
  add(now, fmt::format("\"lock\":{}{},\"waiting\":{}{}{}", quoted(path), member("holder", lock.holder),
                       json_strings(lock.waiting), member("generation", lock.generation), member("note", lock.note)));
}

void Recording::link(Instant now, std::string_view from, std::string_view to, bool cut) {
  cut_.emplace(from, to);
  if (!cut) cut_.erase({std::string(from), std::string(to)});
  add(now, fmt::format("\"link\":\"{}\",\"from\":{},\"to\":{}", cut ? "cut" : "healed", quoted(from), quoted(to)));
}

void Recording::say(Instant now, std::string_view title, std::string_view text) {
  add(now, fmt::format("\"say\":{}{}", quoted(title), member("text", text)), Weight::story);
}

void Recording::note(Instant now, std::string_view title, std::string_view text) {
  add(now, fmt::format("\"note_title\":{}{}", quoted(title), member("text", text)), Weight::story);
}

void Recording::story_ends(Instant now, std::string_view why) {
  add(now, fmt::format("\"story_ends\":{}", quoted(why)), Weight::story);
}

void Recording::found(Instant now, std::string_view text) {
  add(now, fmt::format("\"found\":{}", quoted(text)), Weight::story);
}

void Recording::point(Instant now, std::string_view curve, double value) {
  add(now, fmt::format("\"point\":{},\"value\":{:.6g}", quoted(curve), value));
}

std::string Recording::text() const {
  std::string places;
  for (const Place& place : places_) {
    places += fmt::format("{}{{\"name\":{},\"title\":{}{}{}}}", places.empty() ? "" : ",", quoted(place.name),
                          quoted(place.title), member("note", place.note), member("may_suffer", place.may_suffer));
  }
  std::string out = fmt::format("{{\"recording\":1,\"title\":{}{}", quoted(title_), member("question", question_));
  for (const auto& [name, value] : head_) out += member(name, value);
  out += fmt::format(",\"begin\":{},\"end\":{},\"left_out\":{},\"places\":[{}]}}\n", begin_.value_or(Instant()).us,
                     last_.us, left_out_, places);
  for (const Event& event : events_) out += event.text;
  return out;
}

}  // namespace conclave::recording
