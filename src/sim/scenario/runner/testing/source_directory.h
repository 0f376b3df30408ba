#pragma once

namespace conclave {

// Returns the root of the source tree. cmake/unit_tests.cmake generates the definition.
const char* source_directory();

}  // namespace conclave
