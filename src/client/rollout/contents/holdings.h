// The contents that a process fetches into its store and serves from there. Loop thread only.
//
// A content is *ready* when every piece has been checked against the manifest by this process, and all is on the disk.
// If one of its files is deleted or modified afterwards, it is verified and fetched again.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/alive.h"
#include "client/rollout/contents/store.h"
#include "client/rollout/contents/transfers.h"
#include "client/rollout/context.h"
#include "env/executor.h"

namespace conclave::rollout {

class Holdings {
 public:
  struct Parts {
    std::unique_ptr<LocalFiles> files;
    std::shared_ptr<env::Worker> worker;
    Transfers::Start start_transfers;
  };

  // `changed` is called each second, and when a content has become ready. Errors: the transfers cannot start.
  static Result<std::unique_ptr<Holdings>> open(Context& context, Parts parts, std::function<void()> changed);

  const Store& store() const { return store_; }
  Transfers& transfers() { return *transfers_; }
  std::set<std::string> ids() const;
  bool holds(const std::string& id) const { return held_.contains(id); }
  bool is_ready(const std::string& id) const { return holds(id) && held_.at(id).state == State::ready; }
  // REQUIRES, for both: holds(id).
  const std::string& version(const std::string& id) const { return held_.at(id).version; }
  const Manifest& manifest(const std::string& id) const { return *held_.at(id).manifest; }

  // Begins to fetch it, unless that has begun. A failure is reported, and then holds() is false.
  void fetch(const std::string& version, const std::shared_ptr<const Manifest>& manifest);
  // Stops fetching and serving it.
  void release(const std::string& id);
  // And deletes its files.
  void remove(const std::string& id);
  // Verifies every piece again, and fetches the damaged ones. It is not ready until then. REQUIRES: holds(id).
  void repair(const std::string& id);
  // Repairs a content whose files something else has changed, and returns whether it did. REQUIRES: holds(id).
  bool repair_if_changed(const std::string& id);

 private:
  enum class State { fetching, sealing, ready };
  struct Held {
    std::string version;
    std::shared_ptr<const Manifest> manifest;
    Instant begun;
    Instant told;         // of its progress
    uint64_t number = 0;  // of this attempt
    State state = State::fetching;
    Store::Stamp stamp = {};  // when it became ready; until then, the latest one
  };

  Holdings(Context& context, Parts& parts, std::function<void()> changed);
  void on_progress();
  void tell_progress(Held& held, const Progress& progress);
  void seal(Held& held);
  void on_sealed(Held& held, Result<Store::Stamp> stamp);

  Context& context_;
  const Store store_;
  const std::function<void()> changed_;
  std::unique_ptr<Transfers> transfers_;
  std::map<std::string, Held> held_;  // by Manifest::id
  uint64_t attempts_ = 0;
  std::string last_checked_;           // each content in turn is checked for changes
  std::shared_ptr<env::Worker> disk_;  // its jobs use store_
  Alive alive_;
};

}  // namespace conclave::rollout
