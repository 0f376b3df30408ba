#include "server/cell/follow.h"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <utility>

namespace conclave::server {
namespace {

using OrderedJson = nlohmann::ordered_json;

constexpr Duration kLookEvery = Duration::millis(50);
constexpr Duration kPagePatience = Duration::seconds(10);  // with a page that does not ask any more
constexpr Duration kLateOnes = Duration::millis(500);      // for replicas that are slow to write or to tell

// Questions to other replicas, with numbers behind them.
constexpr std::string_view kWatch = "watch", kPick = "pick ", kMarks = "marks ";

uint64_t take_number(std::string_view* text) {
  uint64_t number = 0;
  const auto read = std::from_chars(text->data(), text->data() + text->size(), number);
  text->remove_prefix(static_cast<size_t>(read.ptr - text->data()));
  if (text->starts_with(' ')) text->remove_prefix(1);
  return number;
}

}  // namespace

Follow::Follow(const env::Clock& clock, env::Executor& executor, const replica::ReplicaPort& replica, WriteWatch& watch,
               ToldFigures& told)
    : clock_(clock), executor_(executor), replica_(replica), watch_(watch), told_(told) {}

uint64_t Follow::begin() {
  const std::lock_guard guard(shared_->mutex);
  shared_->done.reset();
  executor_.post(alive_.guard([this, number = ++shared_->number] { start(number); }));
  return shared_->number;
}

Follow::State Follow::ask(uint64_t number, FollowedWrite* followed) {
  const std::lock_guard guard(shared_->mutex);
  if (number == 0 || number != shared_->number) return State::unknown;
  if (shared_->done) {
    *followed = *shared_->done;
    return State::done;
  }
  executor_.post(alive_.guard([this] { asked_at_ = clock_.now(); }));
  return State::waits;
}

void Follow::start(uint64_t number) {
  number_ = number;
  asked_at_ = clock_.now();
  // The others watch before the master picks a write.
  since_ = asked_at_ + kLookEvery / 2;
  followed_.reset();
  watch_.watch();
  for (const replica::PeerStatus& peer : replica_.status().peers)
    told_.ask(peer.id, kWatch, [](ReplicaId, const OrderedJson&) {});
  executor_.cancel(timer_);
  timer_ = executor_.schedule(kLookEvery, [this] { look(); });
}

void Follow::look() {
  if (clock_.now() - asked_at_ > kPagePatience) {
    number_ = 0;
    return;
  }
  timer_ = executor_.schedule(kLookEvery, [this] { look(); });
  watch_.watch();
  if (!followed_) return look_for_write();
  if (complete() || clock_.now() - picked_at_ > kLateOnes) return finish();
  collect();
}

void Follow::look_for_write() {
  const replica::Status status = replica_.status();
  const auto found = [this, status](PickedWrite write) {
    if (followed_) return;
    picked_at_ = clock_.now();
    followed_ = FollowedWrite{
        .master = status.master, .write = std::move(write), .submitted = {}, .replicas = {}, .followers = {}};
    for (const replica::PeerStatus& peer : status.peers) {
      followed_->replicas.push_back(peer.id);
      followed_->voters += peer.voter;
    }
  };
  if (status.master == status.self) {
    const PickedWrite* const write = watch_.pick(since_);
    if (write != nullptr && write->marks.committed) found(*write);
  } else if (status.master != ReplicaId()) {
    const int64_t age_us = std::max<int64_t>((clock_.now() - since_).us, 0);
    told_.ask(status.master, fmt::format("{}{}", kPick, age_us), [found](ReplicaId, const OrderedJson& json) {
      PickedWrite write = read_picked(json);
      if (write.marks.committed) found(std::move(write));
    });
  }
  for (const replica::PeerStatus& peer : status.peers) {
    if (peer.id != status.master) told_.ask(peer.id, kWatch, [](ReplicaId, const OrderedJson&) {});
  }
}

// The master's word is taken anew, too: others may have written it since.
void Follow::collect() {
  const ReplicaId self = replica_.id();
  const WriteMarks& marks = followed_->write.marks;
  const std::string question = fmt::format("{}{} {}", kMarks, marks.index.value, followed_->write.number);
  const auto take = [this](ReplicaId from, const OrderedJson& json) {
    if (!followed_) return;
    FollowerMarks told = read_marks(json);
    if (from == followed_->master) {
      followed_->submitted = told.submitted;
    } else if (told.marks.index == followed_->write.marks.index) {
      followed_->followers[from] = std::move(told);
    }
  };
  take(self, answer(question));
  for (const ReplicaId id : followed_->replicas) {
    if (id != self) told_.ask(id, question, take);
  }
  if (followed_->master == self) {
    if (const PickedWrite* const write = watch_.pick(since_)) followed_->write = *write;
  } else {
    told_.ask(followed_->master, fmt::format("{}{}", kPick, (clock_.now() - since_).us),
              [this](ReplicaId, const OrderedJson& json) {
                PickedWrite write = read_picked(json);
                if (followed_ && write.marks.index == followed_->write.marks.index) followed_->write = std::move(write);
              });
  }
}

bool Follow::complete() const {
  return std::ranges::all_of(followed_->replicas, [this](ReplicaId id) {
    if (id == followed_->master) return true;
    const auto told = followed_->followers.find(id);
    return told != followed_->followers.end() && told->second.marks.committed && followed_->write.heard.contains(id);
  });
}

void Follow::finish() {
  const std::lock_guard guard(shared_->mutex);
  if (shared_->number == number_) shared_->done = std::move(followed_);
  number_ = 0;
  followed_.reset();
  executor_.cancel(timer_);
}

OrderedJson Follow::answer(std::string_view what) const {
  if (what == kWatch) {
    watch_.watch();
    return OrderedJson::object();
  }
  if (what.starts_with(kPick)) {
    what.remove_prefix(kPick.size());
    const PickedWrite* const write =
        watch_.pick(clock_.now() - Duration::micros(static_cast<int64_t>(take_number(&what))));
    return write == nullptr ? OrderedJson::object() : to_json(*write);
  }
  if (!what.starts_with(kMarks)) return nullptr;
  what.remove_prefix(kMarks.size());
  const Index index(take_number(&what));
  const auto submitted = watch_.submitted(take_number(&what));
  const WriteMarks* const marks = watch_.marks(index);
  return to_json(FollowerMarks{.submitted = submitted, .marks = marks == nullptr ? WriteMarks{} : *marks});
}

}  // namespace conclave::server
