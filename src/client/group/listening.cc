#include "client/group/listening.h"

#include <algorithm>

#include "base/overloaded.h"

namespace conclave::group {
namespace {

constexpr Duration kLookAgain = Duration::millis(500);  // for somebody to listen to
// Heads tell something ten times a second. After so long without any the network does not carry it here.
constexpr Duration kDatagramPatience = Duration::seconds(1);

}  // namespace

Listening::Listening(Identity self, Context context, const feed::Options& options, Transfer& transfer,
                     Broadcast* broadcast)
    : self_(std::move(self)),
      context_(std::move(context)),
      options_(options),
      transfer_(transfer),
      broadcast_(broadcast),
      donors_(context_.timeout),
      due_(context_.clock.now()),
      by_datagrams_(options.datagrams) {}

void Listening::after(Duration time, Task task) {
  context_.executor.cancel(timer_);
  timer_ = context_.executor.schedule(time, std::move(task));
}

// --- a parent

void Listening::on_file(const View& there) {
  if (file_ && file_->number == there.number) return;
  file_ = there;
  candidates_ = donors_.in_order(there);
  if (!parent_) return try_next();
  if (!expelled_at_ && there.counted(parent_->id) && !there.place(parent_->id)) expelled_at_ = context_.clock.now();
}

// It does not wait for the file: the cell may be away while the members are still the same.
void Listening::look_for_parent() {
  was_redirected_ = false;
  candidates_ = donors_.in_order(*file_);
  context_.file.read();
  try_next();
}

std::string Listening::why_no_parent() const {
  if (is_behind_) return kProgramIsBehind;
  if (!was_redirected_) return "no member or listener of the group answers";
  return "the reachable group members accept no more listeners (receive-only processes), and this process cannot "
         "connect to an existing listener that could relay the messages. Give each listener an address that other "
         "machines can reach (for a gateway, use the --groups option)";
}

// Each attempt has a stream of its own, with one request: the first Begins on it is the answer.
void Listening::try_next() {
  leave_parent();
  is_behind_ = is_behind_ && !context_.program_has_caught_up();
  if (is_behind_ || candidates_.empty()) {
    context_.say(why_no_parent());
    return after(kLookAgain, [this] { look_for_parent(); });
  }
  parent_ = std::move(candidates_.front());
  candidates_.pop_front();
  context_.links.reach({*parent_});
  after(context_.timeout, [this] {
    if (!is_heard_) try_next();
  });
}

// Its children look for other parents. They would hear heartbeats and nothing else, and one of them could become the
// parent of this process.
void Listening::leave_parent() {
  parent_.reset();
  is_heard_ = false;
  expelled_at_.reset();
  context_.links.reach({});
  drop_children();
  if (!has_state()) forget_state();
}

void Listening::reconnect() {
  candidates_ = donors_.in_order(*file_);
  candidates_.push_front(*parent_);
  try_next();
}

void Listening::replace_parent() {
  candidates_ = donors_.in_order(*file_);
  std::ranges::stable_partition(candidates_, [&](const Identity& who) { return !is_parent(who.id); });
  context_.file.read();
  try_next();
}

void Listening::check_parent(Instant now) {
  if (!is_heard_) return;
  // A member that is expelled and cut off from the cell does not know it, and goes on sending heartbeats.
  if (now - std::min(heard_at_, expelled_at_.value_or(now)) > context_.timeout) return replace_parent();
  if (intake_ && intake_->overflows(context_.backlog_max)) {
    is_behind_ = true;
    return replace_parent();
  }
  if (!has_state() && now - part_at_ >= donors_.timeout()) {
    if (file_->members.size() == 1 && file_->place(parent_->id)) {
      return context_.say("the group's only member has not sent its state yet: it is slow or hangs");
    }
    donors_.timed_out(parent_->id);
    return replace_parent();
  }
  if (has_state() && by_datagrams_ && !hears_datagrams_ && now - asked_at_ > kDatagramPatience) {
    by_datagrams_ = false;
    reconnect();
  }
}

void Listening::on_connected(MemberId to) {
  if (!is_parent(to)) return;
  asked_at_ = part_at_ = context_.clock.now();
  Listen listen{.who = self_, .has = {}, .by_datagrams = by_datagrams_};
  if (has_state()) {
    listener_->set_parent(to);
    listen.has = listener_->last();
  }
  context_.links.send(to, std::move(listen));
}

void Listening::on_disconnected(MemberId to) {
  if (!is_parent(to)) return;
  if (is_heard_) return reconnect();
  try_next();
}

void Listening::on_gone(MemberId who) {
  if (is_parent(who)) try_next();
}

void Listening::on_left(MemberId child) {
  if (listener_) listener_->as_parent().gone(child);
}

// --- messages

void Listening::on_message(MemberId from, Message message) {
  const Instant now = context_.clock.now();
  const bool from_parent = is_parent(from) && is_heard_;
  if (is_parent(from)) heard_at_ = now;
  std::visit(Overloaded{
                 [&](const Full& full) {
                   if (is_parent(from)) take(full);
                 },
                 [&](const Begins& begins) {
                   if (is_parent(from)) take(begins);
                 },
                 [&](Part& part) {
                   if (!from_parent || has_state()) return;
                   part_at_ = now;
                   intake_->take(std::move(part));
                   if (!has_state()) return;
                   donors_ = Donors(context_.timeout);
                   context_.say({});
                 },
                 [&](const Stretch& stretch) {
                   if (from_parent) listener_->receive(now, stretch);
                 },
                 [&](const Began& began) {
                   if (from_parent) listener_->receive(began);
                 },
                 [&](const Listen& listen) {
                   if (has_state() && is_heard_) return listener_->as_parent().receive(from, listen);
                   context_.links.drop(from);
                 },
                 [&](const Complaint& complaint) {
                   if (has_state()) listener_->as_parent().mend(from, complaint);
                 },
                 [](const auto& /*between members*/) {},
             },
             message);
}

void Listening::hear(MemberId from, Message message) {
  hears_datagrams_ = true;
  if (!is_heard_) return;
  if (const auto* stretch = std::get_if<Stretch>(&message)) listener_->receive(context_.clock.now(), *stretch);
  if (const auto* complaint = std::get_if<Complaint>(&message)) {
    listener_->receive(context_.clock.now(), from, *complaint);
  }
}

// It tries the children in random order, so that they get about equally many.
void Listening::take(const Full& full) {
  was_redirected_ = true;
  std::vector<Identity> children = full.children;
  while (!children.empty()) {
    const auto any = children.begin() + static_cast<std::ptrdiff_t>(context_.entropy.u64() % children.size());
    if (donors_.has_timed_out(any->id)) {
      candidates_.push_back(*any);
    } else if (any->id != self_.id) {
      candidates_.push_front(*any);
    }
    children.erase(any);
  }
  try_next();
}

// A position beyond the one that it asked for announces a state. At any other one it keeps its own state, whether or
// not one follows.
void Listening::take(const Begins& begins) {
  is_heard_ = true;
  was_redirected_ = false;
  context_.say({});
  if (has_state() && begins.at.order <= listener_->last()) {
    if (share_a_member(view_, begins.view)) return listener_->receive(Began{begins.view});
    // Positions continue when a group restarts, but its state does not.
    forget_state();
    return reconnect();
  }
  forget_state();
  listener_.emplace(self_, parent_->id, options_, begins.view, begins.at.order, context_.entropy.u64());
  intake_.emplace(context_.program, begins.at.order).deliver({begins.view});
  part_at_ = context_.clock.now();
  view_ = begins.view;
}

void Listening::drop_children() {
  if (!listener_) return;
  for (const MemberId child : listener_->as_parent().children()) {
    listener_->as_parent().gone(child);
    transfer_.remove(child);
    context_.links.drop(child);
  }
}

void Listening::forget_state() {
  drop_children();
  listener_.reset();
  intake_.reset();
}

// False: the sender of a message is not in the view that the program knows. The listener has missed the view in which
// it was a member, and only a new state can bridge that.
bool Listening::deliver(std::vector<std::variant<feed::Listener::Heard, View>> heard) {
  std::vector<Delivery> deliveries;
  for (auto& it : heard) {
    if (auto* view = std::get_if<View>(&it)) {
      view_ = *view;
      deliveries.emplace_back(std::move(*view));
      continue;
    }
    auto& [position, message] = std::get<feed::Listener::Heard>(it);
    const auto sender = view_.place(message.sender);
    if (!sender) return false;
    Item item{.sender = *sender,
              .order = Order::total,
              .number = position,
              .needs = {},
              .content = std::move(message.content)};
    deliveries.emplace_back(Delivered{.sender = message.sender, .item = std::move(item)});
  }
  intake_->deliver(std::move(deliveries));
  return true;
}

Instant Listening::settle() {
  const Instant now = context_.clock.now();
  // Time in which this process did not run says nothing about its parent.
  if (now > due_) {
    heard_at_ = std::min(now, heard_at_ + (now - due_));
    part_at_ = std::min(now, part_at_ + (now - due_));
  }
  check_parent(now);
  due_ = now + kLookAgain;
  if (!listener_) return due_;
  feed::Listener::Output output = listener_->take_output(now);
  if (!deliver(std::move(output.deliver))) {
    forget_state();
    if (parent_) reconnect();
    return due_;
  }
  for (const MemberId child : output.save) {
    const Progress at{.numbers = {}, .order = listener_->last()};
    transfer_.expect(child);
    context_.links.send(child, Begins{.view = view_, .at = at});
    intake_->deliver({Save{.newcomer = child, .at = at}});
  }
  for (const Envelope& envelope : output.send) context_.links.feed(envelope.to, envelope.message);
  if (is_heard_) {
    for (const Message& message : output.tell) broadcast_->tell(message);
  }
  due_ = listener_->deadline();
  return due_;
}

}  // namespace conclave::group
