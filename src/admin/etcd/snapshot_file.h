// An etcd snapshot file as the source of an import. It answers the calls that an import makes of a running etcd.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "admin/etcd/failure.h"
#include "os/files/mapped_file.h"
#include "wire/bolt/reader.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/methods.h"

namespace conclave::cli::etcd_import {

class SnapshotFile {
 public:
  // Checks the whole file, and indexes its keys. Their values stay in the file.
  static Result<std::unique_ptr<SnapshotFile>> open(const std::string& path);

  // The request and the response are JSON.
  Bytes answer(api::Method method, BytesView request) const;
  // A copy of etcd's database file has none.
  bool has_checksum() const { return has_checksum_; }
  // By user name. Users who cannot log in with a password are absent.
  const std::map<std::string, std::string>& password_hashes() const { return password_hashes_; }

 private:
  explicit SnapshotFile(os::MappedFile file) : file_(std::move(file)) {}

  Result<> load();
  Result<> load_keys(const bolt::Reader& reader);
  keys::RangeResponse range(const keys::RangeRequest& request) const;

  const os::MappedFile file_;
  bool has_checksum_ = false;
  int64_t revision_ = 1;
  std::map<Bytes, BytesView> keys_;  // with the record of their newest version
  std::map<int64_t, int64_t> ttls_;
  std::map<std::string, std::vector<std::string>> users_;
  std::map<std::string, std::string> password_hashes_;
  std::map<std::string, std::vector<keys::Permission>> roles_;
};

}  // namespace conclave::cli::etcd_import
