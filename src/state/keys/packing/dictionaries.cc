#include "state/keys/packing/dictionaries.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/probe.h"

namespace conclave::keys {

bool Dictionaries::load(uint8_t number, int64_t trained_ms, BytesView bytes) {
  constexpr size_t kBytesMax = 1 << 20;
  const bool is_free = number != kNone && number <= kNumberMax && !kept_.contains(number);
  if (!is_free || trained_ms < 0 || bytes.size() > kBytesMax) return false;
  auto dictionary = Dictionary::load(bytes);
  if (!dictionary) return false;
  if (current_ == kNone || trained_ms == 0 || trained_ms >= kept_.at(current_).trained_ms) current_ = number;
  memory_bytes_ += dictionary->memory_bytes();
  kept_.emplace(number, Kept{.dictionary = *std::move(dictionary), .trained_ms = trained_ms});
  return true;
}

uint8_t Dictionaries::add(Dictionary dictionary) {
  uint8_t number = 1;
  while (kept_.contains(number)) ++number;
  if (number > kNumberMax) return kNone;
  memory_bytes_ += dictionary.memory_bytes();
  kept_.emplace(number, Kept{.dictionary = std::move(dictionary)});
  return number;
}

void Dictionaries::drop_unused(Compressor& compressor) {
  std::erase_if(kept_, [&](const auto& numbered) {
    const auto& [number, kept] = numbered;
    if (kept.plain_bytes > 0 || number == current_) return false;
    memory_bytes_ -= kept.dictionary.memory_bytes();
    compressor.forget_dictionary();
    return true;
  });
}

void Dictionaries::offer(BytesView value, size_t packed_bytes, Compressor& compressor, Budget& budget) {
  constexpr size_t kNumbersForSuccessors = 3;
  if (kept_.size() >= kNumberMax - kNumbersForSuccessors) return;
  if (!samples_.is_due(value.size(), packed_bytes, sample_bytes_, round_bytes_)) return;
  samples_.add(value);
  if (samples_.bytes() < sample_bytes_) return;

  const Samples samples = std::exchange(samples_, {});
  round_bytes_ = std::min(std::max<uint64_t>(2 * round_bytes_, sample_bytes_ / 2), round_bytes_max_);
  auto trained = samples.train(budget);
  const size_t bytes_now = samples.packed_bytes(find(current_), compressor);
  if (!trained || samples.packed_bytes(&*trained, compressor) > bytes_now - bytes_now / 10) return;
  CONCLAVE_PROBE("keys.dictionary-trained");
  current_ = add(*std::move(trained));
}

void Dictionaries::start_over() {
  current_ = kNone;
  round_bytes_ = 0;
  std::exchange(samples_, {});
}

uint8_t Dictionaries::find_outdated(int64_t now_ms, Duration life) {
  uint8_t outdated = kNone;
  for (auto& [number, kept] : kept_) {
    if (kept.trained_ms == 0) kept.trained_ms = std::max<int64_t>(now_ms, 0);
    if (number != current_ && kept.plain_bytes == 0) continue;
    const bool has_expired = std::abs(now_ms - kept.trained_ms) >= life.ms();
    if (has_expired || (number != current_ && is_little_used(number))) outdated = number;
  }
  return outdated;
}

uint8_t Dictionaries::replace(uint8_t number, std::optional<Dictionary> successor) {
  const uint8_t added = successor ? add(*std::move(successor)) : kNone;
  if (number != current_) return added;
  std::exchange(samples_, {});  // They may be as old as the dictionary.
  if (added == kNone) round_bytes_ = 0;
  return current_ = added;
}

}  // namespace conclave::keys
