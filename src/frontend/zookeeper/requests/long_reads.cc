// The part of the pipeline for reads whose work or reply is not bounded by a few lookups (P5).
#include "base/probe.h"
#include "frontend/zookeeper/requests/pipeline.h"

namespace conclave::frontend::zookeeper {
namespace {

using wire::OpCode;

constexpr size_t kWaitingBytesMin = 4 << 10;

// A reply that is made in one piece, and may be as long as a request. If it is long, it waits while memory is short.
class WholeRead final : public LongRead {
 public:
  WholeRead(Hub& hub, OpCode op, BytesView body) : LongRead(body), hub_(hub), op_(op) {}

  env::Progress prepare(const ReadContext& reader, Budget& budget, bool may_wait) override {
    const auto must_wait = [&] { return may_wait && size_ > kWaitingBytesMin && hub_.buffers.is_flooded(); };
    if (must_wait()) return env::Progress::blocked;
    Bytes reply;
    wire::Reader in(body_);
    wire::Writer writer(&reply);
    ReplyTail none;
    const wire::ErrorCode code = run_read(op_, &in, reader, &writer, &none);
    budget.spend(reply.size() * 4 * cost::kByte);
    if (code != wire::ErrorCode::ok) return fail(code);
    size_ = reply.size();
    if (must_wait()) return env::Progress::blocked;
    reply_ = std::move(reply);
    return env::Progress::done;
  }
  Left write(size_t, Budget&, Bytes* out) override { return out->append(reply_), Left::nothing; }
  size_t count_bytes(Budget&) const override { return body_.size() + reply_.size(); }

 private:
  Hub& hub_;
  const OpCode op_;
  Bytes reply_;
};

// A getData while memory is short. A long one waits before it begins, since it keeps the data alive if the node
// changes.
class DataRead final : public LongRead {
 public:
  DataRead(Hub& hub, BytesView body) : LongRead(body), hub_(hub) {}

  env::Progress prepare(const ReadContext& reader, Budget&, bool may_wait) override {
    if (may_wait && hub_.buffers.is_flooded() && is_long(reader)) return env::Progress::blocked;
    wire::Reader in(body_);
    wire::Writer writer(&head_);
    const wire::ErrorCode code = run_read(OpCode::get_data, &in, reader, &writer, &tail_);
    size_ = head_.size() + tail_.bytes;
    return code == wire::ErrorCode::ok ? env::Progress::done : fail(code);
  }
  Left write(size_t size, Budget& budget, Bytes* out) override {
    out->append(std::exchange(head_, {}));
    return tail_.answer == nullptr ? Left::nothing : tail_.answer->write(size, budget, out);
  }
  size_t count_bytes(Budget& budget) const override {
    return head_.size() + (tail_.answer == nullptr ? 0 : tail_.answer->count_bytes(budget));
  }

 private:
  bool is_long(const ReadContext& reader) const {
    wire::Reader in(body_);
    const auto path = in.get<wire::PathWatchRequest>().path;
    if (!in.ok() || !path) return false;
    const auto node = reader.state.get(*path, reader.who);
    return node && node->data.size() > kWaitingBytesMin;
  }

  Hub& hub_;
  Bytes head_;
  ReplyTail tail_;
};

std::unique_ptr<LongRead> begin_long_read(Hub& hub, OpCode op, SessionId session, BytesView body) {
  if (op == OpCode::get_data) return std::make_unique<DataRead>(hub, body);
  if (op == OpCode::multi_read) return begin_multi_read(hub, body);
  if (op == OpCode::get_ephemerals) return begin_get_ephemerals(hub, session, body);
  if (op == OpCode::set_watches || op == OpCode::set_watches2) return begin_set_watches(op, body);
  return std::make_unique<WholeRead>(hub, op, body);
}

}  // namespace

void Pipeline::start_long_read(const PendingRequest& pending, BytesView body) {
  auto read = begin_long_read(*hub_, pending.op, client_->session, body);
  host_->output();  // P3
  if (outstanding() > 0) {
    Budget all = Budget::unlimited();
    read->prepare(read_context(), all, /*may_wait=*/false);
    hub_->jobs.charge(static_cast<size_t>(Budget::unlimited().left() - all.left()));
  } else if (hub_->jobs.within_turn([&](Budget& budget) {
               return read->prepare(read_context(), budget, /*may_wait=*/true);
             }) != env::Progress::done) {
    CONCLAVE_PROBE("zookeeper.read-in-slices");
    hub_->buffers.add_in_flight(body.size());
    const wire::RequestHeader header{.xid = pending.xid, .op = pending.op};
    reading_ = std::make_unique<Reading>(pending_of(header, body, pending.received), std::move(read));
    return;
  }
  const BytesView kept = read->body();
  reply_to_read(pending, kept, std::move(read));
}

env::Progress Pipeline::continue_read(Budget& budget) {
  if (reading_ == nullptr) return continue_decoding(budget);
  host_->output();  // P3
  const env::Progress progress = reading_->read->prepare(read_context(), budget, /*may_wait=*/true);
  if (progress != env::Progress::done) return progress;
  const std::unique_ptr<Reading> done = take_reading();
  const BytesView kept = done->read->body();
  reply_to_read(done->request, kept, std::move(done->read));
  return progress;
}

std::unique_ptr<Pipeline::Reading> Pipeline::take_reading() {
  if (reading_ != nullptr) hub_->buffers.remove_in_flight(reading_->request.bytes);
  return std::move(reading_);
}

}  // namespace conclave::frontend::zookeeper
