// Predicts the memory that imported keys will take in a cell, by compressing their values as a replica does. Pure.
#pragma once

#include <cstdint>

#include "state/keys/packing/values.h"
#include "state/keys/sizes.h"
#include "state/keys/store/allocation.h"

namespace conclave::cli::etcd_import {

class MemoryEstimate {
 public:
  void add(const keys::KeyValue& kv, keys::Measure measure) {
    keys::Key* const key = keys::make_key(kv.key);
    key->newest = values_.make_version(key, {.key = kv.key, .value = kv.value, .version = 1}, 0);
    Budget all = Budget::unlimited();
    while (measure == keys::Measure::packed && values_.figures().backlog_bytes > 0) values_.pack_next(all);
    bytes_ += keys::key_bytes(key->size) + keys::memory_bytes(*key->newest) + keys::kDeletionBytes;
    values_.forget(*key->newest);
    keys::free_key(key);
  }
  uint64_t bytes() const { return bytes_ + values_.dictionaries().memory_bytes(); }

 private:
  keys::Users users_;
  keys::Values values_{users_};
  uint64_t bytes_ = 0;
};

}  // namespace conclave::cli::etcd_import
