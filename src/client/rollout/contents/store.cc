#include "client/rollout/contents/store.h"

#include <fmt/format.h>
#include <functional>
#include <set>
#include <string_view>

#include "client/rollout/core/target.h"
#include "client/rollout/nodes.h"
#include "client/rollout/text.h"

namespace conclave::rollout {
namespace {

constexpr char kContentsName[] = "contents";
constexpr char kManifestsName[] = "manifests";
constexpr char kDueName[] = "command-is-due";
constexpr char kRemovedName[] = "removed";

bool is_id(std::string_view name) {
  return name.size() == 40 && name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string folder_name(const std::string& id) {
  return node_in(kContentsName, id);
}

std::string parent_of(const std::string& name) {
  return name.contains('/') ? name.substr(0, name.rfind('/')) : "";
}

}  // namespace

std::string Store::folder_of(const std::string& id) const {
  return files_->path_of(folder_name(id));
}

std::string Store::path_of(const Manifest& manifest) const {
  return node_in(folder_of(manifest.id), manifest.name);
}

std::vector<std::string> Store::stored() const {
  std::set<std::pair<int64_t, std::string>, std::greater<>> by_time;
  for (const std::string& id : files_->list(kContentsName)) {
    if (is_id(id)) by_time.emplace(files_->status(folder_name(id)).value_or(FileStatus()).modified_ns, id);
  }
  std::vector<std::string> ids;
  ids.reserve(by_time.size());
  for (const auto& [time, id] : by_time) ids.push_back(id);
  return ids;
}

std::string Store::linked() const {
  const std::string folder = parent_of(files_->read_link(kLinkName));
  const std::string id = folder.substr(folder.rfind('/') + 1);
  return is_id(id) ? id : "";
}

bool Store::command_is_due() const {
  return files_->status(kDueName).has_value();
}

Store::Stamp Store::stamp(const Manifest& manifest) const {
  Stamp stamp;
  stamp.reserve(manifest.files.size() + 1);
  if (auto& folder = stamp.emplace_back(files_->status(folder_name(manifest.id)))) {
    folder = FileStatus{.inode = folder->inode, .created_ns = folder->created_ns};  // link() changes its time
  }
  for (const Manifest::File& file : manifest.files) {
    stamp.push_back(files_->status(node_in(folder_name(manifest.id), file.path)));
  }
  return stamp;
}

std::map<std::string, Bytes> Store::saved_manifests() const {
  std::map<std::string, Bytes> torrents;
  for (const std::string& version : files_->list(kManifestsName)) {
    if (check_version(version)) torrents[version] = files_->read(node_in(kManifestsName, version));
  }
  return torrents;
}

Result<> Store::add(const Manifest& manifest) const {
  if (files_->status(folder_name(manifest.id))) return {};
  if (const auto room = files_->free_bytes(); room && *room < manifest.size) {
    return fail(ErrorKind::no_space,
                fmt::format("not enough disk space in {}: {} needed", files_->path_of(""), size_text(manifest.size)));
  }
  return files_->make_directories(folder_name(manifest.id));
}

Result<> Store::link(const Manifest& manifest) const {
  const std::string next = "current.new";
  Result<> done = files_->remove(next);
  if (done) done = files_->make_link(next, node_in(folder_name(manifest.id), manifest.name));
  if (done) done = files_->rename(next, kLinkName);
  if (!done) return done;
  files_->touch(folder_name(manifest.id));  // for stored()
  return files_->sync_directory("");
}

Result<> Store::set_command_is_due(bool due) const {
  const Result<> done = due ? files_->write(kDueName, "") : files_->remove(kDueName);
  return done ? files_->sync_directory("") : done;
}

Result<> Store::save_manifest(const std::string& version, const Manifest& manifest) const {
  const std::string next = node_in(kManifestsName, ".new");
  Result<> done = files_->make_directories(kManifestsName);
  if (done) done = files_->write(next, manifest.torrent);
  if (done) done = files_->rename(next, node_in(kManifestsName, version));
  if (done) done = files_->sync_directory(kManifestsName);
  return done ? files_->sync_directory("") : done;
}

Result<> Store::forget_manifest(const std::string& version) const {
  return files_->remove(node_in(kManifestsName, version));
}

Result<> Store::remove(const std::string& id) const {
  const auto status = files_->status(folder_name(id));
  if (!status) return {};
  if (auto made = files_->make_directories(kRemovedName); !made) return made;
  // The same content may be removed again while it is still being deleted.
  return files_->rename(folder_name(id), fmt::format("{}/{}.{}", kRemovedName, id, status->inode));
}

Result<Store::Stamp> Store::seal(const Manifest& manifest) const {
  std::set<std::string> directories = {""};
  for (const Manifest::File& file : manifest.files) {
    const std::string name = node_in(folder_name(manifest.id), file.path);
    const auto status = files_->status(name);
    Result<> done;
    if (!status && file.size == 0) {  // empty files have no pieces, so nothing has made them yet
      done = files_->make_directories(parent_of(name));
      if (done) done = files_->write(name, "");
    } else if (status && status->size < file.size) {
      done = fail(ErrorKind::corrupt, files_->path_of(name) + " was truncated after it was verified");
    }
    // No hash covers what was appended, so that is cut off.
    if (done) done = files_->finish_file(name, file.size, file.executable);
    if (!done) return std::unexpected(std::move(done.error()));
    std::string above = parent_of(name);
    while (directories.insert(above).second) above = parent_of(above);
  }
  for (const std::string& directory : directories) {
    if (auto synced = files_->sync_directory(directory); !synced) return std::unexpected(std::move(synced.error()));
  }
  return stamp(manifest);
}

void Store::delete_removed() const {
  for (const std::string& name : files_->list(kRemovedName)) {
    if (is_id(name.substr(0, name.find('.')))) (void)files_->remove(node_in(kRemovedName, name));
  }
}

}  // namespace conclave::rollout
