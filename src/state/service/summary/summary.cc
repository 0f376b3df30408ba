#include "state/service/summary/summary.h"

#include <fmt/format.h>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "state/keys/snapshot/loader.h"
#include "state/service/service_state.h"
#include "state/service/snapshot_records.h"
#include "state/service/summary/name_sums.h"
#include "state/tree/path.h"
#include "state/txn/cell_record.h"

namespace conclave::state {
namespace {

std::unexpected<Error> damaged(std::string message) {
  return fail(ErrorKind::corrupt, std::move(message));
}

// One reading of the stream.
class SummaryPass {
 public:
  // What all passes share.
  struct Findings {
    size_t names_max = 0;
    snapshot::Header header = {};
    std::optional<NameSums> names = {};
    absl::flat_hash_map<uint64_t, uint64_t> acl_hashes = {};
  };

  SummaryPass(Findings& findings, bool adds) : findings_(findings), adds_(adds) {}

  Result<> run(const ReadSnapshot& read) {
    const auto take_record = [this](snapshot::Record type, BytesView body) { return take(type, body); };
    const auto done = read([&](BytesView chunk) {
      auto fed = records_.feed(chunk, take_record);
      if (!fed) fed.error().message.insert(0, "snapshot: ");
      return fed;
    });
    return !done || records_.has_ended() ? done : damaged("snapshot: the data is truncated");
  }

  // REQUIRES: this is the last pass.
  Result<Summary> finish() && {
    const snapshot::Header& header = findings_.header;
    const NameSums::Totals& totals = findings_.names->totals();
    if (totals.nodes != header.nodes || summary_.sessions != header.sessions || acls_ != header.acls) {
      return damaged(fmt::format("snapshot: found {} nodes, {} sessions and {} ACLs, expected {}, {} and {}",
                                 totals.nodes, summary_.sessions, acls_, header.nodes, header.sessions, header.acls));
    }
    summary_.digest = state_digest(totals.of_nodes + of_locks_ + keys_.digest(totals.of_live_keys, totals.of_history),
                                   of_sessions_, summary_.cell_secret, cell_record_, header.zxid, header.time_ms);
    if (summary_.digest != header.digest) {
      return damaged(
          fmt::format("snapshot: digest mismatch: recorded {:016x}, computed {:016x}", header.digest, summary_.digest));
    }
    summary_.last_zxid = header.zxid;
    summary_.last_time_ms = header.time_ms;
    summary_.nodes = totals.nodes;
    if (keyspace_.is_open()) summary_.keys = totals.keys;
    return std::move(summary_);
  }

 private:
  Result<> take(snapshot::Record type, BytesView body) {
    using snapshot::Record;
    switch (type) {
      case Record::header:
        return take_header(body);
      case Record::acl:
        return take_acl(body);
      case Record::session:
        return take_session(body);
      case Record::node:
        return take_node(body);
      case Record::changes:
        if (!findings_.header.continues || std::exchange(is_changing_, true) || body.size() != sizeof(uint64_t)) break;
        path_.clear();
        return {};
      case Record::erased:
        if (!is_changing_ || !path_.empty() || !body.starts_with('/')) break;
        return adds_ ? findings_.names->erase_node(body) : mark(body);
      case Record::lock:
        return take_lock(body);
      case Record::calls:
        return take_calls(body);
      case Record::secret:
        if (!take_once(body, &summary_.cell_secret) || summary_.cell_secret.size() != kCellSecretBytes) break;
        return {};
      case Record::membership:
        if (!take_once(body, &summary_.membership)) break;
        return {};
      case Record::cell:
        if (!take_once(body, &cell_record_) || !decode_cell_record(cell_record_)) break;
        return {};
      case Record::keys:
        return keys_.feed(body);
      case Record::end:
        if (Decoder in(body); in.varint() != findings_.header.nodes || !in.done()) break;
        if (findings_.header.continues != is_changing_) break;
        return {};
    }
    return damaged(fmt::format("a record of type {} is malformed or misplaced", static_cast<int>(type)));
  }

