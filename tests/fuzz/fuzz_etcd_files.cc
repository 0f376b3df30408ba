// What `conclave etcd server` reads before its replica runs: etcd's WAL and database, the fence, and the reports of the
// other members. Files are built from any records, so that their checksums hold, and are then edited.
#include "input.h"
#include "services/etcd/core/agreement.h"
#include "services/etcd/core/json_fields.h"
#include "services/etcd/core/replay.h"
#include "services/etcd/core/testing/etcd_files.h"
#include "state/keys/testing/master.h"

namespace conclave::fuzz {
namespace {

using namespace takeover;
using takeover::testing::protobuf;

Bytes edited(Input& in, Bytes bytes) {
  while (!bytes.empty() && in.below(8) == 7) {
    const size_t at = in.below(bytes.size());
    in.flag() ? bytes.replace(at, in.below(16), in.bytes()) : bytes.replace(at, 1, 1, static_cast<char>(in.byte()));
  }
  return bytes;
}

int64_t number(Input& in) {
  return static_cast<int64_t>(in.number());
}

Bytes key(Input& in) {
  return Bytes(in.below(3), 'k');
}

Member any_member(Input& in) {
  Member member = takeover::testing::member(1 + in.below(4));
  member.is_learner = in.below(4) == 3;
  return member;
}

Bytes database_file(Input& in) {
  takeover::testing::Buckets buckets;
  int64_t revision = 1;
  for (size_t records = in.below(16); records > 0; --records) {
    const auto add = [&](const char* bucket, const Bytes& name, const Bytes& value) {
      buckets[bucket][edited(in, name)] = edited(in, value);
    };
    const int64_t id = number(in);
    const size_t kind = in.below(12);
    if (kind < 4) {
      revision = kind == 3 ? id : static_cast<int64_t>(static_cast<uint64_t>(revision) + in.below(2));
      const keys::KeyValue version{key(in), number(in), revision, number(in), "v", number(in)};
      add("key", bolt::revision_key(revision, std::ssize(buckets["key"])) + (kind == 2 ? "t" : ""), protobuf(version));
    }
    if (kind == 4) add("lease", bolt::number_key(id), protobuf(api::StoredLease{id, number(in)}));
    if (kind == 5) add("meta", "consistent_index", bolt::number_key(id));
    if (kind == 6) add("meta", "finishedCompactRev", bolt::revision_key(id, 0));
    if (kind == 7) add("auth", "authEnabled", "\1");
    if (kind == 8) add("authUsers", key(in), protobuf(api::StoredUser{key(in), "hash", {key(in)}, {}}));
    if (kind == 9) add("authRoles", key(in), protobuf(api::StoredRole{key(in), {{keys::Access::write, key(in), {}}}}));
    if (kind == 10) add("members", key(in), json_text(to_json(any_member(in))));
    if (kind == 11) add(in.flag() ? "alarm" : "members_removed", "2", "");
  }
  return edited(in, takeover::testing::database_with(buckets));
}

Bytes raft_request(Input& in) {
  api::RaftRequest request;
  request.header.user = key(in);
  const keys::Request::Body body = keys::testing::Draw(in).request(static_cast<int64_t>(in.below(16)));
  if (const auto* txn = std::get_if<keys::TxnRequest>(&body)) request.txn = *txn;
  if (std::holds_alternative<keys::GrantRequest>(body)) request.lease_grant = {number(in), number(in)};
  if (std::holds_alternative<keys::RevokeRequest>(body)) request.lease_revoke = {number(in)};
  if (std::holds_alternative<keys::CompactRequest>(body)) request.compaction = {number(in)};
  return protobuf(request);
}

Bytes wal_file(Input& in) {
  takeover::testing::WalFile file;
  uint64_t index = 0;
  while (!in.empty() && file.bytes.size() < 8192) {
    const size_t kind = in.below(10);
    index = kind == 5 ? in.number() : index + (kind < 5 ? 1 : 0);
    if (kind < 4) file.add(api::RaftEntry{0, in.number(), index, edited(in, raft_request(in))});
    if (kind == 4) {
      const Member member = any_member(in);
      const std::string context = edited(in, json_text(to_json(member)));
      const api::ConfChange change{static_cast<api::ConfChangeType>(in.below(5)), member.id, context};
      file.add(api::RaftEntry{1, in.number(), index, edited(in, protobuf(change))});
    }
    if (kind == 6) file.add(api::HardState{in.number(), in.number()});
    if (kind == 7) file.add(api::WalSnapshot{in.number(), in.number(), {{{in.number()}, {in.number()}}}});
    if (kind == 8) file.add(static_cast<api::WalType>(in.below(7)), in.bytes());
    if (kind == 9) break;
  }
  return edited(in, file.bytes);
}

void read_directory(Input& in) {
  const Bytes database_bytes = database_file(in), wal = wal_file(in);
  const auto file = bolt::Reader::open(database_bytes);
  const auto log = read_wal(std::array<BytesView, 1>{wal});
  if (!file || !log) return;
  const auto database = read_database(*file);
  if (!database) return;
  const Members members = current_members(*log, *database);
  require(members_from(to_json(members)) == members, "the others can read the members");
  static_cast<void>(log->ends_of_terms());
  std::vector<Bytes> borrowed = log->lend(in.number(), in.number());
  for (Bytes& entry : borrowed) entry = edited(in, entry);
  keys::Keyspace keyspace, copy;
  if (!load_keyspace(*file, *database, 1 << 20, keyspace)) return;
  if (!log->entries.empty())
    static_cast<void>(replay(log->with(borrowed), *database, log->entries.back().index, keyspace));
  require(keys::testing::load(copy, keys::testing::snapshot_of(keyspace)) && copy.digest() == keyspace.digest(),
          "the first state survives a snapshot");
}

Members some_members(Input& in) {
  Members members;
  for (uint8_t id = 1; id <= 3; ++id) {
    if (in.below(8) == 7) continue;
    members.push_back(takeover::testing::member(id));
    members.back().replica = id;
    members.back().is_learner = in.below(8) == 7;
    members.back().has_joined = in.flag();
  }
  return members;
}

std::optional<Report> report_of(Input& in, uint64_t member) {
  Report report{.stage = static_cast<Stage>(in.below(3)), .member = member, .members = some_members(in)};
  for (uint64_t* field : {&report.plan, &report.nonce, &report.term, &report.committed, &report.applied})
    *field = in.number();
  while (in.flag()) report.ends_of_terms[in.number()] = in.number();
  report.serves = in.flag();
  report.entries.resize(in.below(3), key(in));
  report.passwords[key(in)] = key(in);
  if (in.flag()) report.digest = in.number();
  auto decoded = decode_report(edited(in, encode(report)));
  if (decoded) require(encode(decode_report(encode(*decoded)).value()) == encode(*decoded), "a report survives");
  return decoded;
}

void meet(Input& in) {
  auto own = report_of(in, 1);
  if (!own || find(own->members, own->member) == nullptr) return;
  Heard heard;
  for (const uint64_t id : {2U, 3U}) {
    if (auto report = report_of(in, id)) heard[takeover::testing::member(id).peer().text()] = *report;
  }
  Step next = next_step(*own, heard, static_cast<Origin>(in.below(3)));
  if (const auto* prepare = std::get_if<step::Prepare>(&next)) {
    own->round = prepare->round;
    for (auto& [url, report] : heard) report->round = prepare->round;
    next = next_step(*own, heard, Origin::usual);
  }
  const auto* fence = std::get_if<step::Fence>(&next);
  if (fence == nullptr) return;
  const Bytes file = encode(Record{.member = own->member, .members = fence->plan.members, .plan = fence->plan});
  require(decode_record(file).value().plan->hash() == fence->plan.hash(), "the plan in a fence can be read");
  static_cast<void>(decode_record(edited(in, write_fence(edited(in, Bytes(read_fence(file).value()))))));
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  conclave::fuzz::Input in(data, size);
  in.below(3) == 0 ? conclave::fuzz::meet(in) : conclave::fuzz::read_directory(in);
  return 0;
}
