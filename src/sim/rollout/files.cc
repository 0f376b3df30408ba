#include "sim/rollout/files.h"

#include <algorithm>

#include "base/checksum.h"
#include "base/codec/text.h"

namespace conclave::sim::rollout {
namespace {

// A marker holds two times of this many digits: when the directory was created, and when it was touched.
constexpr size_t kTimeDigits = 16;

std::string above(const std::string& name) {
  return name.contains('/') ? name.substr(0, name.rfind('/')) : "";
}

std::string disk_directory(std::string directory) {
  std::ranges::replace(directory, '/', ':');
  return "d:" + directory;
}

Inode* entry(const Inode* directory, const std::string& name, bool durable) {
  if (directory == nullptr) return nullptr;
  const Inode::Entries& entries = durable ? directory->durable_entries : directory->entries;
  const auto found = entries.find(name);
  return found == entries.end() ? nullptr : found->second.get();
}

Inode* find_file(Disk& disk, const std::string& name, bool durable) {
  const std::string parent = above(name);
  if (!parent.empty() && find_file(disk, parent, durable) == nullptr) return nullptr;
  return entry(entry(disk.root().get(), disk_directory(parent), durable), name.substr(name.rfind('/') + 1), durable);
}

}  // namespace

std::string disk_name(const std::string& name) {
  return disk_directory(above(name)) + "/" + name.substr(name.rfind('/') + 1);
}

std::optional<Bytes> peek(Disk& disk, const std::string& name, bool durable) {
  const Inode* const file = find_file(disk, name, durable);
  if (file == nullptr) return std::nullopt;
  const Pages& pages = durable ? file->durable_content : file->content;
  return pages.read(0, pages.size());
}

std::optional<shipped::FileStatus> StoreFiles::status(const std::string& name) {
  const auto bytes = peek(disk_, name);
  if (!bytes) return std::nullopt;
  if (entry(disk_.root().get(), disk_directory(name), false) == nullptr) {
    return shipped::FileStatus{.size = bytes->size(), .modified_ns = static_cast<int64_t>(xxh3_64(*bytes))};
  }
  const auto time = [&](size_t at) {
    return parse_number<int64_t>(bytes->substr(std::min(at, bytes->size()), kTimeDigits)).value_or(0);
  };
  return shipped::FileStatus{.created_ns = time(0), .modified_ns = time(kTimeDigits)};
}

std::vector<std::string> StoreFiles::list(const std::string& directory) {
  std::vector<std::string> names;
  const Inode* const found = entry(disk_.root().get(), disk_directory(directory), false);
  if (found == nullptr || !peek(disk_, directory)) return names;
  for (const auto& [name, inode] : found->entries) names.push_back(name);
  return names;
}

Result<> StoreFiles::make_directories(const std::string& name) {
  const std::string directory = disk_directory(name);
  if (name.empty() ? entry(disk_.root().get(), directory, true) != nullptr : peek(disk_, name).has_value()) return {};
  Result<> done = name.empty() ? Result<>() : make_directories(above(name));
  if (done) done = files_.make_directory(directory);
  if (done) done = files_.sync_directory("");
  // A former directory of this name may have left its files.
  for (const std::string& left : files_.list(directory).value_or(std::vector<std::string>())) {
    if (done) done = files_.remove(fmt::format("{}/{}", directory, left));
  }
  if (done) done = files_.sync_directory(directory);
  return done && !name.empty() ? write(name, fmt::format("{0:0{1}}{0:0{1}}", clock_.wall_ms(), kTimeDigits)) : done;
}

Result<> StoreFiles::write(const std::string& name, BytesView bytes) {
  const auto file = files_.open(disk_name(name), env::Files::Open::create_or_truncate);
  if (!file) return std::unexpected(file.error());
  return bytes.empty() ? (*file)->sync() : (*file)->write_and_sync(0, bytes);
}

Result<> StoreFiles::write_at(const std::string& name, uint64_t size, uint64_t offset, BytesView bytes) {
  if (auto made = make_directories(above(name)); !made) return made;
  const auto file =
      files_.open(disk_name(name), peek(disk_, name) ? env::Files::Open::read_write : env::Files::Open::create_new);
  if (!file) return std::unexpected(file.error());
  const Result<> sized = (*file)->size() == size ? Result<>() : (*file)->resize(size);
  return sized ? (*file)->write_at(offset, bytes) : sized;
}

void StoreFiles::touch(const std::string& directory) {
  if (const auto marker = files_.open(disk_name(directory), env::Files::Open::read_write)) {
    (void)(*marker)->write_at(kTimeDigits, fmt::format("{:0{}}", clock_.wall_ms(), kTimeDigits));
  }
}

Result<> StoreFiles::finish_file(const std::string& name, uint64_t /*size*/, bool /*executable*/) {
  Inode* const inode = find_file(disk_, name, false);
  if (inode == nullptr) return fail(ErrorKind::not_found, name + ": no such file");
  const auto file = files_.open(disk_name(name), env::Files::Open::read_write);
  if (!file) return std::unexpected(file.error());
  Result<> synced = (*file)->sync();
  if (!synced) inode->content = inode->durable_content;
  return synced;
}

Result<> StoreFiles::sync_directory(const std::string& directory) {
  return files_.sync_directory(disk_directory(directory));
}

}  // namespace conclave::sim::rollout
