// What a part needs of the machine when it starts, for `conclave server --check`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "env/network.h"

namespace conclave::server {

struct Place {
  enum class Kind : uint8_t {
    directory,           // made if it is missing
    existing_directory,  // written to
    file,                // written to
    port,
    datagrams,  // a UDP port
  };
  Kind kind = Kind::port;
  std::string_view setting;  // that asks for it
  std::string path;          // of a directory or file
  env::Address address;      // of a port
  bool required = true;      // otherwise the server runs without
  std::string fault;         // why it cannot be used, if that is known without a look
};
using Places = std::vector<Place>;

}  // namespace conclave::server
