#include "client/blocking/group/attendance.h"

#include <utility>

#include "env/address.h"
#include "os/network/namespace.h"

namespace conclave::group {
namespace {

std::unexpected<CallError> failed(CallCode code, std::string message) {
  return std::unexpected(CallError{.code = code, .message = std::move(message)});
}

CallError has_left() {
  return {.code = CallCode::left, .message = "this process has left the group"};
}

}  // namespace

Attendance::~Attendance() = default;

// --- threads of the program

void Attendance::post(std::move_only_function<void(Attendance&)> task) {
  core_->post([weak = weak_from_this(), task = std::move(task)]() mutable {
    if (const auto self = weak.lock()) task(*self);
  });
}

Outcome<void> Attendance::begin(const std::string& path, const env::Address& address, Service& service) {
  Result<> begun = fail(ErrorKind::closed, "the call cannot run because the client was destroyed");
  core_->run([&] {
    if (core_->service() != nullptr) begun = begin_on_loop(path, address, service);
  });
  if (!begun) return failed(CallCode::bad_argument, begun.error().message);
  return {};
}

Outcome<void> Attendance::wait_until_joined(const blocking::CallOptions& call) {
  Outcome<void> joined = joined_.wait(Patience(*core_, call));
  if (joined || joined.error().code != CallCode::deadline_exceeded) return joined;
  const std::lock_guard lock(mutex_);
  if (!waiting_.empty()) joined.error().message += ": " + waiting_;
  return joined;
}

Outcome<uint64_t> Attendance::send(Kind kind, BytesView content, Order order, bool waits,
                                   const blocking::CallOptions& call) {
  if (content.size() >= Group::kMessageMax) {
    return failed(CallCode::bad_argument, "a group message must be smaller than 1 MiB");
  }
  const bool may_wait = !would_deadlock();
  if (waits && !may_wait) {
    return failed(CallCode::would_deadlock,
                  "a service callback must not wait for a message to be delivered: use send()");
  }
  const Patience patience(*core_, call);
  Moment delivered;
  const auto sent = outbox_.add(kind, content, order, may_wait ? &patience : nullptr, waits ? &delivered : nullptr);
  if (!sent) return std::unexpected(sent.error());
  if (sent->wakes) post(&Attendance::send_out);
  if (!waits) return sent->number;
  const Outcome<void> outcome = delivered.wait(patience);
  outbox_.forget(sent->number);
  if (!outcome) return std::unexpected(outcome.error());
  return sent->number;
}

Outcome<void> Attendance::leave(const blocking::CallOptions& call) {
  if (would_deadlock()) return failed(CallCode::would_deadlock, "leave() must not be called from a service callback");
  outbox_.close(has_left());
  post(&Attendance::leave_now);
  Outcome<void> left = left_.wait(Patience(*core_, call));
  if (left) outbox_.end(has_left());
  return left;
}

void Attendance::end() {
  core_->run([this] { on_end(); });
  thread_.reset();
}

// --- loop

Result<> Attendance::begin_on_loop(const std::string& path, const env::Address& address, Service& service) {
  thread_ = std::make_unique<ServiceThread>(
      core_, service,
      ServiceThread::Events{
          .on_own = [this](uint64_t number) { outbox_.deliver(number); },
          .on_life = [this](uint64_t number) { outbox_.lose(number); },
          .on_saved =
              [this](MemberId newcomer, std::deque<Blob> parts) {
                post([newcomer, parts = std::move(parts)](Attendance& it) mutable {
                  if (it.participant_) it.participant_->saved(newcomer, std::move(parts));
                });
              },
          .on_loaded = [this](MemberId life) { post([life](Attendance& it) { it.loaded(life); }); },
          .on_left = [this] { left_.come({}); },
          .on_member = [this] { joined_.come({}); },
          .on_caught_up = [this] { post(&Attendance::turn); },
      });
  if (options_.listens) {
    outbox_.close(
        {.code = CallCode::bad_argument, .message = "a process that only listens to a group cannot send messages"});
  }
  participant_ =
      std::make_unique<Participant>(Participant::World{.service = *core_->service(),
                                                       .network = core_->network(),
                                                       .executor = core_->executor(),
                                                       .clock = core_->clock(),
                                                       .entropy = core_->entropy(),
                                                       .multicast = core_->multicast()},
                                    Participant::Settings{.path = path,
                                                          .name = options_.name,
                                                          .address = address,
                                                          .timing = options_.timing,
                                                          .listens = options_.listens,
                                                          .multicast = env::parse_address(options_.multicast),
                                                          .machine = os::network_namespace_id()},
                                    static_cast<Program&>(*this));
  core_->add(shared_from_this());
  auto begun = participant_->begin();
  address_ = participant_->address();
  return begun;
}

void Attendance::take_sent() {
  for (Outbox::Entry& entry : outbox_.take()) participant_->multicast(entry.order, std::move(entry.content));
  if (!outbox_.is_empty()) post(&Attendance::send_out);
}

void Attendance::send_out() {
  if (!is_member_) return;  // on_member() does
  take_sent();
  participant_->turn();
}

void Attendance::turn() {
  if (participant_) participant_->turn();
}

void Attendance::loaded(MemberId life) {
  if (!participant_) return;
  if (options_.listens) joined_.come({});
  participant_->loaded(life);
  participant_->turn();
}

void Attendance::leave_now() {
  if (!participant_) return left_.come({});
  leaves_ = true;
  if (is_member_) return send_out();
  participant_->leave();
}

void Attendance::on_end() {
  participant_.reset();
  is_member_ = false;
  joined_.come(std::unexpected(has_left()));
  left_.come({});
  outbox_.end(has_left());
}

void Attendance::on_life(MemberId self) {
  thread_->begin_life(self, outbox_.taken());
}

void Attendance::on_state(std::deque<Blob> parts, uint64_t order) {
  thread_->load(std::move(parts), order);
}

void Attendance::on_deliveries(std::vector<Delivery> deliveries) {
  thread_->deliver(std::move(deliveries));
}

void Attendance::on_member() {
  is_member_ = true;
  take_sent();
}

void Attendance::on_turn(const Member& member) {
  outbox_.set_unheld(member.unheld_bytes());
  if (leaves_ && member.unheld_bytes() == 0 && outbox_.is_empty()) participant_->leave();
}

void Attendance::on_out(uint64_t /*counted*/) {
  is_member_ = false;
  outbox_.set_unheld(0);
  if (leaves_) thread_->leave();
}

void Attendance::on_waiting(const std::string& why, bool hopeless) {
  {
    const std::lock_guard lock(mutex_);
    waiting_ = why;
  }
  if (hopeless) joined_.come(failed(CallCode::refused, why));
  if (options_.on_waiting) options_.on_waiting(why);
}

}  // namespace conclave::group
