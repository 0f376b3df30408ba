// The local directory in which a process keeps contents. One process uses it at a time.
//
//   contents/ID/NAME   a content, whole or in part; ID is that of its manifest
//   current            a symbolic link to the one in use
//   command-is-due     exists from before the link moves until the command has succeeded
//   removed/           contents that are being deleted
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/swarm/manifest.h"
#include "os/fd.h"

namespace conclave::cli {

class Store {
 public:
  // Makes the directory if it is missing. Errors: that fails, or another process uses it.
  static Result<Store> open(const std::filesystem::path& directory);

  std::filesystem::path folder_of(const std::string& id) const { return directory_ / "contents" / id; }
  std::filesystem::path link_path() const { return directory_ / "current"; }
  // Ids, the most recently linked or added first.
  std::vector<std::string> stored() const;
  // The id of the content in use; empty: none.
  std::string linked() const;
  bool command_is_due() const;

  // Makes the folder. Errors: among others, the disk has no room for the content.
  Result<> add(const Manifest& manifest) const;
  // These two are durable when they return. The link is replaced in one step.
  Result<> link(const Manifest& manifest) const;
  Result<> set_command_is_due(bool due) const;
  // Takes the content out of contents/ at once.
  Result<> remove(const std::string& id) const;

  // These take long, and may run on another thread:
  // Gives the verified files their exact sizes and their modes, and makes them durable.
  Result<> seal(const Manifest& manifest) const;
  void delete_removed() const;

 private:
  Store(std::filesystem::path directory, os::Fd lock) : directory_(std::move(directory)), lock_(std::move(lock)) {}

  std::filesystem::path directory_;  // absolute
  os::Fd lock_;
};

// Makes the names in a directory durable.
Result<> sync_directory(const std::filesystem::path& directory);

}  // namespace conclave::cli
