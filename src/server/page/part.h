// The page of this server: the console at / and /v1/ of the HTTP port. It comes in to the tree as a client
// (page_client/), whatever it shows of that.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "frontend/etcd/server.h"
#include "os/world.h"
#include "server/clients/part.h"
#include "server/http/settings.h"
#include "server/locks/hold_times.h"
#include "server/locks/lock_delays.h"
#include "server/locks/part.h"
#include "server/locks/waiters.h"
#include "server/login/part.h"
#include "server/page/guards.h"
#include "server/page_client/client.h"
#include "server/part.h"
#include "server/registry/part.h"
#include "server/replica/part.h"

namespace conclave::server {

// What the page tells of the server before anything else.
struct PageHead {
  std::string cell, engine;
  std::string self;  // the replica
};

using EtcdServer = std::function<frontend::etcd::Server*()>;

class PagePart final : public Part {
 public:
  // `keys_open`: as for Permissions. References outlive *this.
  PagePart(const HttpSettings& settings, PageHead head, bool keys_open, os::World& world, ReplicaPart& replica,
           ClientsPart& clients, LocksPart& locks, LoginPart& login, const RegistryPart& registry);

  Result<> start() override;
  void leave(const std::function<void()>& done) override;
  void stop() override { client_->close(); }
  void abandon(bool started) override;

  // Before the start. `etcd` is called on the loop, once all parts have started.
  void show_keys_of(EtcdServer etcd) { etcd_ = std::move(etcd); }
  const EtcdServer& etcd() const { return etcd_; }
  // More paths. Before anybody asks.
  void offer(Paths paths) { paths_.insert(paths_.end(), paths.begin(), paths.end()); }

  // REQUIRES: started.
  Waiters& waiters() { return *waiters_; }
  PageClient& client() { return *client_; }
  // That the registry lists; nothing: this replica is no member.
  std::optional<size_t> count_machines() const;

  // REQUIRES: started. On the thread of HTTP.
  HttpAnswer answer(const HttpRequest& request) const;

 private:
  HttpAnswer head(const Question& question) const;
  void prove_etcd_user(const std::string& user, const std::string& password, const std::string& host,
                       PageLogins::Rules::EtcdDone done);

  const PageHead head_;
  const PageDoor door_;
  const bool keys_open_;
  os::World& world_;
  ReplicaPart& replica_;
  ClientsPart& clients_;
  LocksPart& locks_;
  LoginPart& login_;
  const RegistryPart& registry_;
  EtcdServer etcd_;
  std::unique_ptr<LockDelayEnds> lock_delays_;
  std::unique_ptr<LockHoldTimes> hold_times_;
  std::unique_ptr<Waiters> waiters_;
  std::unique_ptr<PageSessions> sessions_;
  std::unique_ptr<PageClient> client_;
  Paths paths_;
};

}  // namespace conclave::server
