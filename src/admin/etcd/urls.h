// The URLs of servers, as etcdctl takes them. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/network.h"

namespace conclave::cli::etcd_import {

struct Urls {
  std::vector<env::Address> servers;  // at least one
  std::optional<bool> tls;            // nothing: none has a scheme
};

// "[http[s]://]HOST[:PORT][/],...". The port is 2379 if omitted. No error repeats a password.
Result<Urls> parse_urls(const std::string& text);

}  // namespace conclave::cli::etcd_import
