// A multi-read. It freezes each node that it names, in slices, and freezes a node again if that changes before the last
// one is reached. So all results are of one moment.
#include "absl/container/btree_map.h"
#include "base/probe.h"
#include "frontend/zookeeper/requests/long_read.h"
#include "frontend/zookeeper/requests/node_writer.h"
#include "frontend/zookeeper/requests/record.h"
#include "frontend/zookeeper/requests/translate.h"
#include "state/tree/path.h"
#include "wire/zookeeper/multi.h"

namespace conclave::frontend::zookeeper {
namespace {

using NodePart = state::FrozenNode::Part;
using wire::ErrorCode;
using wire::OpCode;

constexpr size_t kHeaderBytes = wire::wire_size_min<wire::MultiHeader>();
constexpr size_t kResultBytes = 320;         // of memory, with a frozen node
constexpr size_t kOperationBytesMin = 16;    // in a request
constexpr size_t kSmallRequestBytes = 2048;  // these never wait for memory

class MultiRead final : public LongRead, private LongReads::Listener {
 public:
  MultiRead(Hub& hub, BytesView body) : LongRead(body), Listener(hub.long_reads), hub_(hub) { size_ = kHeaderBytes; }
  ~MultiRead() override {
    reserve(0);
    hub_.long_reads.discard(results_);
  }

  env::Progress prepare(const ReadContext& reader, Budget& budget, bool may_wait) override {
    if (reserved_ == 0 && !admit(may_wait)) return env::Progress::blocked;
    who_ = &reader.who;
    marks_ephemerals_ = reader.marks_ephemerals;
    for (; !budget.is_spent(); budget.spend(cost::kUpdate)) {
      const std::optional<Key> key = next_operation();
      if (!in_.ok()) return fail(ErrorCode::marshalling_error);
      if (!key) return begin_reply();
      Result& result = results_[*key];
      if (result.uses == 0) freeze(*key, &result);
      ++result.uses;
      size_ += size_of(*key, result);
      record(hub_.settings.audit_log,
             key->second == NodePart::data ? audit::Operation::get_data : audit::Operation::get_children,
             {reader.session, reader.identities}, result.code, key->first);
    }
    return env::Progress::more;
  }

  Left write(size_t size, Budget& budget, Bytes* out) override {
    wire::Writer writer(out);
    while (true) {
      if (node_) {
        if (const Left left = node_->write(size, budget, out); left != Left::nothing) return left;
        node_.reset();
        if (--result_->second.uses == 0) results_.erase(result_);
      }
      if (out->size() >= size || budget.is_spent()) return Left::some;
      budget.spend(cost::kUpdate);
      const std::optional<Key> key = next_operation();
      if (!key) return encode_multi_end(&writer), Left::nothing;
      result_ = results_.find(*key);
      Result& result = result_->second;
      if (result.node == nullptr) {
        encode(wire::MultiResult{.op = OpCode::error, .body = wire::ErrorResponse{result.code}}, &writer);
        if (--result.uses == 0) results_.erase(result_);
        continue;
      }
      const OpCode op = key->second == NodePart::data ? OpCode::get_data : OpCode::get_children;
      writer.put(wire::MultiHeader{.op = op, .error = ErrorCode::ok});
      if (result.uses > 1) result.node->allow_rereading();
      node_.emplace(writer_of(*key, result));
    }
  }

  size_t count_bytes(Budget& budget) const override {
    size_t bytes = 0;
    for (const auto& [key, result] : results_) bytes += result.node == nullptr ? 0 : result.node->bytes();
    budget.spend(results_.size() * cost::kStep);
    return bytes;
  }

 private:
  using Key = std::pair<std::string_view, NodePart>;
  struct Result {
    std::unique_ptr<state::FrozenNode> node;  // null: `code` says why
    ErrorCode code = ErrorCode::ok;
    state::NodeKind kind = state::NodeKind::persistent;
    uint32_t uses = 0;  // operations that have yet to be answered with it
  };
  using Results = absl::btree_map<Key, Result>;

