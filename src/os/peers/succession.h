// The identity of a cell that has taken the place of another one, whose replicas may still be running at a site that
// was given up (docs/operate/two-sites.md). Its upper half is random, and its lower half is a hash of the upper one and
// of the former identity. So a replica recognizes its cell's successor in any hello, without having heard of it. Pure.
#pragma once

#include <cstdint>

#include "base/ids.h"

namespace conclave::os {

// Never 0.
CellId successor_of(CellId former, uint32_t random);
// True of one in 2^31 unrelated cells too.
bool succeeds(CellId cell, CellId former);

}  // namespace conclave::os
