// The manifests of some versions of a directory of releases, kept up to date. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "cli/rollout/report.h"
#include "cli/rollout/watched.h"
#include "cli/swarm/manifest.h"

namespace conclave::cli {

class Manifests {
 public:
  using ByVersion = std::map<std::string, std::shared_ptr<const Manifest>>;

  // `changed` is called from a task of its own.
  Manifests(Run& run, Report& report, std::string directory, std::function<void()> changed)
      : run_(run), report_(report), directory_(std::move(directory)), changed_(std::move(changed)) {}

  // These versions from now on, and no others.
  void watch(const std::set<std::string>& versions);
  // Without those that are missing or no manifests; these are reported.
  const ByVersion& usable() const { return usable_; }
  // Whether each of the versions has been read, with whatever result.
  bool were_read() const;
  // As Watched::look().
  void look();

 private:
  void on_read(const std::string& version);

  Run& run_;
  Report& report_;
  const std::string directory_;
  const std::function<void()> changed_;
  std::map<std::string, WatchedFile> files_;
  ByVersion usable_;
  Alive alive_;
};

// Opens a new session whenever one has expired, and then calls `look`.
void outlive_sessions(Run& run, Report& report, std::function<void()> look);

// Reports why the node cannot be read, if it cannot.
template <class T>
void report_error(Report& report, const Watched<T>& node) {
  const bool fails = node.error() && node.error()->code != chubby::CallCode::session_expired;
  report.problem(node.name(), fails ? Run::text_of(node.name(), *node.error()) : "");
}

}  // namespace conclave::cli
