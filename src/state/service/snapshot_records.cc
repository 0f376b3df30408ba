#include "state/service/snapshot_records.h"

#include <algorithm>
#include <fmt/format.h>
#include <limits>

#include "state/service/acl/acl_table.h"

namespace conclave::state::snapshot {
namespace {

std::unexpected<Error> malformed(std::string message) {
  return fail(ErrorKind::corrupt, std::move(message));
}

}  // namespace

Result<> RecordSplitter::feed(BytesView chunk, Take take) {
  // First the record that the last chunk broke off, copying little more of this one than that takes.
  constexpr size_t kPieceBytes = 1024;
  while (!rest_.empty() && !chunk.empty()) {
    const BytesView piece = chunk.substr(0, kPieceBytes);
    rest_.append(piece);
    BytesView in = rest_;
    if (auto result = consume(&in, take); !result) return result;
    const bool completed = in.size() < rest_.size();
    chunk.remove_prefix(completed ? piece.size() - in.size() : piece.size());
    if (completed) rest_.clear();
  }
  if (auto result = consume(&chunk, take); !result) return result;
  rest_.append(chunk);
  return {};
}

Result<> RecordSplitter::consume(BytesView* in, Take take) {
  if (!has_magic_) {
    if (in->size() < kMagic.size()) return {};
    if (!in->starts_with(kMagic)) return malformed("the magic number CVSTATE1 is missing");
    in->remove_prefix(kMagic.size());
    has_magic_ = true;
  }
  while (!in->empty()) {
    if (has_ended()) return malformed("unexpected data after the end record");
    Decoder decoder(*in);
    const auto type = static_cast<Record>(decoder.u8());
    const uint64_t size = decoder.varint();
    if (!decoder.ok()) return in->size() >= 11 ? malformed("a record has a malformed length") : Result<>();
    if (size > kRecordBytesMax) {
      return malformed(fmt::format("a record declares a length of {} bytes, which is above the limit", size));
    }
    if (decoder.rest().size() < size) return {};
    const BytesView body = decoder.raw(size);
    *in = decoder.rest();
    if (!last_ && type != Record::header) return malformed("the header record is missing");
    if (last_ && place_of(type) < place_of(*last_)) {
      return malformed(
          fmt::format("record type {} must not follow type {}", static_cast<int>(type), static_cast<int>(*last_)));
    }
    if (std::exchange(last_, type) && type == Record::header) return malformed("duplicate header");
    if (auto result = take(type, body); !result) return result;
  }
  return {};
}

Result<Header> decode_header(BytesView body) {
  Decoder in(body);
  Header header{.zxid = Zxid(in.fixed<uint64_t>()),
                .time_ms = in.zigzag(),
                .nodes = in.varint(),
                .sessions = in.varint(),
                .acls = in.varint(),
                .digest = in.fixed<uint64_t>()};
  header.continues = in.ok() && !in.rest().empty();
  if (header.continues && in.u8() != 1) in.fault();
  if (!in.done()) return malformed("malformed header");
  return header;
}

Result<std::pair<uint32_t, Acl>> decode_acl(BytesView body) {
  Decoder in(body);
  const uint64_t id = in.varint();
  Acl acl(in.count(3));
  for (AclEntry& entry : acl) {
    const uint64_t permissions = in.varint();
    if (permissions > std::numeric_limits<uint32_t>::max()) in.fault();
    entry.permissions = static_cast<uint32_t>(permissions);
    entry.scheme = in.string();
    entry.id = in.string();
  }
  if (!in.done() || id == 0 || id > AclTable::kIdMax) return malformed(fmt::format("malformed ACL {}", id));
  return std::pair(static_cast<uint32_t>(id), std::move(acl));
}

Result<std::pair<SessionId, SessionRecord>> decode_session(BytesView body) {
  Decoder in(body);
  const SessionId id(in.fixed<int64_t>());
  const int64_t timeout_ms = in.zigzag();
  const BytesView password = in.bytes();
  if (password.size() != Password::kBytes) in.fault();
  const ReplicaId owner(in.u8());
  const bool caching = in.ok() && !in.rest().empty();
  if (caching && in.u8() != 1) in.fault();
  if (!in.done()) return malformed(fmt::format("malformed session {:#x}", id.value));
  return std::pair(id, SessionRecord{timeout_ms, Password(password), owner, caching, {}});
}

Result<SessionId> decode_calls(BytesView body, KeptReplies* replies) {
  Decoder in(body);
  const SessionId id(in.fixed<int64_t>());
  CallMarks marks;
  marks.highest = in.varint();
  marks.answered_below = in.varint();
  const size_t count = in.count(11);
  const auto refuse = [&] { return malformed(fmt::format("session {:#x} has malformed cached replies", id.value)); };
  if (!in.ok() || marks.highest == 0 || marks.answered_below > marks.highest) return refuse();
  if (replies->find(id) != nullptr) {
    return malformed(fmt::format("the cached replies of session {:#x} appear twice", id.value));
  }
  replies->restore(id, marks);
  uint64_t least = std::max<uint64_t>(1, marks.answered_below);  // of the numbers that may come next
  for (size_t i = 0; i < count; ++i) {
    const uint64_t number = in.varint();
    const Zxid zxid(in.fixed<uint64_t>());
    auto outcome = decode_outcome(in.bytes());
    if (!in.ok() || !outcome || number < least || number > marks.highest) return refuse();
    replies->restore_reply(id, number, {zxid, std::move(*outcome)});
    least = number + 1;
  }
  // The last reply is always kept: the call itself cannot have acknowledged it.
  if (!in.done() || replies->reply(id, marks.highest) == nullptr) return refuse();
  return id;
}

Result<NodeFields> decode_node_fields(Decoder& in, const std::string& path) {
  NodeFields node{.kind = in.u8(),
                  .acl = in.varint(),
                  .czxid = Zxid(in.fixed<uint64_t>()),
                  .mzxid = Zxid(in.fixed<uint64_t>()),
                  .pzxid = Zxid(in.fixed<uint64_t>()),
                  .ctime_ms = in.zigzag(),
                  .mtime_ms = in.zigzag(),
                  .owner = in.zigzag(),
                  .creates = static_cast<int64_t>(in.varint()),
                  .data = {}};
  const int64_t version = in.zigzag();
  const int64_t aversion = in.zigzag();
  node.version = static_cast<int32_t>(version);
  node.aversion = static_cast<int32_t>(aversion);
  node.data = in.bytes();
  if (!in.done() || node.version != version || node.aversion != aversion || node.creates < 0) {
    return malformed(fmt::format("node {} is malformed", path));
  }
  if (node.kind > (kHighKinds | kNullData | kLowKinds)) {
    return malformed(fmt::format("node {} has the unknown kind {}", path, node.kind));
  }
  if (node.has_null_data() && !node.data.empty()) {
    return malformed(
        fmt::format("node {} is marked as having null data but has {} bytes of data", path, node.data.size()));
  }
  return node;
}

void NodeFields::copy_to(Node* node) const {
  node->czxid = czxid;
  node->mzxid = mzxid;
  node->ctime_ms = ctime_ms;
  node->mtime_ms = mtime_ms;
  node->version = version;
  node->aversion = aversion;
  if (pzxid != czxid || owner != 0 || creates != 0 || node->extension) {
    Extension& extension = node->extend();
    extension.pzxid = pzxid;
    extension.owner = owner;
    extension.creates = creates;
  }
  const uint8_t high = (kind & kHighKinds) != 0 ? kLowKinds + 1 : 0;
  node->set_lifetime(static_cast<Lifetime>((kind & kLowKinds) + high));
}

}  // namespace conclave::state::snapshot
