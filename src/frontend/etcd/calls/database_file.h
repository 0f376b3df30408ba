// Writes the current keys, leases and users as etcd's database (docs/internals/formats/etcd_files.md), in slices. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "state/keys/read/lease_walk.h"
#include "state/keys/read/range.h"
#include "wire/bolt/writer.h"

namespace conclave::frontend::etcd {

// The file is written twice from the same moment of the keyspace: first to learn its head, then to send it.
class DatabaseFile {
 public:
  struct Extras {
    uint64_t index = 0;
    bool keeps_authentication = false;
    int64_t history_from = INT64_MAX;  // The file is compacted at this revision, or the nearest possible one.
    // A snapshot has none of these, because etcd's restore writes its own.
    uint64_t term = 0;
    std::string conf_state = {};
    std::map<std::string, std::string> members = {};
  };

  DatabaseFile(const keys::Keyspace& keyspace, Extras extras)
      : keyspace_(keyspace),
        revision_(std::min(std::max({extras.history_from, keyspace.compacted(), int64_t{1}}), keyspace.revision())),
        extras_(std::move(extras)),
        first_change_(keyspace.first_change_of(revision_)),
        end_of_changes_(keyspace.end_of_revisions()),
        lease_count_(keyspace.leases().size()),
        walk_(keyspace) {}

  keys::Pin pin() const { return keyspace_.pin(first_change_); }
  size_t scratch_bytes() const { return keys_.scratch_bytes() + lease_count_ * sizeof(keys::GrantRequest); }
  size_t bytes() const { return (64 << 10) + accounts_.bytes + (walk_ ? walk_->bytes() : 0); }

  // Returns true when it is complete.
  bool prepare(Budget& budget);
  // REQUIRES of both: prepare() is complete. The next bytes of the file may be none.
  Bytes next(Budget& budget);
  uint64_t bytes_left() const { return left_; }

 private:
  enum class Stage : uint8_t { auth, roles, users, keys, changes, leases };
  struct Pass {
    bolt::Writer writer;
    Stage stage = Stage::auth;
    int64_t revision = 0;  // of the last record
    int64_t place = 0;
    uint64_t next = 0;  // of the changes, leases, roles or users
  };
  using Records = std::deque<std::pair<std::string, Bytes>>;
  struct Accounts {
    uint64_t revision = 0;
    bool are_enabled = false;
    Records roles = {}, users = {};
    size_t bytes = 0;
    bool are_complete = false;
  };

  bool collect_leases(Budget& budget);
  bool collect_accounts(Budget& budget);
  bool write_records(const Records& records, Budget& budget);
  void end_bucket(std::string_view name, Stage next);
  bool write(Budget& budget);
  void add_version(const keys::Entry& entry, Budget& budget);
  void end_file();

  const keys::Keyspace& keyspace_;
  const int64_t revision_;  // at which the file is compacted
  const Extras extras_;
  const uint64_t first_change_, end_of_changes_;  // from that revision on
  const size_t lease_count_;
  const keys::RangeRequest request_{.key = Bytes(keys::Span::kToTheEnd),
                                    .range_end = Bytes(keys::Span::kToTheEnd),
                                    .sort_target = keys::SortTarget::mod};
  keys::RangeResponse counts_;
  keys::Range keys_{keyspace_, request_, {.revision = revision_}, &counts_};
  bool are_sorted_ = false;
  std::optional<keys::LeaseWalk> walk_;
  std::array<std::deque<keys::GrantRequest>, 2> leases_;  // as bytes, negative IDs sort after the others
  Accounts accounts_;
  Pass pass_;
  Bytes head_;  // until it is sent
  uint64_t left_ = 0;
};

}  // namespace conclave::frontend::etcd
