// Reads the keys of a store in pages of a few megabytes.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "admin/etcd/store.h"

namespace conclave::cli::etcd_import {

// All keys that begin with `prefix`, which may be empty.
keys::RangeRequest range_of(const std::string& prefix);

struct Census {
  int64_t revision = 0;  // the present one
  int64_t keys = 0;
};
Outcome<Census> count_keys(Store& store, keys::RangeRequest range);

// Calls `visit` with each page, in the order of keys.
using PageVisitor = std::function<Outcome<>(keys::RangeResponse& page)>;
Outcome<> for_each_page(Store& store, keys::RangeRequest range, const PageVisitor& visit);

}  // namespace conclave::cli::etcd_import
