// How many of the written bytes have not been sent, if only the number of unsent encrypted bytes is known.
// It changes only when data is written or sent, never by itself, so it shows whether the peer is reading.
// Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace conclave::tls {

class Unsent {
 public:
  // `plain` bytes were written as `encrypted` ones, of which, together with all before, `unsent` have not left.
  void wrote(size_t plain, size_t encrypted, size_t unsent) {
    forget(encrypted_ + encrypted - unsent);
    const bool begins = parts_.empty() || parts_.back().plain == plain_ ||  // what was before is not ours
                        encrypted_ - parts_.back().encrypted >= kPartBytes;
    if (begins) parts_.push_back({plain_, encrypted_});
    plain_ += plain;
    encrypted_ += encrypted;
  }

  // The number of unsent plain bytes while `unsent` encrypted ones have not been sent.
  size_t plain(size_t unsent) const {
    if (unsent == 0) return 0;
    const uint64_t left = encrypted_ - std::min<uint64_t>(unsent, encrypted_);
    const auto behind = std::ranges::upper_bound(parts_, left, {}, &Part::encrypted);
    if (behind == parts_.begin()) return parts_.empty() ? 0 : plain_ - parts_.front().plain;
    const Part& part = *std::prev(behind);
    const uint64_t end = behind == parts_.end() ? plain_ : behind->plain;
    return plain_ - std::min(part.plain + (left - part.encrypted), end);
  }

 private:
  static constexpr uint64_t kPartBytes = 64 << 10;
  struct Part {  // where it begins
    uint64_t plain;
    uint64_t encrypted;
  };

  void forget(uint64_t left) {
    size_t gone = 0;
    while (gone < parts_.size() && (gone + 1 < parts_.size() ? parts_[gone + 1].encrypted : encrypted_) <= left) ++gone;
    if (gone > 0) parts_.erase(parts_.begin(), parts_.begin() + static_cast<ptrdiff_t>(gone));
  }

  uint64_t plain_ = 0;  // written in all
  uint64_t encrypted_ = 0;
  std::vector<Part> parts_;
};

}  // namespace conclave::tls
