// A multi that is evaluated, decoded and applied in slices has the result of one that is not, and nobody sees a part.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "state/service/testing/loading.h"
#include "state/service/testing/support.h"

namespace conclave::state::testing::sliced_multi_test {

template <class T>
Bytes bytes_of(const T& value) {
  Bytes out;
  encode(value, &out);
  return out;
}

class SlicedMulti : public ::testing::Test {
 protected:
  SlicedMulti() {
    for (size_t i = 0; i < 7; ++i) {
      for (const char* name : {"/a", "/b"}) paths.push_back(paths[i] + name);
    }
    whole.open();
    sliced.open();
  }

  // Its operations succeed, since each is first tried on a third cell.
  MultiRequest next_multi() {
    if (!trial.service.session(kClient)) trial.open();
    MultiRequest multi;
    while (multi.ops.size() < 12) {
      const std::string& path = paths[1 + random.below(paths.size() - 1)];
      const Bytes data(random.below(200), 'd');
      const NodeKind kind = random.chance(1, 4) ? NodeKind::ephemeral : NodeKind::persistent;
      const Acl acl{kOpen.front(), {kRead, "ip", fmt::format("10.0.0.{}", random.below(9))}};
      const MultiRequest::Op choices[] = {CreateRequest{path, data, acl, kind}, DeleteRequest{path},
                                          SetDataRequest{path, data}};
      const MultiRequest::Op& op = choices[random.below(3)];
      if (trial.client(MultiRequest{{op}}).code == Code::ok) multi.ops.push_back(op);
    }
    return multi;
  }

  std::string seen() const {
    const Service& state = sliced.service;
    std::string out = fmt::format("{} {}", state.digest(), state.ephemeral_count(kClient));
    for (const std::string& path : state.ephemerals(kClient)) out += path;
    for (const std::string& path : paths) {
      const auto node = state.get(path, {});
      out += fmt::format("\n{} {} {} {}", path, state.exists(path), state.stat(path, {}).has_value(),
                         state.lock(path) != nullptr);
      if (!node) continue;
      out += bytes_of(Outcome{.ops = {{.kind = OpKind::create, .stat = node->stat}}});
      out += fmt::format("{} {} {}", node->data, *state.count_descendants(path, {}), state.acl(path, {})->back().id);
      for (const std::string_view name : state.children_after(path, "", 1)) out += name;
      for (const std::string_view name : state.children_after(path, "a", 9)) out += name;
    }
    return out;
  }

  // Returns the check of a reader that begins now.
  std::move_only_function<void()> begin_reader(const std::string& path) {
    const Service& state = sliced.service;
    if (!state.exists(path)) return [] {};
    std::string names;
    for (const std::string_view name : state.children_after(path, "", 9)) names += name;
    return [names, bytes = sliced.data(path), data = *state.freeze(path, {}, FrozenNode::Part::data),
            children = *state.freeze(path, {}, FrozenNode::Part::children)] {
      EXPECT_EQ(data->data(), bytes);
      std::string listed;
      Budget all = Budget::unlimited();
      children->read_children(all, [&](std::string_view name) { return listed += name, true; });
      EXPECT_EQ(listed, names);
      EXPECT_EQ(children->name_bytes(), names.size());
    };
  }

  std::variant<Transaction, Refusal, NotAdmitted> evaluate(const Request& request,
                                                           const std::function<void(int)>& between) {
    for (int step = 0;; ++step) {
      Budget budget(1);
      Bytes encoded;
      auto result = sliced.evaluator->evaluate(request, {.time_ms = sliced.now_ms,
                                                         .origin = sliced.origin,
                                                         .budget = &budget,
                                                         .continues = step > 0,
                                                         .encoded = &encoded});
      if (const auto* const txn = std::get_if<Transaction>(&result)) {
        EXPECT_EQ(encoded, bytes_of(*txn));
      }
      if (!std::holds_alternative<NotAdmitted>(result)) {
        EXPECT_GE(step, 12);
        return result;
      }
      between(step);
    }
  }

  Random random{1};
  std::vector<std::string> paths{""};
  Cell trial, whole, sliced;
};

TEST_F(SlicedMulti, ReadersSeeTheEarlierStateUntilItIsComplete) {
  std::deque<std::move_only_function<void()>> readers;
  for (int round = 0; round < 400 && !HasFailure(); ++round) {
    const AcquireLockRequest lock{.path = paths[1 + random.below(paths.size() - 1)], .handle = 1};
    ASSERT_EQ(whole.client(lock).code, sliced.client(lock).code);
    const Outcome expected = whole.client(next_multi());
    const Bytes encoded = bytes_of(whole.last_transaction);
    TransactionReader reader(encoded);
    int steps = 0;
    for (Budget budget(1); !reader.read(budget); budget = Budget(1)) ++steps;
    EXPECT_EQ(steps, 11);
    const Transaction& txn = reader.result().value();
    const std::string before = seen();
    const uint64_t digest = sliced.service.digest();
    const auto snapshot = sliced.service.begin_snapshot();
    for (Budget budget(1); !sliced.service.prepare(txn, budget); budget = Budget(1)) {
      ASSERT_EQ(seen(), before) << round;
      readers.push_back(begin_reader(paths[random.below(paths.size())]));
    }
    EXPECT_TRUE(sliced.service.is_applying());
    const Applied applied = sliced.service.apply(txn);
    EXPECT_EQ(bytes_of(applied.outcome), bytes_of(expected));
    EXPECT_EQ(applied.events.size(), whole.last_applied.events.size());
    EXPECT_EQ(applied.removed_locks.size(), whole.last_applied.removed_locks.size());
    EXPECT_EQ(sliced.service.digest(), whole.service.digest());
    Service loaded;
    ASSERT_TRUE(load(loaded, snapshot_of(*snapshot)));
    EXPECT_EQ(loaded.digest(), digest);
    for (; readers.size() > 50; readers.pop_front()) readers.front()();
    whole.next_epoch();
    sliced.next_epoch();
  }
}

TEST_F(SlicedMulti, EvaluationSurvivesAppliedTransactionsAndOtherRequests) {
  std::optional<Stored> proposed;
  const auto between = [&](int step) {
    if (step == 3 && proposed) {
      sliced.service.apply(proposed->txn);
      sliced.evaluator->on_applied(std::exchange(proposed, std::nullopt)->txn.zxid);
    }
    if (step != 6 || random.chance(2, 3)) return;
    const CheckRequest check{paths[1 + random.below(paths.size() - 1)]};
    EXPECT_EQ(sliced.client(check).code, whole.client(check).code);
  };
  for (int round = 0; round < 400; ++round) {
    MultiRequest multi = next_multi();
    const Request request{kClient, {}, multi};
    if (round % 2 == 0) {
      multi.ops.emplace_back(CheckRequest{"/none"});
      const Request failing{kClient, {}, multi};
      const auto refused = evaluate(failing, between);
      ASSERT_EQ(bytes_of(std::get<Refusal>(refused).outcome), bytes_of(whole.run(failing)));
    }
    proposed = Stored(std::get<Transaction>(evaluate(request, between)));
    whole.run(request);
    ASSERT_EQ(*proposed->bytes, bytes_of(whole.last_transaction));
  }
}

}  // namespace conclave::state::testing::sliced_multi_test
