// Text with a row for each connection, session, node or watch, made while it is read. It is not a snapshot: rows that
// come or go meanwhile may be missing. Loop thread only.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "frontend/zookeeper/answers/long_answer.h"
#include "state/service/service.h"

namespace conclave::frontend::zookeeper {

class Listing final : public LongAnswer {
 public:
  // Each call looks at one item, and may append text. It returns false at the end.
  using Rows = std::move_only_function<bool(Bytes* out)>;

  void add_rows(Rows rows) { parts_.push_back(std::move(rows)); }
  void add_text(Bytes text) {
    add_rows([text = std::move(text)](Bytes* out) { return out->append(text), false; });
  }

  Left write(size_t size, Budget& budget, Bytes* out) override {
    while (!parts_.empty()) {
      const size_t before = out->size();
      if (before >= size || budget.is_spent()) return Left::some;
      if (!parts_.front()(out)) parts_.pop_front();
      budget.spend(2 * cost::kItem + (out->size() - before) * 4 * cost::kByte);
    }
    return Left::nothing;
  }

 private:
  std::deque<Rows> parts_;
};

// A position in the list of all sessions, each followed by its ephemeral nodes.
struct EphemeralPosition {
  std::optional<SessionId> session;
  std::string path;  // empty: it is at the session itself

  // Returns false at the end.
  bool advance(const state::Service& state) {
    if (const auto paths = state.ephemerals_after(session.value_or(SessionId()), path, 1); !paths.empty()) {
      path = paths.front();
      return true;
    }
    const auto next = state.sessions_after(session, 1);
    if (next.empty()) return false;
    session = next.front().id;
    path.clear();
    return true;
  }
};

}  // namespace conclave::frontend::zookeeper
