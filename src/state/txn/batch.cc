#include "state/txn/batch.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace conclave::state {
namespace {

constexpr char kBatchMark = 3;  // A transaction begins with its version, which is 1 or 2.
constexpr size_t kBatchLengthBytes = sizeof(uint32_t);
constexpr size_t kBatchBufferBytes = (64 << 10) - 1;
constexpr size_t kCopiedBatchBytesMax = 2 << 20;

BytesView payload_in(BytesView batch, size_t transactions) {
  return transactions == 1 ? batch.substr(sizeof(kBatchMark) + kBatchLengthBytes) : batch;
}

}  // namespace

size_t BatchWriter::add(const Transaction& txn, size_t transactions_max, std::vector<Blob>* payloads) {
  if (transactions_ == 0) {
    buffer_.reserve(kBatchBufferBytes);
    buffer_.assign(1, kBatchMark);
  }
  const size_t start = buffer_.size();
  encode(txn, &buffer_.append(kBatchLengthBytes, '\0'));
  const size_t bytes = buffer_.size() - start - kBatchLengthBytes;
  put_fixed(buffer_.data() + start, static_cast<uint32_t>(bytes));
  if (bytes > kFullBytes && transactions_ > 0) {
    payloads->emplace_back(Bytes(payload_in(BytesView(buffer_).substr(0, start), std::exchange(transactions_, 0))));
    buffer_.erase(sizeof(kBatchMark), start - sizeof(kBatchMark));
  }
  if (++transactions_ >= transactions_max || buffer_.size() >= kFullBytes) flush(payloads);
  return bytes;
}

// An entry may stay in memory for long, so it takes over the buffer only if it nearly fills it, or is too long to copy.
void BatchWriter::flush(std::vector<Blob>* payloads) {
  if (transactions_ == 0) return;
  const bool fills_buffer = buffer_.size() >= std::min(buffer_.capacity() / 4 * 3, kCopiedBatchBytesMax);
  const auto batch = std::make_shared<const Bytes>(fills_buffer ? std::exchange(buffer_, {}) : Bytes(buffer_));
  payloads->emplace_back(batch, payload_in(*batch, std::exchange(transactions_, 0)));
  if (buffer_.capacity() > kBatchBufferBytes) Bytes().swap(buffer_);
}

BatchReader::BatchReader(BytesView payload)
    : is_batch_(payload.starts_with(kBatchMark)), in_(payload.substr(is_batch_ ? sizeof(kBatchMark) : 0)) {}

size_t count_transactions(BytesView payload) {
  size_t count = 0;
  for (BatchReader batch(payload); count == 0 || !batch.rest().empty(); batch.next()) ++count;
  return count;
}

Result<std::vector<Transaction>> decode_transactions(BytesView payload) {
  std::vector<Transaction> transactions;
  for (BatchReader batch(payload); transactions.empty() || !batch.rest().empty();) {
    auto txn = decode_transaction(batch.next());
    if (!txn) return std::unexpected(std::move(txn.error()));
    transactions.push_back(*std::move(txn));
  }
  return transactions;
}

}  // namespace conclave::state
