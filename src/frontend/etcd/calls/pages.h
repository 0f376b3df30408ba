// The responses to HTTP requests that are no calls: version, health and metrics. Loop thread only.
#pragma once

#include <string_view>

#include "frontend/etcd/calls/calls.h"

namespace conclave::frontend::etcd {

struct Page {
  unsigned status = 200;
  std::string_view type = api::kTextType;
  Bytes body;
};

Page page_at(const Calls& calls, std::string_view method, std::string_view path, std::string_view query);

}  // namespace conclave::frontend::etcd
