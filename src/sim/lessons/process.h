// Whom the lessons are about.
#pragma once

#include <cstdint>

#include "base/ids.h"

namespace conclave::lessons {

using Process = StrongId<struct ProcessTag, uint8_t>;  // numbered from 1

}  // namespace conclave::lessons
