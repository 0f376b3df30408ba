#include "login/password_checks.h"

#include <algorithm>
#include <utility>

#include "base/codec/codec.h"
#include "base/crypto/hmac.h"
#include "base/crypto/secret.h"
#include "base/plant.h"
#include "env/subscriber.h"

namespace conclave::login {
namespace {

constexpr size_t kKeyBytes = 32;
constexpr Duration kRestMax = Duration::seconds(1);  // the worker may have been held up by something else

}  // namespace

PasswordChecks::PasswordChecks(const env::Clock& clock, env::Executor& executor, env::Entropy& entropy,
                               env::Worker* worker)
    : clock_(clock), executor_(executor), entropy_(entropy), worker_(worker) {}

PasswordChecks::~PasswordChecks() {
  executor_.cancel(rest_);
}

void PasswordChecks::check(uint64_t asker, Claim claim, std::shared_ptr<const Accounts> accounts, Done done) {
  if (is_known(claim, *accounts)) return done(Verdict::good);
  claim.address = env::subscriber_of(claim.address);
  if (waiting_.size() >= kWaitingMax || !may_guess(claim.address)) return done(Verdict::later);
  waiting_.push_back(
      {.asker = asker, .claim = std::move(claim), .accounts = std::move(accounts), .done = std::move(done)});
  start();
}

void PasswordChecks::forget(uint64_t asker) {
  const auto one = std::ranges::find(waiting_, asker, &Waiting::asker);
  if (one == waiting_.end()) return;
  take_back_guess(one->claim.address);
  waiting_.erase(one);
}

void PasswordChecks::start() {
  if (working_ || waiting_.empty()) return;
  working_ = true;
  auto one = std::make_shared<Waiting>(std::move(waiting_.front()));
  waiting_.pop_front();
  // Others of the same user may have been before it.
  if (is_known(one->claim, *one->accounts)) {
    return executor_.post(alive_.guard([this, one] { decided(std::move(*one), true, Duration()); }));
  }
  auto good = std::make_shared<bool>(false);
  worker_->submit(
      [one, good] { *good = one->accounts->know(one->claim.user, one->claim.password); },
      alive_.guard([this, one, good, began = clock_.now()] { decided(std::move(*one), *good, clock_.now() - began); }));
}

void PasswordChecks::decided(Waiting one, bool good, Duration took) {
  if (good) {
    take_back_guess(one.claim.address);
    known_[one.claim.user] = trace_of(one.claim, *one.accounts);
  }
  rest_ = executor_.schedule(good ? Duration() : std::min(took, kRestMax), [this] {
    working_ = false;
    start();
  });
  one.done(good ? Verdict::good : Verdict::wrong);
}

Bytes PasswordChecks::trace_of(const Claim& claim, const Accounts& accounts) {
  if (key_.empty()) key_ = entropy_.bytes(kKeyBytes);
  Bytes text;
  Encoder out(&text);
  out.bytes(accounts.mark_of(claim.user));
  out.bytes(claim.password);
  const auto digest = hmac_sha1(key_, text);
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

bool PasswordChecks::is_known(const Claim& claim, const Accounts& accounts) {
  const auto known = known_.find(claim.user);
  return known != known_.end() && same_secret(known->second, trace_of(claim, accounts));
}

bool PasswordChecks::may_guess(const std::string& address) {
  const Instant now = clock_.now();
  const auto is_old = [now](const auto& one) { return now - one.second.since >= kGuessesWithin; };
  if (guesses_.size() >= kAddressesMax) std::erase_if(guesses_, is_old);
  auto found = guesses_.find(address);
  if (found != guesses_.end() && is_old(*found)) found->second = {.count = 0, .since = now};
  if (found == guesses_.end()) {
    if (guesses_.size() >= kAddressesMax) return false;
    found = guesses_.emplace(address, Guesses{.count = 0, .since = now}).first;
  }
  if (found->second.count >= kGuessesMax && !CONCLAVE_PLANT(guesses_without_end)) return false;
  ++found->second.count;
  return true;
}

void PasswordChecks::take_back_guess(const std::string& address) {
  const auto found = guesses_.find(address);
  if (found != guesses_.end() && found->second.count > 0) --found->second.count;
}

}  // namespace conclave::login
