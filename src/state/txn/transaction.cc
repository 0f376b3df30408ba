#include "state/txn/transaction.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/crypto/secret.h"
#include "state/keys/fact.h"
#include "state/txn/codec_parts.h"
#include "state/txn/in_parts.h"

namespace conclave::state {
namespace {

using codec::Tag;

struct Writer {
  Encoder& out;

  void operator()(const EpochStartTxn& t) { codec::put_epoch_start(out, t.secret, t.record); }
  void operator()(const CreateTxn& t) {
    codec::put(out, t.data_is_null ? Tag::create_null : Tag::create);
    out.bytes(t.path);
    if (!t.data_is_null) out.bytes(t.data);
    codec::put(out, t.acl);
    out.u8(static_cast<uint8_t>(t.kind));
    codec::put(out, t.owner);
    out.zigzag(t.ttl_ms);
    out.zigzag(t.parent_cversion);
    out.zigzag(t.parent_sequence);
  }
  void operator()(const DeleteTxn& t) {
    codec::put(out, Tag::remove);
    put_delete(t);
  }
  void operator()(const SetDataTxn& t) {
    codec::put(out, t.data_is_null ? Tag::set_data_null : Tag::set_data);
    out.bytes(t.path);
    if (!t.data_is_null) out.bytes(t.data);
    out.zigzag(t.version);
  }
  void operator()(const SetAclTxn& t) {
    codec::put(out, Tag::set_acl);
    out.bytes(t.path);
    codec::put(out, t.acl);
    out.zigzag(t.aversion);
  }
  void operator()(const CheckTxn& t) {
    codec::put(out, Tag::check);
    out.bytes(t.path);
  }
  void operator()(const CreateSessionTxn& t) {
    codec::put(out, t.caching ? Tag::create_caching_session : Tag::create_session);
    codec::put(out, t.id);
    out.bytes(t.password);
    out.zigzag(t.timeout_ms);
    out.u8(t.owner.value);
  }
  void operator()(const MoveSessionTxn& t) {
    codec::put(out, Tag::resume_session);
    codec::put(out, t.id);
    out.u8(t.owner.value);
  }
  void operator()(const CloseSessionTxn& t) {
    codec::put(out, t.locks.empty() ? Tag::close_session : Tag::close_session_locks);
    codec::put(out, t.id);
    out.varint(t.ephemerals.size());
    for (const DeleteTxn& ephemeral : t.ephemerals) put_delete(ephemeral);
    if (t.locks.empty()) return;
    out.varint(t.locks.size());
    for (const CloseSessionTxn::Lock& lock : t.locks) {
      out.bytes(lock.path);
      out.varint(lock.handle);
      out.boolean(lock.lost);
    }
  }
  void operator()(const AcquireLockTxn& t) {
    codec::put(out, Tag::acquire_lock);
    out.bytes(t.path);
    codec::put(out, t.session);
    out.varint(t.handle);
    out.boolean(t.exclusive);
    out.zigzag(t.delay_ms);
  }
  void operator()(const ReleaseLockTxn& t) {
    codec::put(out, Tag::release_lock);
    out.bytes(t.path);
    codec::put(out, t.session);
    out.varint(t.handle);
  }
  void operator()(const KeysTxn& t) {
    codec::put(out, Tag::keys);
    out.bytes(t.encoded);
  }
  void operator()(const CellTxn& t) {
    codec::put(out, Tag::cell);
    out.bytes(t.record);
  }
  void put_delete(const DeleteTxn& t) {
    out.bytes(t.path);
    out.zigzag(t.parent_cversion);
  }
};

DeleteTxn get_delete(Decoder& in) {
  DeleteTxn t;
  t.path = in.string();
  t.parent_cversion = codec::get_i32(in);
  return t;
}

CreateTxn get_create(Decoder& in, bool data_is_null) {
  CreateTxn t;
  t.data_is_null = data_is_null;
  t.path = in.string();
  if (!data_is_null) t.data = in.bytes();
  codec::get(in, &t.acl);
  t.kind = codec::get_kind(in);
  t.owner = codec::get_session(in);
  t.ttl_ms = in.zigzag();
  t.parent_cversion = codec::get_i32(in);
  t.parent_sequence = in.zigzag();
  return t;
}

SetDataTxn get_set_data(Decoder& in, bool data_is_null) {
  SetDataTxn t;
  t.data_is_null = data_is_null;
  t.path = in.string();
  if (!data_is_null) t.data = in.bytes();
  t.version = codec::get_i32(in);
  return t;
}

CloseSessionTxn get_close_session(Decoder& in, bool with_locks) {
  CloseSessionTxn t;
  t.id = codec::get_session(in);
  const size_t n = in.count(2);
  t.ephemerals.reserve(n);
  for (size_t i = 0; i < n && in.ok(); ++i) t.ephemerals.push_back(get_delete(in));
  if (!with_locks) return t;
  const size_t locks = in.count(3);
  if (locks == 0) in.fault();  // without locks there is another tag
  for (size_t i = 0; i < locks && in.ok(); ++i) {
    CloseSessionTxn::Lock& lock = t.locks.emplace_back();
    lock.path = in.string();
    lock.handle = in.varint();
    lock.lost = codec::get_bool(in);
  }
  return t;
}

AcquireLockTxn get_acquire_lock(Decoder& in) {
  AcquireLockTxn t;
  t.path = in.string();
  t.session = codec::get_session(in);
  t.handle = in.varint();
  t.exclusive = codec::get_bool(in);
  t.delay_ms = in.zigzag();
  return t;
}

ReleaseLockTxn get_release_lock(Decoder& in) {
  ReleaseLockTxn t;
  t.path = in.string();
  t.session = codec::get_session(in);
  t.handle = in.varint();
  return t;
}

// Where it stays, for a fact is costly to move.
void get_fact(Decoder& in, FactBody* fact) {
  const auto tag = static_cast<Tag>(in.u8());
  switch (tag) {
    case Tag::epoch_start:
      *fact = EpochStartTxn{};
      break;
    case Tag::epoch_start_secret:
      *fact = EpochStartTxn{codec::get_secret(in)};
      break;
    case Tag::create:
    case Tag::create_null:
      *fact = get_create(in, tag == Tag::create_null);
      break;
    case Tag::remove:
      *fact = get_delete(in);
      break;
    case Tag::set_data:
    case Tag::set_data_null:
      *fact = get_set_data(in, tag == Tag::set_data_null);
      break;
    case Tag::set_acl: {
      SetAclTxn t;
      t.path = in.string();
      codec::get(in, &t.acl);
      t.aversion = codec::get_i32(in);
      *fact = std::move(t);
      break;
    }
    case Tag::check:
      *fact = CheckTxn{in.string()};
      break;
    case Tag::create_session:
    case Tag::create_caching_session: {
      CreateSessionTxn t;
      t.caching = tag == Tag::create_caching_session;
      t.id = codec::get_session(in);
      t.password = in.string();
      if (t.password.size() != Password::kBytes) in.fault();
      t.timeout_ms = in.zigzag();
      t.owner = ReplicaId(in.u8());
      *fact = std::move(t);
      break;
    }
    case Tag::resume_session: {
      MoveSessionTxn t;
      t.id = codec::get_session(in);
      t.owner = ReplicaId(in.u8());
      *fact = t;
      break;
    }
    case Tag::close_session:
    case Tag::close_session_locks:
      *fact = get_close_session(in, tag == Tag::close_session_locks);
      break;
    case Tag::acquire_lock:
      *fact = get_acquire_lock(in);
      break;
    case Tag::release_lock:
      *fact = get_release_lock(in);
      break;
    case Tag::keys: {
      const BytesView encoded = in.bytes();
      // The first byte is its kind, which may be one of a later release.
      if (!encoded.empty() && static_cast<uint8_t>(encoded.front()) >= std::variant_size_v<keys::Fact>) in.fault();
      *fact = KeysTxn{encoded};
      break;
    }
    case Tag::epoch_start_record:
      *fact = EpochStartTxn{in.string(), codec::get_record(in)};
      break;
    case Tag::cell:
      *fact = CellTxn{codec::get_record(in)};
      break;
    default:
      in.fault();
  }
}

std::string timeout_path(int64_t timeout_ms) {
  return fmt::format("{} {}", codec::kTimeoutName, timeout_ms);
}

// A session that is moved and gets another time-out is written as two facts (codec::kTimeoutName).
void take_timeout(Decoder& in, Transaction* txn) {
  if (!in.ok() || txn->facts.size() != 2) return;
  auto* move = std::get_if<MoveSessionTxn>(&txn->facts.front());
  const auto* check = std::get_if<CheckTxn>(&txn->facts.back());
  if (move == nullptr || check == nullptr) return;
  const std::string_view text = check->path;
  if (!text.starts_with(codec::kTimeoutName)) return;
  move->timeout_ms = codec::get_timeout(in, text.substr(std::min(text.size(), codec::kTimeoutName.size() + 1)));
  txn->facts.pop_back();
  txn->multi = false;
}

void put_head(Encoder& encoder, const Transaction& txn, bool is_multi, size_t facts) {
  const bool numbered = txn.call.number != 0;
  encoder.u8(numbered ? codec::kVersionWithParts : codec::kVersion);
  encoder.fixed(txn.zxid.value);
  encoder.zigzag(txn.time_ms);
  codec::put(encoder, txn.session);
  encoder.u8(txn.origin.replica.value);
  encoder.fixed(txn.origin.incarnation);
  encoder.varint(txn.origin.number);
  if (numbered) codec::put(encoder, txn.call);
  encoder.boolean(is_multi);
  encoder.varint(facts);
}

// Returns the number of facts that follow.
[[gnu::always_inline]] inline Result<size_t> get_head(Decoder& decoder, Transaction& txn) {
  const uint8_t version = decoder.u8();
  if (decoder.ok() && version != codec::kVersion && version != codec::kVersionWithParts)
    return fail(ErrorKind::unsupported,
                fmt::format("transaction: format version {} is unknown; this build reads versions {} and {}", version,
                            codec::kVersion, codec::kVersionWithParts));
  txn.zxid = Zxid(decoder.fixed<uint64_t>());
  txn.time_ms = decoder.zigzag();
  txn.session = codec::get_session(decoder);
  txn.origin.replica = ReplicaId(decoder.u8());
  txn.origin.incarnation = decoder.fixed<uint64_t>();
  txn.origin.number = decoder.varint();
  if (version == codec::kVersionWithParts) txn.call = codec::get_call(decoder);
  txn.multi = codec::get_bool(decoder);
  const size_t n = decoder.count(1);
  if (!txn.multi && n != 1) decoder.fault();
  return n;
}

std::unexpected<Error> malformed_transaction(size_t bytes) {
  return fail(ErrorKind::corrupt, fmt::format("transaction: malformed record of {} bytes", bytes));
}

}  // namespace

void encode(const Transaction& txn, Bytes* out) {
  constexpr size_t kManyFacts = 1000, kUsualFactBytes = 64;
  if (txn.facts.size() > kManyFacts) out->reserve(out->size() + txn.facts.size() * kUsualFactBytes);
  Encoder encoder(out);
  const auto* move = txn.facts.size() == 1 ? std::get_if<MoveSessionTxn>(&txn.facts.front()) : nullptr;
  const bool sets_timeout = move != nullptr && move->timeout_ms != 0;
  put_head(encoder, txn, txn.multi || sets_timeout, txn.facts.size() + (sets_timeout ? 1 : 0));
  for (const FactBody& fact : txn.facts) std::visit(Writer{encoder}, fact);
  if (sets_timeout) Writer{encoder}(CheckTxn{timeout_path(move->timeout_ms)});
}

void encode_multi_head(const Transaction& txn, size_t facts, Bytes* out) {
  Encoder encoder(out);
  put_head(encoder, txn, /*is_multi=*/true, facts);
}

void encode_fact(const FactBody& fact, Bytes* out) {
  Encoder encoder(out);
  std::visit(Writer{encoder}, fact);
}

Result<Transaction> decode_transaction(BytesView in) {
  Decoder decoder(in);
  Transaction txn;
  const auto facts = get_head(decoder, txn);
  if (!facts) return std::unexpected(facts.error());
  for (size_t i = 0; i < *facts && decoder.ok(); ++i) get_fact(decoder, &txn.facts.emplace_back());
  take_timeout(decoder, &txn);
  if (!decoder.done()) return malformed_transaction(in.size());
  return txn;
}

BytesView keys_fact_in(BytesView transaction) {
  Decoder in(transaction);
  Transaction head;
  return get_head(in, head) && static_cast<Tag>(in.u8()) == Tag::keys ? in.bytes() : BytesView();
}

bool TransactionReader::read(Budget& budget) {
  if (!result_) return true;
  if (!facts_left_) {
    const auto facts = get_head(decoder_, *result_);
    if (!facts) return result_ = std::unexpected(facts.error()), true;
    facts_left_ = *facts;
    result_->facts.reserve(*facts);
  }
  for (; *facts_left_ > 0 && decoder_.ok(); --*facts_left_, budget.spend(2 * cost::kItem)) {
    if (budget.is_spent()) return false;
    get_fact(decoder_, &result_->facts.emplace_back());
  }
  take_timeout(decoder_, &*result_);
  if (!decoder_.done()) result_ = malformed_transaction(bytes_);
  return true;
}

}  // namespace conclave::state
