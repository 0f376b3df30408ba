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
#include "http/call.h"

namespace conclave::rollout {

class Seeds {
 public:
  // By the address of the seed.
  using Statuses = std::map<std::string, Result<SeedStatus>>;

  Seeds(Context& context, std::string_view directory, std::function<void()> changed);

  WatchedDirectory& directory() { return directory_; }
  std::vector<env::Address> addresses() const;
  // URLs to announce at.
  std::vector<std::string> trackers() const;
  // Asks all seeds. `done` is called from the loop. REQUIRES: the former question has been answered.
  void ask(const std::string& version, std::function<void(const Statuses&)> done);

 private:
  Context& context_;
  WatchedDirectory directory_;
  std::vector<std::unique_ptr<http::Call>> calls_;
  Statuses statuses_;
  Alive alive_;
};

}  // namespace conclave::rollout
