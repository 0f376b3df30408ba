// The manifests of some versions of a directory of releases, kept up to date. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "client/rollout/contents/manifest.h"
#include "client/rollout/context.h"
#include "client/rollout/watched.h"

namespace conclave::rollout {

class Manifests {
 public:
  using ByVersion = std::map<std::string, std::shared_ptr<const Manifest>>;
  using Parse = std::function<Result<Manifest>(Bytes torrent)>;

  // `changed` is called from a task of its own.
  Manifests(Context& context, std::string directory, Parse parse, std::function<void()> changed)
      : context_(context), directory_(std::move(directory)), parse_(std::move(parse)), changed_(std::move(changed)) {}

  // These versions from now on, and no others.
  void watch(const std::set<std::string>& versions);
  // Without those that are missing or no manifests; these are reported.
  const ByVersion& usable() const { return usable_; }
  // Whether each of the versions has been read, with whatever result.
  bool were_read() const;
  bool was_read(const std::string& version) const { return files_.contains(version) && files_.at(version).was_read(); }
  // Of the manifest's file. REQUIRES: the version is usable.
  const chubby::Stat& stat(const std::string& version) const { return files_.at(version).value()->stat; }
  // As Watched::look().
  void look();

 private:
  void on_read(const std::string& version);

  Context& context_;
  const std::string directory_;
  const Parse parse_;
  const std::function<void()> changed_;
  std::map<std::string, WatchedFile> files_;
  ByVersion usable_;
  Alive alive_;
};

}  // namespace conclave::rollout
