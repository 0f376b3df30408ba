#include "server/page_client/logins.h"

#include <utility>

#include "base/crypto/secret.h"
#include "base/log.h"
#include "env/subscriber.h"
#include "security/login/identities.h"
#include "wire/http/server.h"

namespace conclave::server {
namespace {

// This machine has many loopback addresses: all of them share one limit.
constexpr char kThisMachine[] = "localhost";

std::string guesser_of(const PageLogins::Attempt& attempt) {
  const std::string address = login::ip_id(attempt.host);
  return attempt.is_remote && !http::is_loopback(address) ? env::subscriber_of(address) : kThisMachine;
}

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

void PageLogins::prove(const Attempt& attempt, Done done) {
  if (attempt.is_etcd_user) return prove_etcd_user(attempt, std::move(done));
  const std::string &user = attempt.user, &password = attempt.password;
  const std::string guesser = guesser_of(attempt);
  if (user.empty() || user.contains(':')) {
    return done(std::unexpected(refusal(400, "the user name must not be empty or contain a colon")));
  }
  const uint32_t fingerprint = checks_.fingerprint_of(password, mark_of(user));
  if (!checks_.guesses().allows(guesser, user, fingerprint, clock_.now()))
    return done(std::unexpected(too_many_guesses()));
  Claim claim{.user = user,
              .host = login::ip_id(attempt.host),
              .guesser = guesser,
              .fingerprint = fingerprint,
              .is_remote = attempt.is_remote,
              .who = {},
              .mark = mark_of(user),
              .done = std::move(done)};
  login::add_digest(user + ":" + password, rules_.super_digest, &claim.who);

  const auto users = rules_.zookeeper.users ? rules_.zookeeper.users() : nullptr;
  const sasl::Secret* const secret = users == nullptr ? nullptr : users->find(user);
  if (secret != nullptr && is_password_of(*secret, user, password)) return accept(std::move(claim), "sasl");
  const auto accounts = rules_.locks.accounts ? rules_.locks.accounts() : nullptr;
  // The super digest is valid even if a users file lists the same name with another password.
  if (claim.who.front().scheme == "super") return accept(std::move(claim), "digest");
  if (accounts != nullptr && !accounts->mark_of(user).empty()) {
    return checks_.check(++last_asker_, {.user = user, .password = password, .address = guesser}, accounts,
                         [this, claim = std::move(claim)](login::PasswordChecks::Verdict verdict) mutable {
                           using enum login::PasswordChecks::Verdict;
                           if (verdict == later) return claim.done(std::unexpected(too_many_guesses()));
                           verdict == good ? accept(std::move(claim), "sasl") : refuse(claim);
                         });
  }
  const bool is_super = !rules_.super_digest.empty() && rules_.super_digest.starts_with(user + ":");
  if (secret != nullptr || is_super) {
    checks_.guesses().note_wrong(guesser, user, fingerprint, clock_.now());
    return refuse(claim);
  }
  accept(std::move(claim), "digest");
}

std::string PageLogins::mark_of(const std::string& user) const {
  const auto accounts = rules_.locks.accounts ? rules_.locks.accounts() : nullptr;
  std::string mark = accounts == nullptr ? "" : accounts->mark_of(user);
  const auto users = rules_.zookeeper.users ? rules_.zookeeper.users() : nullptr;
  if (const sasl::Secret* const secret = users == nullptr ? nullptr : users->find(user)) {
    mark.append(secret->plain.begin(), secret->plain.end());
  }
  return mark;
}

void PageLogins::prove_etcd_user(const Attempt& attempt, Done done) const {
  if (!rules_.etcd || !lets_in({})) {
    return done(std::unexpected(
        refusal(403,
                "etcd users cannot log in here, because this replica does not offer the etcd API without client "
                "certificates, or the cell requires a login of its own (login.schemes)")));
  }
  rules_.etcd(
      attempt.user, attempt.password, guesser_of(attempt),
      [this, name = "etcd:" + attempt.user, done = std::move(done)](const Result<state::Identity>& identity) {
        if (identity) {
          const state::Identities who{*identity};
          return done(Proved{.name = name, .who = who, .holds = std::bind_front(rules_.is_etcd_user_current, who)});
        }
        const Error& error = identity.error();
        if (error.kind == ErrorKind::unsupported) return done(std::unexpected(refusal(403, error.message)));
        done(std::unexpected(error.kind == ErrorKind::limit              ? too_many_guesses()
                             : error.kind == ErrorKind::invalid_argument ? refusal(401, "wrong user or password")
                                                                         : refusal(503, error.message)));
      });
}

bool PageLogins::lets_in(const state::Identities& who) const {
  return login::is_let_in(who, rules_.zookeeper.schemes);
}

void PageLogins::accept(Claim claim, std::string_view scheme) {
  if (scheme == "sasl") login::add_user(claim.user, rules_.zookeeper.super_users, &claim.who);
  const bool is_verified = scheme == "sasl" || claim.who.front().scheme == "super";
  if (!lets_in(claim.who) ||
      (claim.is_remote && !is_verified)) {  // counts too, or the limit would show which users exist
    checks_.guesses().note_wrong(claim.guesser, claim.user, claim.fingerprint, clock_.now());
    return refuse(claim);
  }
  record(audit::Result::success, claim.who, claim.host);
  claim.done(Proved{.name = std::string(scheme) + ":" + claim.user,
                    .who = std::move(claim.who),
                    .holds = [this, user = claim.user, mark = claim.mark] { return mark_of(user) == mark; }});
}

void PageLogins::record(audit::Result result, state::Identities who, const std::string& host) const {
  audit::Log* const audit = rules_.audit_log;
  if (audit == nullptr || !audit->wants(audit::Operation::authenticate, "")) return;
  who.push_back({.scheme = "ip", .id = host});
  audit->add({.operation = audit::Operation::authenticate,
              .result = result,
              .who = std::move(who),
              .reason = result == audit::Result::failure ? "wrong user or password" : ""});
}

// The log does not name the user, which may be a password.
void PageLogins::refuse(const Claim& claim) const {
  log::info("page", "refused a login", {{"client", claim.host}});
  record(audit::Result::failure, {}, claim.host);
  claim.done(std::unexpected(refusal(401, "wrong user or password")));
}

}  // namespace conclave::server
