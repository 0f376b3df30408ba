// The local directory in which a process keeps contents; docs/internals/formats/rollout.md has its layout. One process
// uses it at a time.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "client/rollout/contents/local_files.h"
#include "client/rollout/contents/manifest.h"

namespace conclave::rollout {

class Store {
 public:
  static constexpr char kLinkName[] = "current";

  // The status of a content's folder and files. It changes when one is deleted, replaced or written to.
  using Stamp = std::vector<std::optional<FileStatus>>;

  explicit Store(std::unique_ptr<LocalFiles> files) : files_(std::move(files)) {}

  // Absolute paths.
  std::string folder_of(const std::string& id) const;
  std::string path_of(const Manifest& manifest) const;
  std::string link_path() const { return files_->path_of(kLinkName); }
  // Ids, the most recently linked or added first.
  std::vector<std::string> stored() const;
  // The id of the content in use; empty: none.
  std::string linked() const;
  bool command_is_due() const;
  Stamp stamp(const Manifest& manifest) const;
  // The .torrent files, by version.
  std::map<std::string, Bytes> saved_manifests() const;

  // Makes the folder. Errors: among others, the disk has no room for the content.
  Result<> add(const Manifest& manifest) const;
  // These three are durable when they return. The link and the manifest are replaced in one step.
  Result<> link(const Manifest& manifest) const;
  Result<> set_command_is_due(bool due) const;
  Result<> save_manifest(const std::string& version, const Manifest& manifest) const;
  Result<> forget_manifest(const std::string& version) const;
  // Takes the content out of contents/ at once.
  Result<> remove(const std::string& id) const;

  // These take long, and may run on another thread:
  // Gives the verified files their exact sizes and their modes, and makes them durable.
  Result<Stamp> seal(const Manifest& manifest) const;
  void delete_removed() const;

 private:
  std::unique_ptr<LocalFiles> files_;
};

}  // namespace conclave::rollout
