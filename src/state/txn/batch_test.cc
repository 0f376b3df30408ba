#include "state/txn/batch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "state/keys/fact.h"
#include "state/keys/request.h"

namespace conclave::state::batch_test {

using ::testing::ElementsAre;

// Each size is that of the value in one transaction.
std::vector<Blob> payloads_of(const std::vector<size_t>& sizes, size_t transactions_max) {
  BatchWriter writer;
  std::vector<Blob> payloads;
  for (uint32_t counter = 0; const size_t size : sizes) {
    const Bytes value(size, 'x');
    writer.add({.zxid = Zxid(Epoch(1), ++counter), .facts = {SetDataTxn{"/n", value}}}, transactions_max, &payloads);
  }
  writer.flush(&payloads);
  return payloads;
}

std::vector<size_t> counts_of(const std::vector<Blob>& payloads) {
  std::vector<size_t> counts;
  for (uint32_t counter = 0; const Blob& payload : payloads) {
    const std::vector<Transaction> all = decode_transactions(payload.view()).value();
    for (const Transaction& txn : all) EXPECT_EQ(txn.zxid.counter(), ++counter);
    EXPECT_EQ(counts.emplace_back(count_transactions(payload.view())), all.size());
    EXPECT_EQ(decode_transaction(payload.view()).has_value(), all.size() == 1) << "as earlier releases read it";
  }
  return counts;
}

TEST(TransactionBatch, EndsAtItsLimitsAndLeavesALongTransactionAlone) {
  EXPECT_THAT(counts_of(payloads_of({1, 1, 1}, 1)), ElementsAre(1, 1, 1));
  EXPECT_THAT(counts_of(payloads_of({1, 1, 1, 1, 1}, 2)), ElementsAre(2, 2, 1));
  EXPECT_THAT(counts_of(payloads_of({40'000, 40'000, 1, 1}, 64)), ElementsAre(2, 2));
  EXPECT_THAT(counts_of(payloads_of({1, 1, 100'000, 1, 100'000, 100'000}, 64)), ElementsAre(2, 1, 1, 1, 1));
}

TEST(TransactionBatch, HasTheDocumentedBytesAndIsRefusedIfCutShort) {
  Bytes expected = "\3";
  size_t last_start = 0;
  for (const Blob& single : payloads_of({1, 2}, 1)) {
    last_start = expected.size();
    expected.append({static_cast<char>(single.size()), 0, 0, 0}).append(single.view());
  }
  EXPECT_EQ(payloads_of({1, 2}, 2).at(0).view(), expected);
  for (size_t size = 0; size < expected.size(); ++size) {
    EXPECT_EQ(decode_transactions(BytesView(expected).substr(0, size)).has_value(), size == last_start) << size;
  }
}

TEST(TransactionBatch, TheKeyToPrefetchIsFoundInRequestsAndTransactions) {
  keys::TxnRequest update{.success = {{keys::PutRequest{.key = "put"}}}};
  for (const char* const expected : {"put", "compared"}) {
    Bytes request;
    encode(Request{.body = KeysRequest{encode(keys::Request{{.user = "u", .mark = 300}, update})}}, &request);
    EXPECT_EQ(keys::first_key_of_request(keys_request_in(request)), expected);
    update.compare.push_back({.key = "compared"});
  }
  Bytes fact, transaction;
  keys::encode_fact(keys::ChangeFact{300, "\1", {keys::PutFact{.key = "put"}}}, &fact);
  encode(Transaction{.facts = {KeysTxn{fact}}}, &transaction);
  EXPECT_EQ(keys::first_key_of_fact(keys_fact_in(transaction)), "put");
}

}  // namespace conclave::state::batch_test
