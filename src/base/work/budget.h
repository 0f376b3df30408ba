// How much work a piece of code may still do before it must return to the event loop (env/jobs.h). Work is counted in
// estimated nanoseconds and never measured, so that a simulation yields at the same places in every run. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

namespace conclave {

// Estimates for data that is not in the CPU's cache.
namespace cost {
inline constexpr size_t kByte = 2;       // to encode or copy a byte, and to send it
inline constexpr size_t kStep = 50;      // to go to the next item of a container and look at it
inline constexpr size_t kItem = 200;     // to encode a record, without its bytes
inline constexpr size_t kUpdate = 1000;  // to insert into a large container or erase from it, or to send a message
}  // namespace cost

// A function that takes a budget makes progress unless the budget is already spent. It may overdraw it by one item.
class Budget {
 public:
  explicit Budget(int64_t nanoseconds) : left_(nanoseconds) {}
  static Budget unlimited() { return Budget(INT64_MAX); }

  void spend(size_t nanoseconds) { left_ -= static_cast<int64_t>(nanoseconds); }
  bool is_spent() const { return left_ <= 0; }
  int64_t left() const { return left_; }

 private:
  int64_t left_;
};

}  // namespace conclave
