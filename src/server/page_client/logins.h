// What a user and a password prove at the page: the same as in the client protocols (security/login/identities.h), and
// nothing else. Loop thread only.
//
//   a user of login.users or login.lock_users   this user, if the password is right
//   anybody else                                a digest, as any client may choose one; not from another machine
//   on request, a user of the etcd v3 API       this user, if that API accepts the password
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "base/result.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "frontend/chubby/settings.h"
#include "frontend/zookeeper/settings.h"
#include "security/audit/log.h"
#include "security/login/password_checks.h"
#include "server/page_client/question.h"
#include "state/txn/acl.h"

namespace conclave::server {

class PageLogins {
 public:
  // How clients of both protocols prove who they are here.
  struct Rules {
    frontend::zookeeper::Login zookeeper;
    std::string super_digest;
    frontend::chubby::Login locks;
    audit::Log* audit_log = nullptr;  // gets refused logins; null: nobody wants to know
    // Returns the identity of an etcd user. Errors: as frontend::etcd::Server::check_password.
    using EtcdDone = std::function<void(Result<state::Identity>)>;
    std::function<void(const std::string& user, const std::string& password, const std::string& host, EtcdDone)> etcd =
        nullptr;
    // Whether the etcd user of these identities still exists, with the same password.
    std::function<bool(const state::Identities&)> is_etcd_user_current = nullptr;
  };
  struct Attempt {
    std::string user, password;
    std::string host;  // where the user is
    bool is_remote = false;
    bool is_etcd_user = false;
  };
  PageLogins(const env::Clock& clock, env::Executor& executor, env::Entropy& entropy, Rules rules)
      : clock_(clock), rules_(std::move(rules)), checks_(clock, executor, entropy, rules_.locks.worker) {}

  struct Proved {
    std::string name;  // "sasl:alice", as access lists have it
    state::Identities who;
    std::function<bool()> holds;  // false once the user has been removed or has another password
  };
  using Done = std::function<void(std::expected<Proved, HttpAnswer>)>;
  // `done` is called once, now or later.
  void prove(const Attempt& attempt, Done done);

  // May one who has proved this ask for anything?
  bool lets_in(const state::Identities& who) const;

 private:
  struct Claim {
    std::string user, host;
    std::string guesser;  // for the limit of wrong passwords
    uint32_t fingerprint = 0;
    bool is_remote = false;
    state::Identities who;  // proved already: a digest
    std::string mark;       // mark_of(user) before the password was checked
    Done done;
  };
  // Changes when the files of users give this user another password, or none.
  std::string mark_of(const std::string& user) const;
  void prove_etcd_user(const Attempt& attempt, Done done) const;
  // `scheme`: of the identity that the password proves.
  void accept(Claim claim, std::string_view scheme);
  void refuse(const Claim& claim) const;
  void record(audit::Result result, state::Identities who, const std::string& host) const;

  const env::Clock& clock_;
  const Rules rules_;
  login::PasswordChecks checks_;
  uint64_t last_asker_ = 0;
};

}  // namespace conclave::server
