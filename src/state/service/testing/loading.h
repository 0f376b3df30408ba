// Loads snapshots in tests, and compares the result with their summary. Test code only.
#pragma once

#include <algorithm>
#include <gtest/gtest.h>

#include "state/keys/keyspace.h"
#include "state/service/service.h"
#include "state/service/summary/summary.h"

namespace conclave::state::testing {

inline void expect_summary_of(const Service& service, const Summary& summary) {
  EXPECT_EQ(summary.digest, service.digest());
  EXPECT_EQ(summary.nodes, service.node_count());
  EXPECT_EQ(summary.sessions, service.session_count());
  EXPECT_EQ(summary.keys.value_or(0), service.keyspace().key_count());
  EXPECT_EQ(summary.cell_secret, service.cell_secret());
}

inline void expect_summary_in_rounds(const Service& service, BytesView bytes, size_t names_max) {
  const auto summary = summarize([bytes](const auto& feed) { return feed(bytes); }, names_max);
  ASSERT_TRUE(summary) << summary.error().message;
  expect_summary_of(service, *summary);
}

inline Result<> load_only(Service& service, BytesView bytes, size_t chunk) {
  auto loader = service.begin_load();
  for (; !bytes.empty(); bytes.remove_prefix(std::min(chunk, bytes.size())))
    if (auto fed = loader->feed(bytes.substr(0, chunk)); !fed) return fed;
  return loader->finish();
}

// Every snapshot that a test loads, damaged or not, also shows that summarize() comes to the same result.
inline Result<> load(Service& service, BytesView bytes, size_t chunk = 1 << 16) {
  const Result<> loaded = load_only(service, bytes, chunk);
  const auto summary = summarize([bytes](const auto& feed) { return feed(bytes); });
  EXPECT_EQ(summary.has_value(), loaded.has_value()) << (!summary  ? summary.error().message
                                                         : !loaded ? loaded.error().message
                                                                   : "");
  if (summary && loaded) expect_summary_of(service, *summary);
  return loaded;
}

}  // namespace conclave::state::testing
