#include "state/keys/quotas/quotas.h"

#include <gtest/gtest.h>

#include "state/keys/testing/master.h"

namespace conclave::keys::testing::quotas_test {

uint64_t stored(const Master& master, std::string_view name) {
  size_t looked_at = 0;
  return Quotas::bytes_of(*master.quotas.find(name), master.keyspace, &looked_at);
}

TEST(Quotas, AKeyCountsForItsLongestPrefix) {
  Master master;
  master.quotas.define({{"all", {""}}, {"outer", {"a", "\xff\xff"}}, {"inner", {"a/b/", "a\xff"}}});
  const std::pair<Bytes, std::string> owners[] = {
      {"0", "all"},           {"a", "outer"}, {"a/b/", "inner"},        {"a/b0", "outer"},
      {"a\xff\xff", "inner"}, {"b", "all"},   {"\xff\xff\xff", "outer"}};
  for (const auto& [key, owner] : owners) EXPECT_EQ(master.quotas.covering(key)->name, owner) << key;
  for (int n = 1000; n < 4000; ++n)
    master.run(txn(put("a/" + std::to_string(n), "old"), put("a/b/" + std::to_string(n))));
  master.run(txn(put("a/1000", "longer"), DeleteRequest{"a/2", "a/3"}));
  EXPECT_EQ(stored(master, "outer"), 2000 * (100 + 6 + 3) + 3U);
  EXPECT_EQ(stored(master, "inner"), 3000 * (100 + 8 + 1U));
  EXPECT_EQ(stored(master, "all"), 0U);
}

TEST(Quotas, ProposedPutsCountAndOnlyGrowthIsRefused) {
  Master master(/*lag=*/10);
  master.quotas.define({{"t", {"t/"}, 1000}});
  const Bytes value(397, 'x');
  const auto is_refused = [&](const Request::Body& request) { return master.run(request).code == Code::no_space; };
  EXPECT_FALSE(is_refused(txn(put("t/a", value))));
  EXPECT_FALSE(is_refused(txn(put("t/b", value))));
  EXPECT_TRUE(is_refused(txn(put("other"), put("t/c", ""))));
  EXPECT_TRUE(is_refused(txn(put("t/a", value + "x"))));
  EXPECT_FALSE(is_refused(txn(put("t/a", value), put("u", value))));
  master.run(txn(DeleteRequest{"t/a"}));
  master.apply_all();
  EXPECT_EQ(master.keyspace.find("other"), nullptr);
  EXPECT_FALSE(is_refused(txn(put("t/c", ""))));
  master.quotas.define({{"t", {"t/"}, 700}});
  EXPECT_TRUE(is_refused(txn(put("t/d", "")))) << "the room of the former limit is gone";

  Master empty;
  empty.quotas.define({{"t", {"t/"}, 400}});
  EXPECT_EQ(empty.run(ImportRequest{50, {{"t/a", 3, 40, 2, value, 0}}}).code, Code::no_space);
}

}  // namespace conclave::keys::testing::quotas_test
