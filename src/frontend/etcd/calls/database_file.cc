#include "frontend/etcd/calls/database_file.h"

#include "wire/bolt/layout.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/stored.h"

namespace conclave::frontend::etcd {
namespace {

namespace api = wire::etcd;

api::StoredRole stored_form(const std::string& name, const keys::Users::Role& role) {
  return {name, role};
}

api::StoredUser stored_form(const std::string& name, const keys::Users::User& user) {
  return {name, user.password, {user.roles.begin(), user.roles.end()}, api::UserOptions()};
}

}  // namespace

bool DatabaseFile::prepare(Budget& budget) {
  size_t looked_at = 0;
  if (!collect_accounts(budget) || !collect_leases(budget)) return false;
  if (are_sorted_ = are_sorted_ || keys_.prepare(budget, &looked_at); !are_sorted_) return false;
  if (!write(budget)) return pass_.writer.take(), false;
  head_ = pass_.writer.finish();
  left_ = pass_.writer.size();
  pass_ = {};
  return true;
}

bool DatabaseFile::collect_leases(Budget& budget) {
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
bool DatabaseFile::collect_accounts(Budget& budget) {
  if (accounts_.are_complete) return true;
  const keys::Users& users = keyspace_.users();
  if (accounts_.revision != users.revision())
    accounts_ = {.revision = users.revision(), .are_enabled = users.enabled()};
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

Bytes DatabaseFile::next(Budget& budget) {
  if (write(budget)) pass_.writer.finish();
  Bytes bytes = std::exchange(head_, {}) + pass_.writer.take();
  left_ -= bytes.size();
  return bytes;
}

// A watch may still start from the compacted revision, so its deletions belong in the file.
bool DatabaseFile::write(Budget& budget) {
  if (pass_.stage == Stage::auth) {
    if (extras_.keeps_authentication) {
      pass_.writer.add("authEnabled", Bytes(1, accounts_.are_enabled ? '\1' : '\0'));
      pass_.writer.add("authRevision", bolt::number_key(static_cast<int64_t>(accounts_.revision)));
    }
    end_bucket("auth", Stage::roles);
  }
  if (pass_.stage == Stage::roles) {
    if (!write_records(accounts_.roles, budget)) return false;
    end_bucket("authRoles", Stage::users);
  }
  if (pass_.stage == Stage::users) {
    if (!write_records(accounts_.users, budget)) return false;
    end_bucket("authUsers", Stage::keys);
  }
  if (pass_.stage == Stage::keys) {
    if (!keys_.read(keys::Need::value, budget, [&](const keys::Entry& entry) { add_version(entry, budget); }))
      return false;
    pass_.stage = Stage::changes;
    pass_.next = first_change_;
  }
  if (pass_.stage == Stage::changes) {
    for (Bytes buffer; pass_.next < end_of_changes_; ++pass_.next, budget.spend(cost::kStep)) {
      if (budget.is_spent()) return false;
      const keys::Version& change = keyspace_.change(pass_.next);
      const bool is_gone = change.is_deletion() && change.key->at({.revision = revision_}) == nullptr;
      if (is_gone || change.mod_revision > revision_) add_version(keyspace_.entry_of(change, &buffer, budget), budget);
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

void DatabaseFile::end_bucket(std::string_view name, Stage next) {
  pass_.writer.end_bucket(name);
  pass_.stage = next;
  pass_.next = 0;
}

bool DatabaseFile::write_records(const Records& records, Budget& budget) {
  for (; pass_.next < records.size(); ++pass_.next) {
    if (budget.is_spent()) return false;
    const auto& [name, value] = records[pass_.next];
    pass_.writer.add(name, value);
    budget.spend(cost::kUpdate + 2 * value.size() * cost::kByte);
  }
  return true;
}

void DatabaseFile::add_version(const keys::Entry& entry, Budget& budget) {
  pass_.place = std::exchange(pass_.revision, entry.mod_revision) == entry.mod_revision ? pass_.place + 1 : 0;
  Bytes key = bolt::revision_key(entry.mod_revision, pass_.place), value;
  if (entry.version == 0) key += bolt::kDeletionMark;
  api::write_protobuf(entry, &value);
  pass_.writer.add(key, value);
  budget.spend(cost::kUpdate + 2 * value.size() * cost::kByte);
}

// etcd creates all other buckets when it starts, but its restore expects those of the members.
void DatabaseFile::end_file() {
  bolt::Writer& writer = pass_.writer;
  writer.end_bucket("lease");
  for (const auto& [id, member] : extras_.members) writer.add(id, member);
  for (const std::string_view bucket : {"members", "members_removed"}) writer.end_bucket(bucket);
  if (!extras_.conf_state.empty()) writer.add("confState", extras_.conf_state);
  writer.add("consistent_index", bolt::number_key(static_cast<int64_t>(extras_.index)));
  for (const std::string_view key : {"finishedCompactRev", "scheduledCompactRev"}) {
    writer.add(key, bolt::revision_key(revision_, 0));
  }
  if (extras_.term != 0) writer.add("term", bolt::number_key(static_cast<int64_t>(extras_.term)));
  writer.end_bucket("meta");
}

}  // namespace conclave::frontend::etcd