  // It reserves the most that it can need, so that it never waits while it holds memory.
  bool admit(bool may_wait) {
    LongReads& all = hub_.long_reads;
    if (may_wait && body_.size() > kSmallRequestBytes && all.memory.bytes() > hub_.buffers.unsent_bytes_max() / 4) {
      all.wanted_until = hub_.clock.now() + Duration::millis(200);
      return false;
    }
    reserve(body_.size() + (body_.size() / kOperationBytesMin + 1) * kResultBytes);
    return true;
  }

  void reserve(size_t bytes) { hub_.long_reads.memory.add(bytes - std::exchange(reserved_, bytes)); }

  env::Progress begin_reply() {
    stop_listening();
    reserve(body_.size() + results_.size() * kResultBytes);
    in_ = wire::Reader(body_);
    return env::Progress::done;
  }

  // Returns nothing at the end, and after a fault. Like ZooKeeper, it ignores the flag for a watch.
  std::optional<Key> next_operation() {
    const auto header = in_.get<wire::MultiHeader>();
    if (header.done) return std::nullopt;
    const auto path = in_.get<wire::PathWatchRequest>().path;
    if (!path || (header.op != OpCode::get_data && header.op != OpCode::get_children)) in_.fault();
    if (!in_.ok()) return std::nullopt;
    return Key{path->empty() ? state::kRootPath : *path,
               header.op == OpCode::get_data ? NodePart::data : NodePart::children};
  }

  void freeze(const Key& key, Result* result) {
    const state::Service& state = hub_.replica.state();
    auto node = state.freeze(key.first, *who_, key.second);
    result->code = node ? ErrorCode::ok : to_wire(node.error());
    result->node = node ? *std::move(node) : nullptr;
    if (result->node != nullptr && marks_ephemerals_) result->kind = state.get(key.first, *who_)->kind;
  }

  NodeWriter writer_of(const Key& key, const Result& result) const {
    if (key.second == NodePart::children) return {*result.node, NodePart::children, std::nullopt};
    const state::Stat& stat = result.node->stat();
    return {*result.node, NodePart::data, marks_ephemerals_ ? stat_to_wire(stat, result.kind) : to_wire(stat)};
  }

  size_t size_of(const Key& key, const Result& result) const {
    return kHeaderBytes + (result.node == nullptr ? sizeof(ErrorCode) : writer_of(key, result).size());
  }

  void on_applied(const state::Applied& applied) override {
    hub_.jobs.charge(cost::kStep);
    if (results_.empty()) return;
    for (const state::NodeEvent& event : applied.events) refresh(event.path);
    for (const state::OpOutcome& done : applied.outcome.ops) {
      if (done.kind == state::OpKind::set_acl) refresh(done.path);  // has no event
    }
  }

  void refresh(std::string_view path) {
    hub_.jobs.charge(cost::kItem);
    for (auto at = results_.lower_bound({path, NodePart::data}); at != results_.end() && at->first.first == path;
         ++at) {
      CONCLAVE_PROBE("zookeeper.multi-read-refreshed");
      auto& [key, result] = *at;
      size_ -= result.uses * size_of(key, result);
      freeze(key, &result);
      size_ += result.uses * size_of(key, result);
      hub_.jobs.charge(cost::kUpdate);
    }
  }

  Hub& hub_;
  wire::Reader in_{body_};
  const state::Identities* who_ = nullptr;
  bool marks_ephemerals_ = false;
  size_t reserved_ = 0;
  Results results_;  // the paths are views of the request
  // The result that is being written.
  Results::iterator result_;
  std::optional<NodeWriter> node_;
};

}  // namespace

std::unique_ptr<LongRead> begin_multi_read(Hub& hub, BytesView body) {
  return std::make_unique<MultiRead>(hub, body);
}

}  // namespace conclave::frontend::zookeeper
