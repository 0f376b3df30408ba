// Keeps the history from one position on in memory, with the versions that it replaced, while a reader needs it across
// turns of the loop. Compaction goes on; only the sweep waits. Keyspace::pin() makes one. Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <utility>

namespace conclave::keys {

class Pin {
 public:
  using Positions = std::multiset<uint64_t>;

  Pin() = default;
  Pin(const std::shared_ptr<Positions>& all, uint64_t position) : all_(all), own_(all->insert(position)) {}
  Pin(Pin&&) noexcept = default;
  Pin& operator=(Pin other) noexcept {
    all_.swap(other.all_);
    std::swap(own_, other.own_);
    return *this;
  }
  ~Pin() {
    if (const auto all = all_.lock()) all->erase(own_);
  }

  // False after the keyspace was cleared or an import has rewritten its past. The reader must then give up.
  bool holds() const { return !all_.expired(); }
  // REQUIRES: it holds.
  uint64_t position() const { return *own_; }

 private:
  std::weak_ptr<Positions> all_;
  Positions::iterator own_;
};

}  // namespace conclave::keys
