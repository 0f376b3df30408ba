#include "state/keys/read/reader.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "state/keys/testing/master.h"

namespace conclave::keys::testing::reader_test {

std::string text_of(const TxnResponse& response) {
  std::string text;
  const auto add = [&](const std::vector<KeyValue>& kvs, int64_t count, bool more) {
    for (const KeyValue& kv : kvs) text += fmt::format("{}={}@{} ", kv.key, kv.value, kv.mod_revision);
    text += fmt::format("{} {}; ", count, more);
  };
  for (const OperationResponse& one : response.responses) {
    std::visit(Overloaded{[&](const RangeResponse& range) { add(range.kvs, range.count, range.more); },
                          [&](const PutResponse& put) { add({put.prev_kv.value_or(KeyValue())}, 0, false); },
                          [&](const DeleteResponse& deletion) { add(deletion.prev_kvs, deletion.deleted, false); },
                          [&](const TxnResponse& nested) { text += text_of(nested); }, [](std::monostate) {}},
               one.response);
  }
  return text;
}

TEST(Reader, AResponseInSlicesIsThatOfItsRevisionWhateverIsAppliedAndSweptMeanwhile) {
  Random random(1);
  Draw draw(random);
  Master master;
  const auto below = [&](uint64_t bound) { return static_cast<int64_t>(random.below(bound)); };
  const auto disturb = [&] {
    if (below(3) == 0) master.run(draw.request(master.keyspace.revision()));
    master.keyspace.sweep(100);
  };
  int compared = 0;
  for (int round = 0; round < 5000; ++round) {
    Request::Body body = draw.request(master.keyspace.revision());
    auto* const request = std::get_if<TxnRequest>(&body);
    if (request == nullptr) continue;
    request->success.push_back(
        {RangeRequest{"a", "z", below(4), below(2) * (master.keyspace.revision() - below(12)),
                      static_cast<SortOrder>(below(3)), static_cast<SortTarget>(below(2) * below(5)), false,
                      below(4) == 0, below(8) == 0, master.keyspace.revision() - below(30)}});
    const Verdict verdict = master.run(*request);
    if (verdict.code != Code::ok) continue;
    const std::string at_once = text_of(whole_response(master.keyspace, *request, verdict).value());
    const auto sliced = whole_response(master.keyspace, *request, verdict, 1 + below(300), disturb);
    if (!sliced && sliced.error() == Code::not_open) continue;  // an import
    ASSERT_EQ(text_of(sliced.value()), at_once) << "round " << round;
    ++compared;
  }
  EXPECT_GT(compared, 1000);
}

TEST(Reader, ManyKeysAndManyVersionsTakeManySlices) {
  Master master;
  for (int i = 0; i < 5000; ++i) master.run(txn(put("hot"), put(std::to_string(i))));
  for (const RangeRequest& range : {all_keys(), RangeRequest{.key = "hot", .revision = 2},
                                    RangeRequest{"0", "z", 1, 0, SortOrder::descend}, RangeRequest{"0", "z", 1, 300}}) {
    int slices = 0;
    const TxnRequest request = txn(range);
    EXPECT_TRUE(whole_response(master.keyspace, request, master.run(request), 100 * cost::kStep, [&] { ++slices; }));
    EXPECT_GE(slices, 40) << range.key << " at " << range.revision;
  }
}

}  // namespace conclave::keys::testing::reader_test
