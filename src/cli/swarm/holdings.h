// The contents that a process fetches into its store and serves from there. Loop thread only.
//
// A content is *ready* when every piece has been checked against the manifest by this process, and all is on the disk.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "cli/chubby/cell_run.h"
#include "cli/rollout/report.h"
#include "cli/swarm/store.h"
#include "cli/swarm/transfers.h"
#include "os/worker.h"

namespace conclave::cli {

class Holdings {
 public:
  // `changed` is called each second, and when a content has become ready.
  // Errors: the directory or the address cannot be used.
  static Result<std::unique_ptr<Holdings>> open(CellRun& run, Report& report, const std::filesystem::path& directory,
                                                const PeerOptions& options, std::function<void()> changed);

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

 private:
  enum class State { fetching, sealing, ready };
  struct Held {
    std::string version;
    std::shared_ptr<const Manifest> manifest;
    Instant begun;
    Instant told;  // of its progress
    State state = State::fetching;
  };

  Holdings(CellRun& run, Report& report, Store store, std::function<void()> changed);
  void on_progress();
  void tell_progress(Held& held, const Progress& progress);
  void seal(Held& held);

  CellRun& run_;
  Report& report_;
  const Store store_;
  const std::function<void()> changed_;
  std::unique_ptr<Transfers> transfers_;
  std::map<std::string, Held> held_;  // by Manifest::id
  os::Worker disk_;
  Alive alive_;
};

}  // namespace conclave::cli
