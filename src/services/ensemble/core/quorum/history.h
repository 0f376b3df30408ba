// The history of a server when it joins a leader, or leads. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/ids.h"

namespace conclave::ensemble {

// A transaction as it came: the bytes of wire/apache/transaction.h.
struct Record {
  Zxid zxid;
  std::shared_ptr<const Bytes> transaction;
};

// The last transactions that the tree has, without a gap: for servers that missed only a few.
class Recent {
 public:
  static constexpr size_t kRecordsMax = 1'000;
  static constexpr size_t kBytesMax = 32 << 20;

  Recent() = default;
  // All after this one will be added.
  explicit Recent(Zxid after) : after_(after) {}

  void add(Record record) {
    bytes_ += record.transaction->size();
    records_.push_back(std::move(record));
    while (records_.size() > kRecordsMax || bytes_ > kBytesMax) {
      after_ = records_.front().zxid;
      bytes_ -= records_.front().transaction->size();
      records_.pop_front();
    }
  }

  Zxid last() const { return records_.empty() ? after_ : records_.back().zxid; }
  // Did the history go through this place? A counter of 0 is the begin of an epoch, where there is no transaction.
  bool passed(Zxid zxid) const {
    if (zxid == after_ || (zxid.counter() == 0 && zxid > after_)) return true;
    return std::ranges::find(records_, zxid, &Record::zxid) != records_.end();
  }
  template <class Visit>
  void for_each_after(Zxid zxid, Visit visit) const {
    for (const Record& record : records_) {
      if (record.zxid > zxid) visit(record);
    }
  }

 private:
  std::deque<Record> records_;
  Zxid after_;
  size_t bytes_ = 0;
};

struct History {
  Epoch accepted;
  Epoch current;
  std::optional<Zxid> last_zxid;  // of its log; nothing: there is none
  Zxid decided;                   // it has heard so: nobody may cut that off
  bool strayed = false;           // its tree is not the leader's: it wants a whole one
  Recent recent;                  // of the tree
  std::deque<Record> open;        // the end of the log, of which it has not heard that it is decided
};

}  // namespace conclave::ensemble
