// When values are compressed. Servers use the defaults; tests and simulations shorten them. Pure.
#pragma once

#include <cstddef>

#include "base/time.h"

namespace conclave::keys {

struct PackingOptions {
  Duration cold_after = Duration::seconds(5);  // A value is compressed when it is between once and twice as old.
  size_t backlog_bytes_max = 32 << 20;         // If more values than this are waiting, writes wait for compression.
  size_t sample_bytes = 400 << 10;             // A dictionary is made from this much, and has half of the size.
  Duration dictionary_life = Duration::seconds(86'400);
};

}  // namespace conclave::keys
