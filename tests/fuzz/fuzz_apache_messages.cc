// What a hostile server of an Apache ensemble could say, and files that nobody wrote. What decodes encodes to bytes
// that decode to the same; a stream reads alike in one piece and byte by byte; and no record comes out of a log that
// did not go in, whatever happened to the file.
#include "admin/migrate/core/apache_tree.h"
#include "admin/migrate/core/snappy.h"
#include "input.h"
#include "wire/apache/data_files.h"
#include "wire/apache/election.h"
#include "wire/apache/log.h"
#include "wire/apache/quorum_config.h"
#include "wire/apache/quorum_message.h"
#include "wire/apache/snapshot.h"
#include "wire/apache/transaction.h"
#include "wire/apache/tree_digest.h"

namespace conclave::fuzz {
namespace {

using namespace wire::apache;

template <class T>
Bytes encoded(const T& value) {
  Bytes bytes;
  encode(value, &bytes);
  return bytes;
}

// --- whatever arrives

void check_packet(BytesView bytes) {
  const auto size = packet_size(bytes);
  if (!size || *size == 0) {
    require(!decode_packet(bytes), "what is no whole packet does not decode");
    return;
  }
  const auto message = decode_quorum_message(bytes.substr(0, *size));
  if (!message) return;
  const Bytes again = encoded(*message);
  require(packet_size(again) == again.size(), "an encoded message is one packet");
  const auto second = decode_quorum_message(again);
  require(second && *second == *message, "a message survives encoding");
}

void check_transaction(BytesView bytes) {
  const auto transaction = decode_transaction(bytes);
  if (!transaction) return;
  const Bytes again = encoded(*transaction);
  const auto second = decode_transaction(again);
  require(second && *second == *transaction, "a transaction survives encoding");
}

void check_election(BytesView bytes) {
  if (const auto size = hello_size(bytes); size && *size > 0) {
    if (const auto hello = decode_hello(bytes.substr(0, *size))) {
      const Bytes again = encoded(*hello);
      require(decode_hello(again) == *hello, "a first message survives encoding");
    }
  }
  if (const auto notification = decode_notification(bytes)) {
    const Bytes again = encoded(*notification);
    require(decode_notification(BytesView(again).substr(4)) == *notification, "a notification survives encoding");
  }
}

void check_config(BytesView text) {
  const auto config = parse_quorum_config(text);
  if (!config) return require(!config.error().message.empty(), "a refusal says why");
  const std::string again = format_quorum_config(*config);
  const auto second = parse_quorum_config(again);
  require(second && format_quorum_config(*second) == again, "a list of servers survives formatting");
}

// --- snapshots

// The snapshot written again from what was read; empty if it was refused.
Bytes rewrite(SnapshotForm form, BytesView bytes, size_t piece) {
  Bytes again;
  SnapshotWriter writer(form, &again);
  SnapshotReader reader(form);
  std::vector<SessionTimeout> sessions;
  Bytes held;
  bool begun = false;
  for (size_t at = 0;;) {
    BytesView in = held;
    const auto item = reader.next(&in, at == bytes.size());
    if (!item) return {};
    if (const auto* session = std::get_if<SessionTimeout>(&*item)) sessions.push_back(*session);
    const auto* node = std::get_if<SnapshotNode>(&*item);
    const auto* end = std::get_if<SnapshotEnd>(&*item);
    if ((node != nullptr || end != nullptr) && !std::exchange(begun, true)) writer.begin(sessions, {});
    if (node != nullptr) {
      (void)node_digest(node->path, node->data.value_or(""), node->stat);
      writer.add(*node);
    }
    if (end != nullptr) return writer.finish(*end), again;
    held.erase(0, held.size() - in.size());
    if (std::holds_alternative<SnapshotWaits>(*item)) {
      held += bytes.substr(at, piece);
      at += bytes.substr(at, piece).size();
    }
  }
}

void check_snapshot(Input& in) {
  const SnapshotForm form = in.flag() ? SnapshotForm::file : SnapshotForm::stream;
  Bytes good;
  SnapshotWriter writer(form, &good);
  std::vector<SessionTimeout> sessions(in.below(4));
  for (auto& session : sessions)
    session = {SessionId(static_cast<int64_t>(in.number())), static_cast<int32_t>(in.number())};
  writer.begin(sessions, {});
  for (size_t n = in.below(4); n > 0; --n) {
    const Bytes path = "/" + Bytes(in.bytes());
    writer.add({.path = path == "/" ? "" : path, .data = in.bytes(), .stat = {.czxid = Zxid(in.number())}});
  }
  SnapshotEnd end;
  if (form == SnapshotForm::file) {
    if (in.flag()) end.digest = SnapshotDigest{.zxid = Zxid(in.number()), .digest = {.sum = in.number()}};
    if (in.flag()) end.last_zxid = Zxid(in.number());
  }
  writer.finish(end);
  require(rewrite(form, good, 1 + in.below(50)) == good, "a snapshot survives");

  // Adler-32 finds two wrong bytes for certain, and not always three.
  Bytes edited = good;
  for (size_t n = in.below(3); n > 0; --n) edited[in.below(edited.size())] = static_cast<char>(in.byte());
  if (in.flag()) edited.resize(in.below(edited.size() + 1));
  const Bytes whole = rewrite(form, edited, edited.size() + 1);
  require(rewrite(form, edited, 1) == whole, "a snapshot reads alike in pieces of any size");
  if (form == SnapshotForm::file && edited.size() == good.size() && edited != good) {
    require(whole.empty(), "a damaged snapshot is refused");
  }
}

// --- logs

void check_log(Input& in) {
  Bytes log;
  append_log_header(&log);
  std::vector<Bytes> written;
  for (size_t n = in.below(5); n > 0; --n) {
    const BytesView record = in.bytes();
    if (record.empty()) continue;
    append_log_record(record, &log);
    written.emplace_back(record);
  }
  log.append(in.below(20), '\0');
  const size_t at = in.below(log.size());
  log[at] = static_cast<char>(log[at] ^ in.byte());
  if (in.flag()) log.resize(in.below(log.size() + 1));

  LogReader reader;
  BytesView rest = log;
  for (size_t read = 0;; ++read) {
    const auto item = reader.next(&rest, true);
    if (!item || std::holds_alternative<LogEnd>(*item)) return;
    require(std::holds_alternative<LogRecord>(*item), "nobody waits at the end of a file");
    require(read < written.size() && std::get<LogRecord>(*item).transaction == written[read],
            "what comes out of a log went in");
  }
}

// --- trees

// One of few paths, so that they meet.
BytesView path(Input& in) {
  static constexpr std::array<BytesView, 8> kPaths = {"/",  "/a",          "/a/b",         "/a/b/c",
                                                      "/d", "/d/\xc3\xa9", "/zookeeper/x", ""};
  return kPaths[in.below(kPaths.size())];
}

std::variant<Refusal, Create, Delete, SetData, SetAcl, Check> change(Input& in, OpCode* type) {
  switch (in.below(6)) {
    case 0:
      *type = OpCode::delete_node;
      return Delete{path(in)};
    case 1:
      *type = OpCode::set_data;
      return SetData{.path = path(in), .data = in.bytes(), .version = in.byte()};
    case 2:
      *type = OpCode::set_acl;
      return SetAcl{.path = path(in), .acl = {{in.byte(), {"world", "anyone"}}}, .version = in.byte()};
    case 3:
      *type = OpCode::error;
      return Refusal{};
    default:
      static constexpr std::array kTypes = {OpCode::create, OpCode::create2, OpCode::create_container,
                                            OpCode::create_ttl};
      *type = kTypes[in.below(kTypes.size())];
      return Create{.path = path(in),
                    .data = in.bytes(),
                    .acl = {},
                    .ephemeral = in.flag(),
                    .parent_cversion = in.byte() - 1,
                    .ttl_ms = in.byte()};
  }
}

void check_tree(Input& in) {
  migrate::ApacheTree tree;
  require(tree.add(SnapshotNode{.path = "", .data = {}, .stat = {}}), "everybody's rights are known");
  for (uint32_t counter = 1; counter < 60 && !in.empty(); ++counter) {
    Transaction transaction{
        .header = {.session = SessionId(in.byte() % 3), .zxid = Zxid(counter)}, .body = {}, .digest = {}};
    OpCode& type = transaction.header.type;
    switch (in.below(8)) {
      case 0:
        type = OpCode::close_session;
        transaction.body = CloseSession{};
        break;
      case 1: {
        type = OpCode::multi;
        Multi multi;
        for (size_t n = in.below(4); n > 0; --n) {
          MultiPart& part = multi.parts.emplace_back();
          part.body = change(in, &part.type);
        }
        transaction.body = std::move(multi);
        break;
      }
      default:
        std::visit([&](auto body) { transaction.body = std::move(body); }, change(in, &type));
    }
    tree.apply(transaction);
  }
  uint64_t sum = 0;
  for (const auto& [its_path, node] : tree.nodes()) {
    sum += node_digest(its_path, node.data ? BytesView(*node.data) : BytesView(), node.stat);
  }
  require(tree.has_digest(sum), "the digest of a tree is that of its nodes");
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave;
  fuzz::Input in(data, size);
  switch (in.below(9)) {
    case 0:
      fuzz::check_packet(in.take_rest());
      break;
    case 1:
      fuzz::check_transaction(in.take_rest());
      break;
    case 2:
      fuzz::check_election(in.take_rest());
      break;
    case 3:
      fuzz::check_config(in.take_rest());
      break;
    case 4:
      fuzz::check_snapshot(in);
      break;
    case 5:
      fuzz::check_log(in);
      break;
    case 6:
      fuzz::check_tree(in);
      break;
    case 7:
      if (const auto block = migrate::unpack_snappy(in.take_rest(), 1'000)) {
        fuzz::require(block->size() <= 1'000, "a block is no longer than allowed");
      }
      break;
    default: {
      const BytesView bytes = in.take_rest();
      const auto form = wire::apache::SnapshotForm::stream;
      fuzz::require(fuzz::rewrite(form, bytes, 1) == fuzz::rewrite(form, bytes, bytes.size() + 1),
                    "a stream reads alike in pieces of any size");
    }
  }
  return 0;
}
