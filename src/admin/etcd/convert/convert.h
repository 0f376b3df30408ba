// `conclave etcd convert`: turns the configuration of one etcd member into that of a replica. docs/migrate/from-etcd.md
// is the manual. Pure.
#pragma once

#include <string>
#include <vector>

#include "admin/etcd/convert/sources.h"

namespace conclave::cli::etcd_convert {

struct Options {
  Sources sources;
  std::string members = {};
  std::string data_directory = {};  // If empty, it is that of the Debian package.
  std::vector<std::string> ignored = {};
};

struct Converted {
  std::string toml;                // It is empty if there is an error.
  std::vector<std::string> lines;  // The errors, or else the warnings, as printable text.
};

Converted convert(const Options& options, const settings::FileReader& read);

}  // namespace conclave::cli::etcd_convert
