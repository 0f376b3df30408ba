// The seeds of a directory of releases. Each has an ephemeral file in `seeds` there, whose name is the address of its
// tracker. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/rollout/answers.h"
#include "client/rollout/context.h"
#include "client/rollout/watched.h"
#include "wire/http/call.h"

namespace conclave::rollout {

std::vector<std::string> tracker_urls(const std::vector<env::Address>& seeds);

class Seeds {
 public:
  // By the address of the seed.
  using Statuses = std::map<std::string, Result<SeedStatus>>;

  Seeds(Context& context, std::string_view directory, std::function<void()> changed);

  WatchedDirectory& directory() { return directory_; }
  // Of the seeds that run in this cell.
  std::vector<env::Address> addresses() const { return listed(/*with_copies=*/false); }
  // URLs to announce at.
  std::vector<std::string> trackers() const { return tracker_urls(listed(/*with_copies=*/true)); }
  // Asks all seeds. `done` is called from the loop. REQUIRES: the former question has been answered.
  void ask(const std::string& version, std::function<void(const Statuses&)> done);

 private:
  // A permanent file is a copy from an import or a mirror. Its seed may help as a tracker, but it does not fetch the
  // versions of this cell, and may be gone.
  std::vector<env::Address> listed(bool with_copies) const;

  Context& context_;
  WatchedDirectory directory_;
  std::vector<std::unique_ptr<http::Call>> calls_;
  Statuses statuses_;
  Alive alive_;
};

}  // namespace conclave::rollout
