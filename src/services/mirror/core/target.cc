#include "services/mirror/core/target.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "client/subtree/reader.h"
#include "services/mirror/core/session.h"
#include "state/tree/path.h"

namespace conclave::mirror {
namespace {

constexpr Duration kLostPause = Duration::millis(50);
constexpr Duration kRefusedPause = Duration::seconds(5);
constexpr size_t kLossesByChance = 3;
constexpr Duration kUnwatchedLife =
    Duration::seconds(600);  // between two reads of a copy whose changes are not reported

}  // namespace

// From asking for the lock to the first surprise.
struct Target::Attempt {
  enum class Phase : uint8_t { opening, idle, writing, over };

  Phase phase = Phase::opening;
  std::unique_ptr<Lock> lock;
  Lock::Taken taken;  // its record and version follow our writes
  std::unique_ptr<subtree::Reader> reader;
  std::optional<Plan> plan;               // nothing: all requests are built
  std::deque<Request> requests;           // built and not sent yet
  bool must_write = false;                // the record is written even if the plan has no requests
  bool is_waiting = false;                // for the answer to a request
  Record next;                            // after the last request
  std::map<Zxid, std::string> unclaimed;  // changes of the copy that no reply has shown to be ours yet
  Instant read_at;
  Zxid accepted;  // the creation of that node; 0: there is none
  Zxid acceptance_taken;
  Alive alive;
};

Target::Target(const World& world, const Options& options, Listener listener)
    : world_(world),
      options_(options),
      listener_(std::move(listener)),
      lost_at_(world.clock.now()),
      planner_(world.executor, "planning a mirror's writes", [this](Budget& budget) { return plan(budget); }) {
  open_session();
}

Target::~Target() {
  world_.executor.cancel(timer_);
}

// --- the session and the lock

void Target::open_session() {
  Cell cell = options_.target;
  if (cell.auth.empty()) cell.auth.emplace_back(kCommonIdentity);
  attempt_.reset();
  client_ = make_client(world_, world_.to_target, cell, options_.session_timeout);
  client_->start(alive_.guard([this](client::SessionState state) { on_session(state); }));
}

void Target::on_session(client::SessionState state) {
  if (state == client::SessionState::auth_failed) {
    return listener_.on_failure({.message = "the target cell refused the credentials given with --auth"});
  }
  if (state == client::SessionState::connected) {
    lost_at_.reset();
    has_complained_ = false;
    return begin_again(writes_lost_ < kLossesByChance ? Duration() : kRefusedPause);
  }
  if (!lost_at_) log::info("mirror", "disconnected from the target cell", {{"reason", client_->last_failure()}});
  lost_at_ = lost_at_.value_or(world_.clock.now());
  begin_again(kLostPause);
}

// A target that was restored may refuse the session for ever instead of calling it expired.
void Target::tick() {
  if (idle() && !knows_follow_ && world_.clock.now() - attempt_->read_at > kUnwatchedLife) {
    return begin_again(Duration());
  }
  if (!lost_at_) return;
  const Duration lost_for = world_.clock.now() - *lost_at_;
  if (lost_for > kQuietOutage && !client_->last_failure().empty() && !std::exchange(has_complained_, true)) {
    log::warning("mirror", "cannot reach the target cell", {{"reason", client_->last_failure()}});
  }
  if (client_->session() == SessionId() || lost_for < client_->session_timeout()) return;
  open_session();
}

void Target::begin_again(Duration pause) {
  world_.executor.cancel(timer_);
  timer_ = world_.executor.schedule(pause, [this] { begin(); });
  if (attempt_ == nullptr) return;
  attempt_->alive.end();
  attempt_->phase = Attempt::Phase::over;
  listener_.on_gap();
}

void Target::begin() {
  attempt_.reset();
  if (std::exchange(needs_new_session_, false) || client_->state() == client::SessionState::expired) {
    return open_session();
  }
  if (client_->state() != client::SessionState::connected) return;
  attempt_ = std::make_unique<Attempt>();
  knows_follow_ ? follow() : take_lock();
}

void Target::take_lock() {
  const auto on_standby = [this](const std::string& writer) {
    if (std::exchange(other_writer_, writer) != writer) {
      log::info("mirror", "on standby: another mirror process holds the lock", {{"writer", writer}});
    }
    listener_.on_standby();
  };
  attempt_->lock =
      std::make_unique<Lock>(*client_, options_, attempt_->alive.guard(on_standby),
                             attempt_->alive.guard([this](Result<Lock::Taken> taken) { on_lock(std::move(taken)); }));
}

void Target::on_lock(Result<Lock::Taken> taken) {
  if (!taken && taken.error().kind == ErrorKind::unavailable) return begin_again(kLostPause);
  if (!taken && taken.error().kind == ErrorKind::limit) {
    log::warning("mirror", "cannot acquire the mirror's lock", {{"reason", taken.error().message}});
    return begin_again(kRefusedPause);
  }
  if (!taken) return listener_.on_failure(taken.error());
  other_writer_.clear();
  attempt_->taken = *std::move(taken);
  read();
}

// --- watching the copy

// The answer is bad_arguments if this connection follows already. After refusing the opcode, an early release does not
// let the session reconnect, so this comes before the lock is taken.
void Target::follow() {
  client_->follow(options_.into, alive_.guard([this](const client::Changes& changes) { on_changes(changes); }),
                  attempt_->alive.guard([this](const client::Outcome<client::FollowedCell>& cell) {
                    if (cell || cell.error() == client::ErrorCode::bad_arguments) return take_lock();
                    knows_follow_ = subtree::is_lost(cell.error());
                    needs_new_session_ = !knows_follow_;
                    begin_again(kLostPause);
                  }));
}

// A change of our own is reported before its reply, which has the same zxid.
void Target::on_changes(const client::Changes& changes) {
  if (attempt_ == nullptr || attempt_->reader == nullptr || changes.nodes.empty()) return;
  switch (attempt_->phase) {
    case Attempt::Phase::opening:
      return begin_again(kLostPause);
    case Attempt::Phase::idle:
      return on_foreign_change(changes.nodes.front().path);
    case Attempt::Phase::writing:
      attempt_->unclaimed.emplace(changes.zxid, changes.nodes.front().path);
      return;
    case Attempt::Phase::over:
      return;
  }
}

void Target::on_foreign_change(const std::string& path) {
  log::warning("mirror", "another client has changed the mirrored copy; comparing the copy with the source subtree",
               {{"path", path}});
  begin_again(kLostPause);
}

void Target::read() {
  attempt_->read_at = world_.clock.now();
  subtree::ReadOrder order{.subtrees = {options_.into}};
  for (auto above = state::parent_path(options_.into); above != state::kRootPath; above = state::parent_path(above)) {
    order.nodes.emplace_back(above);
  }
  attempt_->reader =
      std::make_unique<subtree::Reader>(*client_, world_.executor, attempt_->alive.guard([this] { on_read(); }));
  attempt_->reader->start(order);
  watch_acceptance();
}

void Target::on_read() {
  if (const auto failure = attempt_->reader->failure()) {
    return begin_again(subtree::is_lost(*failure) ? kLostPause : kRefusedPause);
  }
  attempt_->phase = Attempt::Phase::idle;
  listener_.on_idle();
}

void Target::watch_acceptance() {
  client_->exists(accepted_path(options_.into),
                  attempt_->alive.guard([this](const client::WatchEvent&) { watch_acceptance(); }),
                  attempt_->alive.guard([this](const client::Outcome<client::Stat>& node) {
                    attempt_->accepted = node ? node->czxid : Zxid();
                    if (node && idle()) listener_.on_idle();
                  }));
}

void Target::close(Task done) {
  world_.executor.cancel(timer_);
  alive_.end();
  if (idle() && record().origins.empty() && !record().partial) {
    client_->multi({client::RemoveOperation{writer_path(options_.into)},
                    client::RemoveOperation{record_path(options_.into), attempt_->taken.version}},
                   [](const client::Outcome<client::MultiOutcome>&) {});
  }
  if (attempt_ != nullptr) {
    attempt_->alive.end();
    attempt_->phase = Attempt::Phase::over;
  }
  client_->close(kCloseTimeout, std::move(done));
}

// --- what it knows

bool Target::ready() const {
  return idle() || (attempt_ != nullptr && attempt_->phase == Attempt::Phase::writing);
}

bool Target::idle() const {
  return attempt_ != nullptr && attempt_->phase == Attempt::Phase::idle;
}

const subtree::TreeNodes& Target::nodes() const {
  return attempt_->reader->nodes();
}

const Record& Target::record() const {
  return attempt_->taken.record;
}

const client::Acl& Target::writers() const {
  return attempt_->taken.writers;
}

bool Target::has_acceptance() const {
  return attempt_->accepted > attempt_->acceptance_taken;
}

bool Target::take_acceptance() {
  const bool has_one = has_acceptance();
  attempt_->acceptance_taken = std::max(attempt_->acceptance_taken, attempt_->accepted);
  return has_one;
}

// --- writing

void Target::write(Changes changes, Record record, size_t room, bool always) {
  attempt_->plan.emplace(std::move(changes), room, &attempt_->reader->nodes());
  attempt_->must_write = always;
  attempt_->next = std::move(record);
  attempt_->phase = Attempt::Phase::writing;
  planner_.wake();
}

// It builds two requests ahead, since a transaction's record depends on whether another request follows.
env::Progress Target::plan(Budget& budget) {
  if (attempt_ == nullptr || attempt_->phase != Attempt::Phase::writing) return env::Progress::done;
  Attempt& attempt = *attempt_;
  std::deque<Request>& requests = attempt.requests;
  // Access lists cannot be set behind the fence, so a transaction goes before them and one after them.
  while (attempt.plan && requests.size() < 2) {
    if (auto request = attempt.plan->next(budget)) {
      const bool is_acls = std::holds_alternative<AclChanges>(*request);
      if (is_acls && requests.empty()) requests.emplace_back(Transaction());
      requests.push_back(*std::move(request));
    } else if (attempt.plan->has_ended()) {
      attempt.plan.reset();
      const bool needs_fence =
          requests.empty() ? attempt.must_write : std::holds_alternative<AclChanges>(requests.back());
      if (needs_fence) requests.emplace_back(Transaction());
    } else {
      return env::Progress::more;
    }
  }
  if (!attempt.is_waiting) send_next();
  return env::Progress::done;
}

// A request is sent even if another client has changed the copy: the fence shows whether that was another mirror.
void Target::send_next() {
  if (attempt_->requests.empty()) {
    if (!attempt_->unclaimed.empty()) return on_foreign_change(attempt_->unclaimed.begin()->second);
    attempt_->phase = Attempt::Phase::idle;
    return listener_.on_idle();
  }
  Request request = std::move(attempt_->requests.front());
  attempt_->requests.pop_front();
  attempt_->is_waiting = true;
  std::visit([this](auto& one) { send(std::move(one)); }, request);
  if (attempt_->plan) planner_.wake();
}

void Target::on_written() {
  if (!attempt_->unclaimed.empty()) return on_foreign_change(attempt_->unclaimed.begin()->second);
  attempt_->is_waiting = false;
  attempt_->plan ? planner_.wake() : send_next();
}

void Target::send(Transaction transaction) {
  Record written = attempt_->next;
  if (!attempt_->requests.empty()) {
    written = record();
    written.source = attempt_->next.source;
    written.partial = true;
    written.trouble = {};
  }
  const int32_t fence = CONCLAVE_PLANT(mirror_without_fence) ? client::kAnyVersion : attempt_->taken.version;
  transaction.emplace(transaction.begin(),
                      client::SetOperation{record_path(options_.into), padded_text(written), fence});
  const auto sent = std::make_shared<const Transaction>(std::move(transaction));
  client_->multi(*sent, attempt_->alive.guard([this, sent, written = std::move(written)](
                                                  const client::Outcome<client::MultiOutcome>& outcome) mutable {
    if (!outcome) return on_refused(outcome.error(), options_.into);
    writes_lost_ = 0;
    const auto failed = std::ranges::find_if(
        outcome->parts, [](const client::OperationResult& part) { return part.error != client::ErrorCode::ok; });
    // A refusal of the whole transaction, as by a full target, is reported for its first part too.
    if (failed == outcome->parts.begin() &&
        (failed->error == client::ErrorCode::bad_version || failed->error == client::ErrorCode::no_node)) {
      log::warning(
          "mirror",
          "the mirror's saved state in the target cell was changed by another process; reacquiring the mirror's lock");
      return begin_again(kLostPause);
    }
    if (failed != outcome->parts.end()) {
      const client::Operation& operation = (*sent)[static_cast<size_t>(failed - outcome->parts.begin())];
      return on_refused(failed->error, std::visit([](const auto& part) { return part.path; }, operation));
    }
    attempt_->unclaimed.erase(client_->reply_zxid());
    attempt_->taken.record = std::move(written);
    attempt_->taken.version = outcome->parts.front().stat.value_or(client::Stat()).version;
    on_written();
  }));
}

void Target::send(const AclChanges& changes) {
  for (const AclChange& change : changes) {
    const bool is_last = &change == &changes.back();
    client_->set_acl(
        change.path, *change.acl, client::kAnyVersion,
        attempt_->alive.guard([this, is_last, path = change.path](const client::Outcome<client::Stat>& set) {
          if (!set) return on_refused(set.error(), path);
          attempt_->unclaimed.erase(client_->reply_zxid());
          if (is_last) on_written();
        }));
  }
}

void Target::on_refused(client::ErrorCode error, std::string_view path) {
  if (subtree::is_lost(error)) {
    if (++writes_lost_ == kLossesByChance) {
      log::warning("mirror",
                   "the target cell closes the connection at each write: the mirror's requests may exceed that cell's "
                   "request size limit",
                   {{"request_bytes", options_.request_bytes_max}});
    }
    return begin_again(kLostPause);
  }
  Record noted = record();
  if (is_full(error)) {
    noted.trouble = Trouble::waiting(kTargetIsFull);  // the record must not grow
  } else {
    noted.source = attempt_->next.source;
    noted.trouble = Trouble::waiting(fmt::format("the target cell rejected a write to {}: {}", path, to_string(error)));
  }
  if (noted.trouble != record().trouble)
    log::warning("mirror", "mirroring is blocked and will be retried", {{"reason", noted.trouble.reason}});
  client_->set(record_path(options_.into), padded_text(noted), attempt_->taken.version,
               [](const client::Outcome<client::Stat>&) {});
  begin_again(kRefusedPause);
}

}  // namespace conclave::mirror
