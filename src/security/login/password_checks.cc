#include "security/login/password_checks.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"
#include "base/crypto/hmac.h"
#include "base/crypto/secret.h"
#include "base/plant.h"
#include "env/subscriber.h"

namespace conclave::login {
namespace {

constexpr size_t kCacheKeyBytes = 32;
constexpr Duration kRestMax = Duration::seconds(1);  // the worker may have been held up by something else

uint64_t pair_of(const PasswordChecks::Claim& claim) {
  return xxh3_64(claim.address + ' ' + claim.user);
}

}  // namespace

PasswordChecks::PasswordChecks(const env::Clock& clock, env::Executor& executor, env::Entropy& entropy,
                               env::Worker* worker)
    : clock_(clock), executor_(executor), entropy_(entropy), worker_(worker) {}

PasswordChecks::~PasswordChecks() {
  executor_.cancel(rest_);
}

void PasswordChecks::check(uint64_t asker, Claim claim, std::shared_ptr<const Accounts> accounts, Done done) {
  claim.address = env::subscriber_of(claim.address);
  Waiting one{.claim = std::move(claim), .accounts = std::move(accounts), .done = std::move(done)};
  one.fingerprint = fingerprint_of(one.claim.password, one.accounts->mark_of(one.claim.user));
  if (const auto verdict = screen(&one)) return one.done(*verdict);
  if (!has_room(one) || !waiting_at_.emplace(asker, one.claim.address).second) return one.done(Verdict::later);
  Queue& queue = queues_[one.claim.address];
  queue.bytes += one.bytes();
  waiting_bytes_ += one.bytes();
  queue.logins.emplace(asker, std::move(one));
  start();
}

void PasswordChecks::forget(uint64_t asker) {
  if (waiting_at_.contains(asker)) take(asker);
}

std::optional<PasswordChecks::Verdict> PasswordChecks::screen(Waiting* one) {
  if (one->counted) return std::nullopt;
  const Claim& claim = one->claim;
  const bool may_guess =
      guesses_.allows(claim.address, claim.user, one->fingerprint, clock_.now()) || CONCLAVE_PLANT(guesses_without_end);
  const auto known = known_.find(claim.user);
  const bool is_known = known != known_.end() && known->second.mark == one->accounts->mark_of(claim.user);
  if (is_known && same_secret(known->second.trace, trace_of(claim.password)) &&
      (may_guess || regulars_.contains(pair_of(claim)))) {
    note_good(*one);
    return Verdict::good;
  }
  if (!may_guess) {
    const auto regular = regulars_.find(pair_of(claim));
    if (regular != regulars_.end() && --regular->second == 0) regulars_.erase(regular);
    return Verdict::later;
  }
  if (is_known) guesses_.note_wrong(claim.address, claim.user, one->fingerprint, clock_.now());
  one->counted = is_known;
  return std::nullopt;
}

bool PasswordChecks::has_room(const Waiting& one) const {
  const auto queue = queues_.find(one.claim.address);
  const bool is_short = (queue == queues_.end() ? 0 : queue->second.bytes) + one.bytes() <= kShortQueueBytes;
  return waiting_bytes_ + one.bytes() <= (is_short ? kWaitingBytesMax : kWaitingBytesMax / 2);
}

PasswordChecks::Waiting PasswordChecks::take(uint64_t asker) {
  const auto queue = queues_.find(waiting_at_.extract(asker).mapped());
  Waiting one = std::move(queue->second.logins.extract(asker).mapped());
  verified_.erase(asker);
  queue->second.bytes -= one.bytes();
  waiting_bytes_ -= one.bytes();
  if (queue->second.logins.empty()) queues_.erase(queue);
  return one;
}

uint64_t PasswordChecks::next_asker() {
  if (!verified_.empty()) return *verified_.begin();
  auto next = queues_.upper_bound(last_served_);
  if (next == queues_.end()) next = queues_.begin();
  last_served_ = next->first;
  return next->second.logins.begin()->first;
}

// A login never overtakes a wrong password for the same user in its queue: that would evade the limit of guesses.
void PasswordChecks::move_ahead(const Claim& verified) {
  for (const auto& [subscriber, queue] : queues_) {
    for (const auto& [asker, waiting] : queue.logins) {
      if (waiting.claim.user != verified.user) continue;
      if (!same_secret(waiting.claim.password, verified.password)) break;
      verified_.insert(asker);
    }
  }
}

void PasswordChecks::start() {
  if (working_ || queues_.empty()) return;
  working_ = true;
  auto one = std::make_shared<Waiting>(take(next_asker()));
  // The logins before it may have made the password known, or used up the guesses.
  if (const auto verdict = screen(one.get())) {
    return executor_.post(alive_.guard([this, one, verdict] { decided(std::move(*one), *verdict, Duration()); }));
  }
  auto good = std::make_shared<bool>(false);
  worker_->submit([one, good] { *good = one->accounts->know(one->claim.user, one->claim.password); },
                  alive_.guard([this, one, good, began = clock_.now()] {
                    if (*good) move_ahead(one->claim);
                    decided(std::move(*one), *good ? Verdict::good : Verdict::wrong, clock_.now() - began);
                  }));
}

void PasswordChecks::decided(Waiting one, Verdict verdict, Duration took) {
  const Claim& claim = one.claim;
  if (verdict == Verdict::good) {
    known_[claim.user] = {.mark = one.accounts->mark_of(claim.user), .trace = trace_of(claim.password)};
    note_good(one);
  } else if (verdict == Verdict::wrong && !one.counted) {
    guesses_.note_wrong(claim.address, claim.user, one.fingerprint, clock_.now());
  }
  rest_ = executor_.schedule(verdict == Verdict::wrong ? std::min(took, kRestMax) : Duration(), [this] {
    working_ = false;
    start();
  });
  one.done(verdict);
}

void PasswordChecks::note_good(const Waiting& one) {
  if (!guesses_.allows(one.claim.address, one.claim.user, one.fingerprint, clock_.now())) return;
  if (regulars_.size() >= kRegularsMax) regulars_.erase(regulars_.begin());
  regulars_[pair_of(one.claim)] = kRefusalsOfRegularMax;
}

uint32_t PasswordChecks::fingerprint_of(BytesView password, BytesView mark) {
  return static_cast<uint32_t>(xxh3_64(trace_of(password).append(mark)));
}

Bytes PasswordChecks::trace_of(BytesView password) {
  if (key_.empty()) key_ = entropy_.bytes(kCacheKeyBytes);
  const auto digest = hmac_sha1(key_, password);
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

}  // namespace conclave::login
