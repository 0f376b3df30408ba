#include "server/page/part.h"

#include <functional>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/version/version.h"
#include "server/page/changes.h"
#include "server/page/lists.h"
#include "server/page/log.h"
#include "server/page/registry.h"
#include "server/page/transactions.h"
#include "server/page/tree.h"
#include "state/keys/keyspace.h"

namespace conclave::server {

PagePart::PagePart(const HttpSettings& settings, PageHead head, bool keys_open, os::World& world, ReplicaPart& replica,
                   ClientsPart& clients, LocksPart& locks, LoginPart& login, const RegistryPart& registry)
    : head_(std::move(head)),
      door_{.hosts = settings.hosts, .address = settings.address, .port = settings.port, .proxies = settings.proxies},
      keys_open_(keys_open),
      world_(world),
      replica_(replica),
      clients_(clients),
      locks_(locks),
      login_(login),
      registry_(registry) {}

Result<> PagePart::start() {
  const env::World env = world_.env();
  frontend::zookeeper::Server& clients = clients_.server();
  PageLogins::Rules rules{.zookeeper = clients.settings().login,
                          .super_digest = clients.settings().super_digest,
                          .locks = {},
                          .audit_log = clients.settings().audit_log};
  login_.offer(&rules.locks);
  if (keys_open_) rules.etcd = std::bind_front(&PagePart::prove_etcd_user, this);
  rules.is_etcd_user_current = [this](const state::Identities& who) {
    const keys::Users& users = replica_.port().state().keyspace().users();
    return users.enabled() && users.admit(etcd_caller(who)) == keys::Code::ok;
  };
  lock_delays_ = std::make_unique<LockDelayEnds>(env.clock, replica_.port());
  hold_times_ = std::make_unique<LockHoldTimes>(replica_.port());
  waiters_ = std::make_unique<Waiters>(env.clock, replica_.port(), locks_.server());
  sessions_ = std::make_unique<PageSessions>(env.clock, env.executor, env.entropy, std::move(rules),
                                             [&clients](std::unique_ptr<env::Stream> stream, const auto& proved) {
                                               clients.accept(std::move(stream), proved);
                                             });
  client_ = std::make_unique<PageClient>(env.executor, *sessions_, replica_.port(), clients, keys_open_);

  offer({{"GET", "/v1/page", Access::anybody, [this](const Question& question) { return this->head(question); }},
         {"GET", "/v1/routes", Access::anybody, [this](const Question&) { return routes_answer(paths_); }}});
  offer(tree_paths(*client_));
  offer(list_paths(*client_, locks_.server(), *waiters_, *lock_delays_, *hold_times_));
  offer(log_paths(*client_, replica_.recent_log(), locks_.server()));
  offer(registry_paths(*client_, env.clock, [this] { return registry_.agent(); }));
  offer(transaction_paths(*client_));
  offer(change_paths(*client_, [this](ReplicaId to) { return replica_.replica().hand_over(to); }));
  return {};
}

// The mark is taken first, so that a password which changes during the check is not accepted.
void PagePart::prove_etcd_user(const std::string& user, const std::string& password, const std::string& host,
                               PageLogins::Rules::EtcdDone done) {
  const keys::Users& users = replica_.port().state().keyspace().users();
  if (!users.enabled()) return done(fail(ErrorKind::unsupported, "etcd authentication is not enabled"));
  const keys::Users::User* const known = users.find(user);
  const state::Identity identity = etcd_identity({.user = user, .mark = known == nullptr ? 0 : known->mark()});
  etcd_()->check_password(user, password, host, [identity, done = std::move(done)](const Result<>& checked) {
    done(checked ? Result<state::Identity>(identity) : std::unexpected(checked.error()));
  });
}

void PagePart::leave(const std::function<void()>& done) {
  sessions_->leave();
  done();
}

void PagePart::abandon(bool /*started*/) {
  if (client_ != nullptr) client_->close();
}

std::optional<size_t> PagePart::count_machines() const {
  const registry::Agent* const member = registry_.agent();
  if (member == nullptr) return std::nullopt;
  return member->roster().members(world_.env().clock.now()).size();
}

HttpAnswer PagePart::answer(const HttpRequest& request) const {
  if (auto refused = refuse_host(request, door_)) return *std::move(refused);
  if (request.path == "/" && request.method == "GET") return page_file(request);
  return not_kept(answer_guarded(request, door_, paths_, std::bind_front(&PageClient::identify, client_.get())));
}

HttpAnswer PagePart::head(const Question& question) const {
  return json_answer({{"uses", {"console"}},
                      {"cell", head_.cell},
                      {"engine", head_.engine},
                      {"build", build_name()},
                      {"self", head_.self},
                      {"user", question.viewer ? question.viewer->user : ""},
                      {"figures_only", !question.from_here && !question.is_remote},
                      {"needs_login", question.is_remote && !question.viewer},
                      {"has_etcd", keys_open_}});
}

}  // namespace conclave::server
