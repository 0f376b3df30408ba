// The directory of a store on a simulated disk, which has one level of directories and no symbolic links.
//
// Each directory of the store is a directory of the disk that is named after its path, and exists as long as a marker
// file stands for it in its parent. A link is a file that holds its target. So each directory is synced on its own, and
// every change passes the disk's faults.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/rollout/contents/local_files.h"
#include "env/world.h"
#include "sim/rollout/record.h"

namespace conclave::sim::rollout {

// The name on the disk of a file, link or marker of the store.
std::string disk_name(const std::string& name);
// Reads a file or link without touching the disk. `durable`: as a power cut would leave it.
std::optional<Bytes> peek(Disk& disk, const std::string& name, bool durable = false);

class StoreFiles final : public shipped::LocalFiles {
 public:
  StoreFiles(const env::World& env, Disk& disk) : clock_(env.clock), files_(env.files), disk_(disk) {}

  std::string path_of(const std::string& name) const override { return name; }
  // A hash of a file's bytes takes the place of its modification time.
  std::optional<shipped::FileStatus> status(const std::string& name) override;
  std::vector<std::string> list(const std::string& directory) override;
  Bytes read(const std::string& name) override { return peek(disk_, name).value_or(""); }
  std::string read_link(const std::string& name) override { return read(name); }
  std::optional<uint64_t> free_bytes() override { return disk_.free_bytes(); }

  Result<> make_directories(const std::string& name) override;
  Result<> write(const std::string& name, BytesView bytes) override;
  Result<> make_link(const std::string& name, const std::string& target) override { return write(name, target); }
  Result<> rename(const std::string& from, const std::string& to) override {
    return files_.rename(disk_name(from), disk_name(to));
  }
  Result<> remove(const std::string& name) override {
    return peek(disk_, name) ? files_.remove(disk_name(name)) : Result<>();
  }
  void touch(const std::string& directory) override;
  Result<> finish_file(const std::string& name, uint64_t size, bool executable) override;
  Result<> sync_directory(const std::string& directory) override;

  // Writes a part of a file of `size` bytes, which it creates if necessary, and does not sync it.
  Result<> write_at(const std::string& name, uint64_t size, uint64_t offset, BytesView bytes);

 private:
  const env::Clock& clock_;
  env::Files& files_;
  Disk& disk_;
};

}  // namespace conclave::sim::rollout
