#include "frontend/etcd/calls/snapshot.h"

#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "state/keys/lease_walk.h"
#include "state/keys/read/range.h"
#include "wire/bolt/layout.h"
#include "wire/bolt/sha256.h"
#include "wire/bolt/writer.h"

namespace conclave::frontend::etcd {
namespace {

api::StoredRole stored_form(const std::string& name, const keys::Users::Role& role) {
  return {name, role};
}

api::StoredUser stored_form(const std::string& name, const keys::Users::User& user) {
  return {name, user.password, {user.roles.begin(), user.roles.end()}, api::UserOptions()};
}

// The file is written twice from the same moment of the keyspace: first to learn its head, then to send it.
class SnapshotFile {
 public:
  SnapshotFile(const keys::Keyspace& keyspace, uint64_t log_index)
      : keyspace_(keyspace),
        revision_(keyspace.revision()),
        log_index_(log_index),
        first_change_(keyspace.first_change_of(revision_)),
        end_of_changes_(keyspace.end_of_revisions()),
        lease_count_(keyspace.leases().size()),
        walk_(keyspace) {}

  keys::Pin pin() const { return keyspace_.pin(first_change_); }
  size_t scratch_bytes() const { return keys_.scratch_bytes() + lease_count_ * sizeof(keys::GrantRequest); }
  size_t bytes() const { return (64 << 10) + accounts_.bytes + (walk_ ? walk_->bytes() : 0); }

  // Each returns true when it is complete.
  bool prepare(Budget& budget);
  bool send_next(Call& call, Budget& budget);

