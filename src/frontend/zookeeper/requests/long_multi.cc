// The part of the pipeline for multis that are too long to decode or to answer in one turn (P6).
#include "frontend/zookeeper/requests/pipeline.h"

namespace conclave::frontend::zookeeper {
namespace {

class MultiAnswer final : public LongAnswer {
 public:
  MultiAnswer(std::vector<wire::OpCode> ops, state::Outcome outcome)
      : ops_(std::move(ops)), outcome_(std::move(outcome)) {
    wire::Writer writer(&end_);
    encode_multi_end(&writer);
    bytes_ = end_.size();
    for (size_t i = 0; i < ops_.size(); ++i) bytes_ += multi_result_bytes(ops_[i], outcome_, i);
  }

  size_t bytes() const { return bytes_; }
  Left write(size_t size, Budget& budget, Bytes* out) override {
    wire::Writer writer(out);
    for (; next_ < ops_.size(); ++next_) {
      const size_t before = out->size();
      if (before >= size || budget.is_spent()) return Left::some;
      write_multi_result(ops_[next_], outcome_, next_, &writer);
      budget.spend(cost::kItem + (out->size() - before) * cost::kByte);
    }
    return out->append(end_), Left::nothing;
  }
  size_t count_bytes(Budget&) const override { return bytes_ + outcome_.ops.size() * sizeof(state::OpOutcome); }

 private:
  const std::vector<wire::OpCode> ops_;
  const state::Outcome outcome_;
  Bytes end_;
  size_t bytes_ = 0;
  size_t next_ = 0;
};

}  // namespace

void Pipeline::start_long_multi(const wire::RequestHeader& header, BytesView body, Instant received) {
  hub_->buffers.add_in_flight(body.size());
  decoding_.reset(new Decoding{.header = header, .received = received, .body = Bytes(body)});
  hub_->jobs.within_turn([this](Budget& budget) { return continue_decoding(budget); });
}

env::Progress Pipeline::continue_decoding(Budget& budget) {
  Decoding& multi = *decoding_;
  for (; !multi.is_counted; ++multi.operations, budget.spend(cost::kItem / 2)) {
    if (budget.is_spent()) return env::Progress::more;
    multi.is_counted = !decode_multi_op(&multi.counting);
  }
  std::get<state::MultiRequest>(multi.write.body).ops.reserve(multi.operations);
  if (!read_multi(hub_->settings.release, &multi.in, budget, &multi.write)) return env::Progress::more;
  const std::unique_ptr<Decoding> done = take_decoding();
  if (parting_ != nullptr) {
    closed_ = true;
    host_->drop("this replica has left the cell");
  } else if (done->in.ok()) {
    submit_write(done->header, &done->write, done->body, done->received);
  } else {
    answer_or_queue(done->header, wire::ErrorCode::marshalling_error, {}, done->received);
  }
  return env::Progress::done;
}

std::unique_ptr<Pipeline::Decoding> Pipeline::take_decoding() {
  if (decoding_ != nullptr) hub_->buffers.remove_in_flight(decoding_->body.size());
  return std::move(decoding_);
}

void Pipeline::answer_long_multi(PendingRequest& pending) {
  if (pending.reply.last || pending.reply.outcome.ops.empty()) return answer(pending);
  if (drop_if_unknown(pending)) return;
  const wire::ErrorCode code = to_wire(pending.reply.outcome.code);
  auto rest = std::make_unique<MultiAnswer>(std::move(pending.ops), std::move(pending.reply.outcome));
  Bytes* const out = host_->output();
  const size_t start = out->size();
  FrameWriter frame(out);
  wire::Writer(out).put(wire::ReplyHeader{.xid = pending.xid, .zxid = reply_zxid(pending.reply.zxid)});
  frame.finish(rest->bytes());
  replied(pending, code, out->size() - start + rest->bytes());
  host_->answered_by(std::move(rest));
}

}  // namespace conclave::frontend::zookeeper
