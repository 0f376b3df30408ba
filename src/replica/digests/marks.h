// The digests that a replica remembers, to compare with others that are at other places in the log. It keeps the digest
// at the last multiple of each power of two: replicas that are n entries apart usually share one that is a few n back,
// however fast the log grows. That takes at most 64 marks, and one digest for eight entries. Pure.
#pragma once

#include <bit>
#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "wire/peer/digest_messages.h"

namespace conclave::replica {

using wire::peer::DigestMark;

class Marks {
 public:
  static bool is_due(Index index) { return index.value % 8 == 0; }
  // REQUIRES: it is due, and behind all others.
  void add(DigestMark mark) {
    const auto rank = [](const DigestMark& of) { return std::countr_zero(of.index.value); };
    while (!marks_.empty() && rank(marks_.back()) <= rank(mark)) marks_.pop_back();
    marks_.push_back(mark);
  }
  void clear() { marks_.clear(); }

  const std::vector<DigestMark>& stored() const { return marks_; }
  // By ascending index; the last one is `present`, which is all that replicas need while nothing is written.
  std::vector<DigestMark> with(DigestMark present) const {
    std::vector<DigestMark> all = marks_;
    if (all.empty() || all.back().index < present.index) all.push_back(present);
    return all;
  }

 private:
  std::vector<DigestMark> marks_;
};

}  // namespace conclave::replica
