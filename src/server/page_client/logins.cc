#include "server/page_client/logins.h"

#include <utility>

#include "base/crypto/secret.h"
#include "base/log.h"
#include "security/login/identities.h"

namespace conclave::server {
namespace {

// Logins come only from this machine, which has many loopback addresses: all of them share one limit.
constexpr char kThisMachine[] = "localhost";

HttpAnswer too_many_guesses() {
  return refusal(429, "too many failed logins from your address: wait a minute");
}

bool is_password_of(const sasl::Secret& secret, const std::string& user, const std::string& password) {
  const auto bytes = [](const sasl::Md5& hash) {
    return BytesView(reinterpret_cast<const char*>(hash.data()), hash.size());
  };
  return same_secret(bytes(sasl::secret_of(user, password).plain), bytes(secret.plain));
}

}  // namespace

void PageLogins::prove(const std::string& user, const std::string& password, const std::string& host, Done done) {
  if (user.empty() || user.contains(':')) {
    return done(std::unexpected(refusal(400, "the user name must not be empty or contain a colon")));
  }
  if (!checks_.guesses().allows(kThisMachine, user, clock_.now())) return done(std::unexpected(too_many_guesses()));
  Claim claim{.user = user, .host = login::ip_id(host), .who = {}, .done = std::move(done)};
  login::add_digest(user + ":" + password, rules_.super_digest, &claim.who);

  const auto users = rules_.zookeeper.users ? rules_.zookeeper.users() : nullptr;
  const sasl::Secret* const secret = users == nullptr ? nullptr : users->find(user);
  if (secret != nullptr && is_password_of(*secret, user, password)) return accept(std::move(claim), "sasl");
  const auto accounts = rules_.locks.accounts ? rules_.locks.accounts() : nullptr;
  if (accounts != nullptr && !accounts->mark_of(user).empty()) {
    return checks_.check(++last_asker_, {.user = user, .password = password, .address = kThisMachine}, accounts,
                         [this, claim = std::move(claim)](login::PasswordChecks::Verdict verdict) mutable {
                           using enum login::PasswordChecks::Verdict;
                           if (verdict == later) return claim.done(std::unexpected(too_many_guesses()));
                           verdict == good ? accept(std::move(claim), "sasl") : refuse(claim);
                         });
  }
  const bool is_super = !rules_.super_digest.empty() && rules_.super_digest.starts_with(user + ":");
  const bool is_proved = claim.who.front().scheme == "super";
  if (secret != nullptr || (is_super && !is_proved)) {
    checks_.guesses().note_wrong(kThisMachine, user, clock_.now());
    return refuse(claim);
  }
  accept(std::move(claim), "digest");
}

bool PageLogins::lets_in(const state::Identities& who) const {
  return login::is_let_in(who, rules_.zookeeper.schemes);
}

void PageLogins::accept(Claim claim, std::string_view scheme) {
  if (scheme == "sasl") login::add_user(claim.user, rules_.zookeeper.super_users, &claim.who);
  if (!lets_in(claim.who)) {  // counts too, or the limit would show which users exist
    checks_.guesses().note_wrong(kThisMachine, claim.user, clock_.now());
    return refuse(claim);
  }
  claim.done(Proved{.name = std::string(scheme) + ":" + claim.user, .who = std::move(claim.who)});
}

// The log does not name the user, which may be a password.
void PageLogins::refuse(const Claim& claim) const {
  log::info("page", "refused a login", {{"client", claim.host}});
  audit::Log* const audit = rules_.audit_log;
  if (audit != nullptr && audit->wants(audit::Operation::authenticate, "")) {
    audit->add({.operation = audit::Operation::authenticate,
                .result = audit::Result::failure,
                .who = {{.scheme = "ip", .id = claim.host}},
                .reason = "wrong user or password"});
  }
  claim.done(std::unexpected(refusal(401, "wrong user or password")));
}

}  // namespace conclave::server
