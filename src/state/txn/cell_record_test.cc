#include "state/txn/cell_record.h"

#include <gtest/gtest.h>

#include "state/txn/transaction.h"

namespace conclave::state::cell_record_test {
namespace {

constexpr ReplicaId kA{1}, kB{4};
const PendingRepair kPending{.action = {.kind = RepairAction::Kind::replace, .member = kA, .spare = kB},
                             .disk = 77,
                             .voter = true,
                             .address = {.peers = {{"a", 1}}, .election_port = 2, .client = {}, .front_ends = {}}};

Code refusal(BytesView record, const CellChange& change, bool is_from_master = false) {
  const auto changed = change_record(record, change, is_from_master, 0);
  return changed ? Code::ok : changed.error();
}

TEST(CellRecord, IsReadAsItWasWrittenAndNotInPart) {
  const CellRecord record{.policy = {.enabled = true, .replace_after = Duration::seconds(7)},
                          .paused_until_ms = 9,
                          .marks = {{kA, Mark::learner}, {kB, Mark::spare}},
                          .zones = {{kA, "east"}},
                          .pending = kPending,
                          .events = {{.number = 3, .at_ms = 5, .text = "Text."}}};
  const CellChange change{.finalizes = true, .enabled = false, .pause = Duration{0}, .begins = kPending, .event = "E"};
  const Bytes bytes = encode(record);
  EXPECT_EQ(decode_cell_record(bytes).value(), record);
  EXPECT_EQ(decode_cell_change(encode(change)).value(), change);
  for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(decode_cell_record(bytes.substr(0, size))) << size;
  EXPECT_FALSE(decode_cell_record(bytes + '\0'));
}

TEST(CellRecord, ALaterDataFormatIsRefusedInATransactionToo) {
  Bytes record = first_record(kNewestDataFormat);
  for (const bool is_later : {false, true}) {
    if (is_later) ++record.front();
    Bytes bytes;
    encode(Transaction{.facts = {CellTxn{record}}}, &bytes);
    EXPECT_EQ(decode_transaction(bytes).has_value(), !is_later);
  }
  EXPECT_EQ(decode_cell_record(record).error().kind, ErrorKind::unsupported);
}

TEST(CellRecord, OnlyFinalizingRaisesTheFormatAndNothingLowersIt) {
  using enum DataFormat;
  const auto format_after = [](DataFormat before, const CellChange& change) {
    return data_format_of(change_record(first_record(before), change, false, 0).value());
  };
  EXPECT_EQ(format_after(v2, {.enabled = true}), v2);
  EXPECT_EQ(format_after(v1, {.format = v2, .finalizes = true}), v2);
  EXPECT_EQ(format_after(v1, {.format = v3, .finalizes = true}), v3);
  EXPECT_EQ(format_after(v2, {.format = v3, .finalizes = true}), v3);
  EXPECT_EQ(format_after(v3, {.format = v2, .finalizes = true}), v3);
  EXPECT_EQ(refusal(first_record(v2), {.format = v3, .enabled = true}), Code::bad_version);
}

TEST(CellRecord, RefusesChangesThatDoNotFit) {
  EXPECT_EQ(refusal("", {.enabled = true}), Code::bad_version);
  const Bytes finalized = change_record("", {.finalizes = true}, false, 0).value();
  EXPECT_EQ(change_record(finalized, {.finalizes = true}, false, 1), finalized);
  EXPECT_EQ(refusal(finalized, {.replace_after = Duration::millis(999)}), Code::bad_arguments);
  EXPECT_EQ(refusal(finalized, {.enabled = true, .pause = Duration{INT64_MAX}}), Code::bad_arguments);
  EXPECT_EQ(refusal(finalized, {.pause = Duration::seconds(5)}), Code::reconfig_disabled);
  EXPECT_EQ(refusal(finalized, {.begins = kPending}), Code::bad_arguments);
  EXPECT_EQ(refusal(finalized, {.ends = true}, true), Code::reconfig_in_progress);
  const Bytes repairing = change_record(finalized, {.begins = kPending}, true, 0).value();
  EXPECT_EQ(refusal(repairing, {.begins = kPending}, true), Code::reconfig_in_progress);
  EXPECT_EQ(refusal(repairing, {.ends = true}, true), Code::ok);
}

TEST(CellRecord, APauseEndsByItselfAndOnlyTheLatestEventsStay) {
  Bytes bytes = change_record("", {.finalizes = true, .enabled = true}, false, 0).value();
  for (int n = 0; n < 60; ++n) bytes = change_record(bytes, {.pause = Duration::seconds(120)}, false, 1000).value();
  const CellRecord record = record_of(bytes);
  EXPECT_FALSE(record.repairs_at(120'999));
  EXPECT_TRUE(record.repairs_at(121'000));
  ASSERT_EQ(record.events.size(), CellRecord::kEventsMax);
  EXPECT_EQ(record.events.back(), (RepairEvent{61, 1000, "An operator paused automatic repair for 2 min."}));
}

}  // namespace
}  // namespace conclave::state::cell_record_test
