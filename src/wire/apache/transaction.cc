#include "wire/apache/transaction.h"

#include <fmt/format.h>

#include "base/codec/frame.h"

namespace conclave::wire::apache {
namespace {

constexpr size_t kTreeDigestBytes = 12;

// --- bodies whose form depends on the type of the transaction

void put_body(OpCode type, const Create& body, Writer& out) {
  out.put(body.path);
  out.put(body.data);
  out.put(body.acl);
  if (type == OpCode::create || type == OpCode::create2) out.put(body.ephemeral);
  out.put(body.parent_cversion);
  if (type == OpCode::create_ttl) out.put(body.ttl_ms);
}
void put_body(OpCode, const CloseSession& body, Writer& out) {
  if (body.deleted) out.put(*body.deleted);
}
template <zookeeper::Record Body>
void put_body(OpCode, const Body& body, Writer& out) {
  out.put(body);
}
void put_body(OpCode, const Multi& multi, Writer& out) {
  out.put(static_cast<int32_t>(multi.parts.size()));
  for (const auto& part : multi.parts) {
    out.put(part.type);
    FrameWriter buffer(out.out());
    std::visit([&](const auto& body) { put_body(part.type, body, out); }, part.body);
    buffer.finish();
  }
}

void get_body(OpCode type, Reader& in, Create* out) {
  in.get(&out->path);
  in.get(&out->data);
  in.get(&out->acl);
  if (type == OpCode::create || type == OpCode::create2) {
    in.get(&out->ephemeral);
    if (in.rest().empty()) {  // the form of servers before 3.4
      out->parent_cversion = -1;
      return;
    }
  }
  in.get(&out->parent_cversion);
  if (type == OpCode::create_ttl) in.get(&out->ttl_ms);
}
template <zookeeper::Record Body>
void get_body(OpCode, Reader& in, Body* out) {
  in.get(out);
}

// Where its digest would begin with the version of that, a list of paths begins with how many there are: twelve bytes
// are a list of one path with four characters, or a digest and no list.
bool has_deleted(BytesView rest) {
  return !rest.empty() && (rest.size() != kTreeDigestBytes || Reader(rest).get<int32_t>() != TreeDigest{}.version);
}

template <class T, class Body>
bool read_into(OpCode type, Reader& in, Body* body) {
  get_body(type, in, &body->template emplace<T>());
  return true;
}

// The bodies that a multi may have. False if the type is none of them.
template <class Body>
bool read_part(OpCode type, Reader& in, Body* body) {
  switch (type) {
    case OpCode::error:
      return read_into<Refusal>(type, in, body);
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl:
      return read_into<Create>(type, in, body);
    case OpCode::delete_node:
    case OpCode::delete_container:
      return read_into<Delete>(type, in, body);
    case OpCode::set_data:
    case OpCode::reconfig:
      return read_into<SetData>(type, in, body);
    case OpCode::set_acl:
      return read_into<SetAcl>(type, in, body);
    case OpCode::check:
      return read_into<Check>(type, in, body);
    default:
      return false;
  }
}

// False if a part has a type that it may not have.
bool read_multi(Reader& in, Multi* out) {
  const auto count = in.get<int32_t>();
  if (count < 0) in.fault();
  for (int32_t i = 0; i < count && in.ok(); ++i) {
    MultiPart part{.type = in.get<OpCode>(), .body = {}};
    Reader body(in.get<BytesView>());
    if (!in.ok()) break;
    if (part.type == OpCode::error && body.rest().size() > sizeof(ErrorCode)) {
      // When ZooKeeper applies a failed multi, it changes the type of the parts before the failure, but not their
      // bodies. A follower that logs the transaction afterwards stores them like that.
      part.body = Refusal{ErrorCode::ok};
    } else if (!read_part(part.type, body, &part.body)) {
      return false;
    } else if (!body.done()) {
      in.fault();
    }
    out->parts.push_back(std::move(part));
  }
  return true;
}

bool read_body(OpCode type, Reader& in, Transaction* out) {
  switch (type) {
    case OpCode::create_session:
      return read_into<CreateSession>(type, in, &out->body);
    case OpCode::close_session: {
      auto& body = out->body.emplace<CloseSession>();
      if (has_deleted(in.rest())) in.get(&body.deleted.emplace());
      return true;
    }
    case OpCode::multi:
      return read_multi(in, &out->body.emplace<Multi>());
    default:
      return read_part(type, in, &out->body);
  }
}

}  // namespace

void encode(const Transaction& transaction, Bytes* out) {
  Writer writer(out);
  writer.put(transaction.header);
  std::visit([&](const auto& body) { put_body(transaction.header.type, body, writer); }, transaction.body);
  if (transaction.digest) {
    writer.put(transaction.digest->version);
    writer.put(static_cast<int64_t>(transaction.digest->sum));
  }
}

Result<Transaction> decode_transaction(BytesView bytes) {
  Reader in(bytes);
  Transaction out{.header = in.get<TransactionHeader>(), .body = {}, .digest = {}};
  const auto refuse = [&](ErrorKind kind, std::string_view why) {
    return fail(kind, fmt::format("transaction 0x{:x} of type {} {}", out.header.zxid.value,
                                  static_cast<int32_t>(out.header.type), why));
  };
  if (!in.ok())
    return fail(ErrorKind::corrupt,
                fmt::format("a transaction has only {} bytes, too few for its header", bytes.size()));
  if (!read_body(out.header.type, in, &out)) return refuse(ErrorKind::unsupported, "has an unknown operation type");
  if (in.ok() && !in.rest().empty()) {
    out.digest = TreeDigest{.version = in.get<int32_t>(), .sum = static_cast<uint64_t>(in.get<int64_t>())};
  }
  if (!in.done()) return refuse(ErrorKind::corrupt, "is malformed");
  return out;
}

std::optional<BytesView> servers_of(BytesView transaction) {
  Reader in(transaction);
  if (in.get<TransactionHeader>().type != OpCode::reconfig) return std::nullopt;
  const auto body = in.get<SetData>();
  return in.ok() ? body.data : std::nullopt;
}

}  // namespace conclave::wire::apache
