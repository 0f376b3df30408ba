// getEphemerals. One pass counts the paths and a second one sends them. Only the session itself adds to them, and its
// later requests wait, so only deletions have to be followed.
#include "absl/container/btree_set.h"
#include "frontend/zookeeper/requests/long_read.h"

namespace conclave::frontend::zookeeper {
namespace {

constexpr size_t kLengthBytes = sizeof(int32_t);
constexpr size_t kCopyBytes = 64;  // of memory, beside the path

class GetEphemerals final : public LongRead, private LongReads::Listener {
 public:
  GetEphemerals(Hub& hub, SessionId session, BytesView body)
      : LongRead(body), Listener(hub.long_reads), hub_(hub), session_(session) {
    wire::Reader in(body_);
    prefix_ = in.get<wire::PathRequest>().path.value_or("");
    if (prefix_.find_first_not_of(" \t\n\r\f\v") == BytesView::npos) prefix_ = "/";
    if (!in.ok()) fail(wire::ErrorCode::marshalling_error);
  }
  ~GetEphemerals() override { hub_.long_reads.discard(deleted_); }

  env::Progress prepare(const ReadContext&, Budget& budget, bool) override {
    while (code() == wire::ErrorCode::ok) {
      if (budget.is_spent()) return env::Progress::more;
      if (!advance(budget)) break;
      if (!last_.starts_with(prefix_)) continue;
      ++count_;
      left_ += kLengthBytes + last_.size();
    }
    size_ = kLengthBytes + left_;
    last_.clear();
    return env::Progress::done;
  }

  Left write(size_t size, Budget& budget, Bytes* out) override {
    wire::Writer writer(out);
    if (!std::exchange(has_begun_, true)) writer.put(count_);
    while (left_ > 0) {
      if (is_lost_) return Left::lost;
      if (out->size() >= size || budget.is_spent()) return Left::some;
      is_lost_ = !advance(budget);
      if (is_lost_ || !last_.starts_with(prefix_)) continue;
      is_lost_ = kLengthBytes + last_.size() > left_;
      if (is_lost_) continue;
      writer.put(BytesView(last_));
      left_ -= kLengthBytes + last_.size();
    }
    return Left::nothing;
  }

  size_t count_bytes(Budget&) const override { return body_.size() + deleted_bytes_; }

 private:
  // Moves last_ to the next path. Returns false if there is none.
  bool advance(Budget& budget) {
    const auto next = hub_.replica.state().ephemerals_after(session_, last_, 1);
    if (!deleted_.empty() && (next.empty() || *deleted_.begin() < next.front())) {
      last_ = std::move(deleted_.extract(deleted_.begin()).value());
      deleted_bytes_ -= kCopyBytes + last_.size();
    } else if (next.empty()) {
      return false;
    } else {
      last_ = next.front();
    }
    budget.spend(2 * cost::kItem + last_.size() * cost::kByte);
    return true;
  }

  void on_applied(const state::Applied& applied) override {
    hub_.jobs.charge(cost::kStep + applied.events.size());
    const bool is_counted = size_ > 0;
    for (const state::NodeEvent& event : applied.events) {
      if (event.owner != session_ || event.kind != state::NodeEventKind::deleted) continue;
      if (!event.path.starts_with(prefix_)) continue;
      if (!is_counted && event.path <= last_) {
        --count_;
        left_ -= kLengthBytes + event.path.size();
      } else if (is_counted && event.path > last_) {
        deleted_bytes_ += kCopyBytes + deleted_.emplace(event.path).first->size();
        hub_.jobs.charge(cost::kItem);
      }
    }
  }

  Hub& hub_;
  const SessionId session_;
  BytesView prefix_;
  std::string last_;
  int32_t count_ = 0;
  size_t left_ = 0;  // bytes of paths that are counted and not written
  bool has_begun_ = false;
  bool is_lost_ = false;
  absl::btree_set<std::string> deleted_;  // after they were counted, and before they were written
  size_t deleted_bytes_ = 0;
};

}  // namespace

std::unique_ptr<LongRead> begin_get_ephemerals(Hub& hub, SessionId session, BytesView body) {
  return std::make_unique<GetEphemerals>(hub, session, body);
}

}  // namespace conclave::frontend::zookeeper
