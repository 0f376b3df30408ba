// Reads files with certificates and keys, in any usual format. Errors name the file.
#pragma once

#include <string>

#include "base/result.h"
#include "security/tls/key_store.h"

namespace conclave::blocking {

// Text that begins with a mark of its encoding is read as such.
Result<tls::StoreFile> read_store_file(const std::string& path, std::string password);

}  // namespace conclave::blocking
