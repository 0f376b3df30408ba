#include "services/ensemble/core/finish/plan.h"

#include <algorithm>

#include "base/checksum.h"
#include "base/codec/codec.h"
#include "base/codec/text.h"
#include "state/txn/transaction.h"
#include "wire/apache/transaction.h"

namespace conclave::ensemble {

using wire::apache::OpCode;

std::optional<FinishStep> finish_step_of(SessionId session, int32_t xid) {
  const auto step = static_cast<FinishStep>(xid);
  const bool is_step = step == FinishStep::check || step == FinishStep::pause || step == FinishStep::resume;
  return is_step && session == SessionId() ? std::optional(step) : std::nullopt;
}

Bytes encode(const Readiness& readiness) {
  Bytes bytes;
  Encoder out(&bytes);
  out.fixed(readiness.zxid.value);
  out.fixed(readiness.digest);
  out.boolean(readiness.finishes_unasked);
  out.bytes(readiness.cell);
  out.varint(readiness.problems.size());
  for (const std::string& problem : readiness.problems) out.bytes(problem);
  return bytes;
}

std::optional<Readiness> decode_readiness(BytesView bytes) {
  Decoder in(bytes);
  Readiness readiness{.zxid = Zxid(in.fixed<uint64_t>()),
                      .digest = in.fixed<uint64_t>(),
                      .finishes_unasked = in.boolean(),
                      .cell = in.string()};
  for (uint64_t count = in.varint(); count > 0 && in.ok(); --count) readiness.problems.push_back(in.string());
  return in.done() ? std::optional(readiness) : std::nullopt;
}

uint64_t ensemble_digest(const state::Service& tree) {
  Bytes sessions;
  Encoder out(&sessions);
  for (const state::SessionView& session : tree.sessions()) {
    out.fixed(session.id.value);
    out.fixed(session.timeout_ms);
  }
  return xxh3_64(sessions, tree.nodes_digest());
}

Bytes encode(const FinishPlan& plan) {
  Bytes bytes;
  wire::apache::Writer(&bytes).put(wire::apache::TransactionHeader{
      .session = {}, .xid = 0, .zxid = plan.zxid, .time_ms = plan.time_ms, .type = OpCode::finish});
  Encoder out(&bytes);
  out.u8(static_cast<uint8_t>(plan.format));
  out.bytes(plan.secret);
  out.varint(plan.founders.size());
  for (const auto& [server, disk] : plan.founders) {
    out.zigzag(server);
    out.fixed(disk);
  }
  out.bytes(plan.config);
  out.bytes(plan.owners);
  out.fixed(xxh3_64(bytes));
  return bytes;
}

std::optional<FinishPlan> decode_finish_plan(BytesView transaction) {
  wire::apache::Reader reader(transaction);
  const auto header = reader.get<wire::apache::TransactionHeader>();
  if (!reader.ok() || header.type != OpCode::finish) return std::nullopt;
  Decoder in(reader.rest());
  FinishPlan plan{.zxid = header.zxid,
                  .time_ms = header.time_ms,
                  .format = static_cast<DataFormat>(in.u8()),
                  .secret = in.string()};
  for (uint64_t count = in.varint(); count > 0 && in.ok(); --count) {
    plan.founders.push_back({.server = in.zigzag(), .disk = in.fixed<uint64_t>()});
  }
  plan.config = in.string();
  plan.owners = in.string();
  const auto checksum = in.fixed<uint64_t>();
  const bool is_whole = in.done() && checksum == xxh3_64(transaction.substr(0, transaction.size() - sizeof(checksum)));
  const bool has_voter = std::ranges::any_of(plan.founders, [](const auto& founder) { return founder.disk != 0; });
  const bool is_known = plan.format >= DataFormat::v1 && plan.format <= kNewestDataFormat;
  const bool is_valid = is_whole && has_voter && is_known && plan.secret.size() == state::kCellSecretBytes;
  return is_valid ? std::optional(plan) : std::nullopt;
}

std::string plan_as_vote(BytesView transaction) {
  return "#" + to_hex(transaction);
}

std::optional<FinishPlan> plan_in_vote(std::string_view config) {
  const auto transaction = config.starts_with('#') ? parse_hex_bytes(config.substr(1)) : std::nullopt;
  return transaction ? decode_finish_plan(*transaction) : std::nullopt;
}

}  // namespace conclave::ensemble
