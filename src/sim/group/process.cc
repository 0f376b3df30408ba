#include "sim/group/process.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/codec/codec.h"
#include "sim/group/cell.h"

namespace conclave::sim::group {
namespace {

// Every part is the same, so that the parts of two states cannot be mixed unnoticed. A state takes several turns.
constexpr size_t kParts = 10;
constexpr size_t kMessageOverheadBytes = 64;

}  // namespace

Process::Process(const env::World& env, const Settings& settings, size_t hosts, const std::set<std::string>& rejected,
                 Rules& rules)
    : executor_(env.executor),
      rules_(rules),
      listens_(settings.listens),
      random_(env.entropy.u64()),
      network_(env.network, env.executor, hosts, rejected),
      client_(env.clock, env.executor, env.network, env.entropy, Cell::client_options()),
      participant_({.service = client_,
                    .network = network_,
                    .executor = env.executor,
                    .clock = env.clock,
                    .entropy = env.entropy,
                    .multicast = &network_},
                   settings, *this) {
  if (const auto begun = participant_.begin(); !begun) rules_.violated("live", "{}", begun.error().message);
}

Process::~Process() {
  rules_.ends(id_);
}

void Process::multicast(Order order, size_t bytes) {
  executor_.post([this, order, bytes] {
    if (member() == nullptr || leaves_) return;
    Bytes content = std::to_string(member()->number() + 1);
    content.resize(content.size() + bytes, '.');
    rules_.sends(id_, member()->number() + 1, order, content);
    participant_.multicast(order, Blob(std::move(content)));
    participant_.turn();
  });
}

void Process::leave() {
  executor_.post([this] {
    if (member() == nullptr) return;
    leaves_ = true;
    rules_.leaves(id_);
    participant_.leave();
  });
}

// --- the service

void Process::hang(bool hangs) {
  hangs_ = hangs;
  work();
}

void Process::add(Job job) {
  backlog_ += job.bytes;
  jobs_.push_back(std::move(job));
  work();
}

void Process::work() {
  if (hangs_ || jobs_.empty() || std::exchange(is_working_, true)) return;
  executor_.schedule(jobs_.front().time.value_or(save_time_), [this] {
    is_working_ = false;
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    backlog_ -= job.bytes;
    if (job.done) job.done();
    work();
  });
}

void Process::handle(const Delivered& message) {
  const conclave::group::Item& item = message.item;
  state_.deliver(view_.members.at(item.sender).who.id, item);
  if (is_ordered(item.order)) ++position_;
  if (listens_) {
    rules_.hears(id_, position_, state_);
  } else {
    rules_.delivers(id_, message, state_);
  }
  if (hangs_ || !jobs_.empty())
    add({.bytes = kMessageOverheadBytes + item.content.size(), .time = Duration(), .done = {}});
}

void Process::handle(const View& view) {
  view_ = view;
  position_ = std::max(position_, view.order);
  if (listens_) return rules_.hears(id_, position_, state_);
  if (!std::exchange(has_state_, true)) rules_.founds(id_, view, state_);
  rules_.enters(id_, view, state_);
}

void Process::handle(const conclave::group::Save& save) {
  Bytes part;
  Encoder encoder(&part);
  encoder.fixed(rules_.saves(id_));
  encoder.fixed(state_.in_order);
  encoder.fixed(state_.all);
  add({.bytes = 0, .time = std::nullopt, .done = [this, to = save.newcomer, part = Blob(std::move(part))] {
         participant_.saved(to, std::deque<Blob>(kParts, part));
       }});
}

// --- from the participant

void Process::on_life(MemberId self) {
  rules_.ends(std::exchange(id_, self));
  has_state_ = false;
  position_ = 0;
}

void Process::on_state(std::deque<Blob> parts, uint64_t order) {
  const auto is_like_first = [&](const Blob& part) { return part.view() == parts.front().view(); };
  if (parts.size() != kParts || !std::ranges::all_of(parts, is_like_first)) {
    rules_.violated("states", "{} loads {} parts that are not one state", name_of(id_), parts.size());
  }
  Decoder decoder(parts.front().view());
  rules_.loads(id_, decoder.fixed<uint64_t>(), order);
  state_.in_order = decoder.fixed<uint64_t>();
  state_.all = decoder.fixed<uint64_t>();
  position_ = order;
  has_state_ = true;
  ++loads_;
  add({.bytes = 0, .time = Duration::micros(static_cast<int64_t>(random_.below(5'000))), .done = [this, life = id_] {
         participant_.loaded(life);
         participant_.turn();
       }});
}

void Process::on_deliveries(std::vector<conclave::group::Delivery> deliveries) {
  if (member() != nullptr) on_turn(*member());
  for (const auto& delivery : deliveries) std::visit([this](const auto& it) { handle(it); }, delivery);
}

void Process::on_turn(const conclave::group::Member& member) {
  rules_.holds(id_, member.view().number, member.held());
}

void Process::on_out(uint64_t /*counted*/) {
  rules_.is_out(id_);
  has_left_ = leaves_;
}

void Process::on_waiting(const std::string& why, bool hopeless) {
  waits_for_ = why;
  is_refused_ = hopeless;
}

}  // namespace conclave::sim::group