 private:
  enum class Stage : uint8_t { roles, users, keys, deletions, leases };
  struct Pass {
    bolt::Writer writer;
    Stage stage = Stage::roles;
    int64_t revision = 0;  // of the last record
    int64_t place = 0;
    uint64_t next = 0;  // of the changes, leases, roles or users
  };
  using Records = std::deque<std::pair<std::string, Bytes>>;
  struct Accounts {
    uint64_t revision = 0;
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
  const int64_t revision_;
  const uint64_t log_index_;
  const uint64_t first_change_, end_of_changes_;  // of that revision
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
  bolt::Sha256 hash_;
};

bool SnapshotFile::prepare(Budget& budget) {
  size_t looked_at = 0;
  if (!collect_accounts(budget) || !collect_leases(budget)) return false;
  if (are_sorted_ = are_sorted_ || keys_.prepare(budget, &looked_at); !are_sorted_) return false;
  if (!write(budget)) return pass_.writer.take(), false;
  head_ = pass_.writer.finish();
  left_ = pass_.writer.size();
  pass_ = {};
  return true;
}

bool SnapshotFile::collect_leases(Budget& budget) {
  for (; walk_ && !budget.is_spent(); budget.spend(cost::kItem)) {
    const auto lease = walk_->next();
    if (!lease) {
      walk_.reset();
    } else if (lease->ttl_seconds != 0) {
      leases_[lease->lease < 0 ? 1 : 0].push_back(*lease);
    }
  }
  return !walk_;
}

// Users and roles have no old versions, so the copy starts again if they change between two turns.
bool SnapshotFile::collect_accounts(Budget& budget) {
  if (accounts_.are_complete) return true;
  const keys::Users& users = keyspace_.users();
  if (accounts_.revision != users.revision()) accounts_ = {.revision = users.revision()};
  const auto collect = [&](const auto& named, Records& records) {
    for (auto at = records.empty() ? named.begin() : named.upper_bound(records.back().first); at != named.end(); ++at) {
      if (budget.is_spent()) return false;
      Bytes& value = records.emplace_back(at->first, Bytes()).second;
      api::write_protobuf(stored_form(at->first, at->second), &value);
      accounts_.bytes += sizeof(Records::value_type) + at->first.size() + value.capacity();
      budget.spend(cost::kUpdate + 2 * value.size() * cost::kByte);
    }
    return true;
  };
  accounts_.are_complete = collect(users.roles(), accounts_.roles) && collect(users.users(), accounts_.users);
  return accounts_.are_complete;
}

bool SnapshotFile::send_next(Call& call, Budget& budget) {
  const bool is_last = write(budget);
  if (is_last) pass_.writer.finish();
  Bytes blob = std::exchange(head_, {}) + pass_.writer.take();
  hash_.add(blob);
  left_ -= blob.size();
  if (!blob.empty()) call.send(api::SnapshotResponse{left_, std::move(blob)});
  if (is_last) call.send(api::SnapshotResponse{0, hash_.finish()});
  return is_last;
}

// The last revision is the compacted one, from which a watch may still start. So its deletions belong in the file.
bool SnapshotFile::write(Budget& budget) {
  if (pass_.stage == Stage::roles) {
    if (!write_records(accounts_.roles, budget)) return false;
    end_bucket("authRoles", Stage::users);
  }
  if (pass_.stage == Stage::users) {
    if (!write_records(accounts_.users, budget)) return false;
    end_bucket("authUsers", Stage::keys);
  }
  if (pass_.stage == Stage::keys) {
    if (!keys_.read(budget, [&](const keys::Entry& entry) { add_version(entry, budget); })) return false;
    pass_.stage = Stage::deletions;
    pass_.next = first_change_;
  }
  if (pass_.stage == Stage::deletions) {
    for (; pass_.next < end_of_changes_; ++pass_.next, budget.spend(cost::kStep)) {
      if (budget.is_spent()) return false;
      const keys::Version& change = keyspace_.change(pass_.next);
      const bool is_gone = change.is_deletion() && change.key->at({.revision = revision_}) == nullptr;
      if (is_gone) add_version(change.entry(), budget);
    }
    end_bucket("key", Stage::leases);
  }
  for (const size_t positive = leases_[0].size(); pass_.next < positive + leases_[1].size(); ++pass_.next) {
    if (budget.is_spent()) return false;
    const keys::GrantRequest& lease =
        pass_.next < positive ? leases_[0][pass_.next] : leases_[1][pass_.next - positive];
    Bytes value;
    api::write_protobuf(api::StoredLease{lease.lease, lease.ttl_seconds}, &value);
    pass_.writer.add(bolt::number_key(lease.lease), value);
    budget.spend(2 * cost::kItem);
  }
  end_file();
  return true;
}

void SnapshotFile::end_bucket(std::string_view name, Stage next) {
  pass_.writer.end_bucket(name);
  pass_.stage = next;
  pass_.next = 0;
}

bool SnapshotFile::write_records(const Records& records, Budget& budget) {
  for (; pass_.next < records.size(); ++pass_.next) {
    if (budget.is_spent()) return false;
    const auto& [name, value] = records[pass_.next];
    pass_.writer.add(name, value);
    budget.spend(cost::kUpdate + 2 * value.size() * cost::kByte);
  }
  return true;
}

void SnapshotFile::add_version(const keys::Entry& entry, Budget& budget) {
  pass_.place = std::exchange(pass_.revision, entry.mod_revision) == entry.mod_revision ? pass_.place + 1 : 0;
  Bytes key = bolt::revision_key(entry.mod_revision, pass_.place), value;
  if (entry.version == 0) key += bolt::kDeletionMark;
  api::write_protobuf(entry, &value);
  pass_.writer.add(key, value);
  budget.spend(cost::kUpdate + 2 * value.size() * cost::kByte);
}

// etcd creates all other buckets when it starts, but its restore expects those of the members.
void SnapshotFile::end_file() {
  bolt::Writer& writer = pass_.writer;
  for (const std::string_view bucket : {"lease", "members", "members_removed"}) writer.end_bucket(bucket);
  writer.add("consistent_index", bolt::number_key(static_cast<int64_t>(log_index_)));
  for (const std::string_view key : {"finishedCompactRev", "scheduledCompactRev"}) {
    writer.add(key, bolt::revision_key(revision_, 0));
  }
  writer.end_bucket("meta");
}

}  // namespace

void send_snapshot(Cell& cell, LongAnswers& long_answers, const CallPtr& call) {
  const bool is_admitted = cell.admits(*call, /*as_root=*/true);
  for (const auto operation : {audit::Operation::backup, audit::Operation::get_keys})
    cell.record(*call, operation, {}, api::status_of(is_admitted ? keys::Code::ok : keys::Code::permission_denied));
  if (!is_admitted) return;
  const auto file = std::make_shared<SnapshotFile>(cell.keyspace(), cell.context().replica.status().applied.value);
  long_answers.send(call, {.name = "etcd snapshot",
                           .pin = file->pin(),
                           .bytes = file->bytes(),
                           .scratch_bytes = file->scratch_bytes(),
                           .grown_bytes = [file] { return file->bytes(); },
                           .prepare = [file](Budget& budget) { return file->prepare(budget); },
                           .send_next = [file, call](Budget& budget) { return file->send_next(*call, budget); }});
}

}  // namespace conclave::frontend::etcd
