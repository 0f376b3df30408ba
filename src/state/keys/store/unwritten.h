// The versions that a running snapshot has yet to write: first the base in the order of keys, and then the history.
// The sweep continues meanwhile, and offers each version that it drops to retain(). So a snapshot holds no version that
// it has written already, and none that is newer than itself. If a version becomes a delta against such a newer
// one, the snapshot also keeps its former compressed value. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "base/work/discarded.h"
#include "state/keys/census.h"
#include "state/keys/packing/values.h"
#include "state/keys/version.h"

namespace conclave::keys {

class Unwritten {
 public:
  // The keyspace at the time when the snapshot began.
  struct Extent {
    int64_t base_revision = 0;
    int64_t last_revision = 0;
    uint32_t imports = 0;
    uint64_t first_change = 0;
    uint64_t end_of_changes = 0;
    bool is_packed = false;  // The snapshot may have compressed values.
  };
  // Returns true if it wants no more versions for now.
  using Take = absl::FunctionRef<bool(const Version&)>;

  // `garbage` gets the versions that are still retained at the end.
  Unwritten(const Extent& extent, Values& values, Discarded& garbage);
  ~Unwritten();
  Unwritten(const Unwritten&) = delete;
  Unwritten& operator=(const Unwritten&) = delete;

  // Both continue where they stopped, and return true at the end. The versions are valid until the next sweep or
  // free_taken(). take_base() also stops after it has passed over `steps` other versions.
  bool take_base(const Index& keys, size_t steps, Take take);
  bool take_changes(absl::FunctionRef<const Version&(uint64_t position)> change_at, Take take);
  // Frees up to `count` retained versions that were taken.
  void free_taken(size_t count);

  // The sweep has removed this position from the history.
  void on_swept(uint64_t position, const Version& change);
  // The sweep has dropped the version at that position. Returns true if this object now owns it.
  bool retain(uint64_t position, Version* version);
  // This object may point to the version, so it must keep its address.
  bool refers_to(const Version& version) const {
    return !swept_.empty() && version.mod_revision >= swept_.front()->mod_revision;
  }

  // Returns the compressed value that the snapshot can take for this version, if there is one. It is valid until
  // on_written(). The bytes are empty if they are damaged.
  std::optional<PackedValue> packed_value_of(const Version& version) const;
  void on_written(const Version& version);

  uint64_t retained_bytes() const { return bytes_ + swept_.size() * sizeof(void*); }

 private:
  struct FormerValue {
    uint8_t dictionary;
    uint64_t check;
    Bytes bytes;
    uint64_t memory_bytes() const { return sizeof(VersionId) + sizeof(FormerValue) + bytes.size(); }
  };

  bool is_after_base(const Version& version) const {
    return version.mod_revision > extent_.base_revision || version.place > (Version::kImported | extent_.imports);
  }
  void keep_former_value(const Version& version);
  Key* adopt(Version* version);
  void release(Key* retained);

  const Extent extent_;
  Values& values_;
  Discarded& garbage_;

  std::optional<Bytes> next_key_{std::in_place};  // There is none after the end of the base.
  // Where the search among the versions of that key continues. Null means that none of them belongs to the base.
  std::optional<const Version*> next_version_;
  uint64_t next_change_ = extent_.first_change;
  int64_t taken_revision_ = 0;        // of the change before that one
  std::deque<const Version*> swept_;  // the changes from next_change_ on that have left the history

  // Each retained version has a key of its own, because the sweep may free the original.
  Index base_;
  absl::btree_multimap<int64_t, Key*> changes_;  // by revision
  absl::btree_map<VersionId, FormerValue> former_values_;
  uint64_t bytes_ = 0;
};

}  // namespace conclave::keys