  static bool take_once(BytesView body, Bytes* value) {
    Decoder in(body);
    return std::exchange(*value, in.string()).empty() && in.done() && !value->empty();
  }

  Result<> take_header(BytesView body) {
    const auto header = snapshot::decode_header(body);
    if (!header) return std::unexpected(header.error());
    findings_.header = *header;
    if (!findings_.names) findings_.names.emplace(findings_.names_max, header->digest);
    return {};
  }

  Result<> take_acl(BytesView body) {
    const auto acl = snapshot::decode_acl(body);
    if (!acl) return std::unexpected(acl.error());
    if (std::exchange(last_acl_, acl->first) >= acl->first) return damaged("the ACLs are out of order");
    findings_.acl_hashes[acl->first] = AclTable::hash_of(acl->second);
    ++acls_;
    return {};
  }

  Result<> take_session(BytesView body) {
    const auto session = snapshot::decode_session(body);
    if (!session) return std::unexpected(session.error());
    of_sessions_ += session_digest(session->first, session->second);
    ++summary_.sessions;
    return {};
  }

  Result<> take_node(BytesView body) {
    Decoder in(body);
    const uint64_t shared = in.varint();
    const BytesView suffix = in.bytes();
    if (!in.ok() || shared > path_.size()) return damaged(fmt::format("malformed path after {}", path_));
    path_.resize(shared);
    path_.append(suffix);
    if (!path_.starts_with('/')) return damaged(fmt::format("'{}' is not a valid path", path_));
    if (!adds_) return mark(path_);
    const auto fields = snapshot::decode_node_fields(in, path_);
    if (!fields) return std::unexpected(fields.error());
    // A node that was taken over may have an ACL that no longer exists. A later record then replaces it.
    const auto acl = findings_.acl_hashes.find(fields->acl);
    return findings_.names->add_node(path_, *fields, acl == findings_.acl_hashes.end() ? 0 : acl->second, is_changing_);
  }

  Result<> mark(std::string_view path) {
    findings_.names->mark_node(path, is_changing_);
    return {};
  }

  Result<> take_lock(BytesView body) {
    Decoder in(body);
    const BytesView path = in.bytes();
    const auto lock = decode_lock(in.rest());
    if (!in.ok() || !lock) return damaged("malformed lock");
    of_locks_ += lock_digest(path, *lock);
    return {};
  }

  Result<> take_calls(BytesView body) {
    KeptReplies replies;
    if (const auto session = snapshot::decode_calls(body, &replies); !session) return std::unexpected(session.error());
    of_sessions_ += replies.digest();
    return {};
  }

  void take_version(const keys::Entry& version, uint64_t digest, bool is_change) {
    if (adds_) return findings_.names->add_version(version, digest, is_change);
    if (is_change) findings_.names->mark_changed_key(version.key);
  }

  Findings& findings_;
  const bool adds_;  // Otherwise it marks.
  snapshot::RecordSplitter records_;
  std::string path_;
  bool is_changing_ = false;
  uint32_t last_acl_ = 0;
  uint64_t acls_ = 0, of_locks_ = 0, of_sessions_ = 0;
  Bytes cell_record_;
  keys::Keyspace keyspace_;
  keys::Loader keys_{keyspace_, std::bind_front(&SummaryPass::take_version, this)};
  Summary summary_;
};

}  // namespace

Result<Summary> summarize(const ReadSnapshot& read, size_t names_max) {
  SummaryPass::Findings findings{.names_max = names_max};
  for (;;) {
    if (auto marked = SummaryPass(findings, /*adds=*/false).run(read); !marked) return std::unexpected(marked.error());
    SummaryPass pass(findings, /*adds=*/true);
    if (auto added = pass.run(read); !added) return std::unexpected(added.error());
    const auto has_more = findings.names->end_round();
    if (!has_more) return std::unexpected(has_more.error());
    if (!*has_more) return std::move(pass).finish();
  }
}

}  // namespace conclave::state
