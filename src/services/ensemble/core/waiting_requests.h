// Requests of our clients that the leader has not answered. Each is answered by one transaction, or one SYNC, in the
// order in which they were sent; the transaction has our number of the request. It must not be confused with a request
// that the session sent through another server: ZooKeeper's use the numbers of their clients, from 1 on, and ours are
// high, and include the server's number. Pure except for the completions.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <utility>

#include "base/ids.h"
#include "replica/replica_port.h"

namespace conclave::ensemble {

class WaitingRequests {
 public:
  // `begin`: another one for each start.
  WaitingRequests(int64_t server, int64_t begin)
      : server_(static_cast<int32_t>(server & (kServers - 1))), count_(static_cast<int32_t>(begin % kCounts)) {}

  // The number under which it goes to the leader.
  int32_t add(SessionId session, replica::Completion done) {
    count_ = (count_ + 1) % kCounts;
    const int32_t number = kFirst + count_ * kServers + server_;
    writes_.push_back({.session = session, .number = number, .done = std::move(done)});
    return number;
  }
  void add_sync(replica::Completion done) { syncs_.push_back(std::move(done)); }
  void add_revalidation(SessionId session, replica::Completion done) {
    revalidations_.emplace(session, std::move(done));
  }

  // A transaction was applied that has this number: answers its request, if it is ours.
  void applied(SessionId session, int32_t number, replica::Reply&& reply) {
    if (writes_.empty() || writes_.front().number != number || writes_.front().session != session) return;
    replica::Completion done = std::move(writes_.front().done);
    writes_.pop_front();
    done(std::move(reply));
  }
  void synced(replica::Reply&& reply) {
    if (syncs_.empty()) return;
    replica::Completion done = std::move(syncs_.front());
    syncs_.pop_front();
    done(std::move(reply));
  }
  void revalidated(SessionId session, replica::Reply&& reply) {
    const auto found = revalidations_.find(session);
    if (found == revalidations_.end()) return;
    replica::Completion done = std::move(found->second);
    revalidations_.erase(found);
    done(std::move(reply));
  }
  // The leader is gone: whether any of it was done is not known.
  void fail_all(Zxid zxid) {
    const auto lost = [zxid](replica::Completion& done) {
      done({.outcome = {.code = state::Code::connection_loss, .ops = {}}, .zxid = zxid});
    };
    for (Write& write : std::exchange(writes_, {})) lost(write.done);
    for (replica::Completion& done : std::exchange(syncs_, {})) lost(done);
    for (auto& [session, done] : std::exchange(revalidations_, {})) lost(done);
  }

  size_t size() const { return writes_.size() + syncs_.size() + revalidations_.size(); }

 private:
  struct Write {
    SessionId session;
    int32_t number;
    replica::Completion done;
  };
  static constexpr int32_t kFirst = 1 << 30, kServers = 256, kCounts = kFirst / kServers;
  int32_t server_;
  int32_t count_;
  std::deque<Write> writes_;
  std::deque<replica::Completion> syncs_;
  std::multimap<SessionId, replica::Completion> revalidations_;
};

}  // namespace conclave::ensemble
