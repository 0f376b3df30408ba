// The timing of KeepAlives, on which clients, proxies and masters agree. Pure.
#pragma once

#include "base/time.h"

namespace conclave::wire::chubby {

// Returns how long a server holds a KeepAlive if it has nothing to deliver (CH-68). A strict lease counts from the
// arrival of the KeepAlive, so half of it is left when the next one is granted. Any other lease counts from the answer,
// and a third is left.
constexpr Duration keep_alive_hold(Duration lease, bool strict) {
  return strict ? lease / 4 : lease * 2 / 3;
}

}  // namespace conclave::wire::chubby
