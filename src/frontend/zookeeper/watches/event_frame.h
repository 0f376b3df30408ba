// Encodes a watch event as a frame. Pure.
#pragma once

#include <string_view>

#include "base/bytes.h"
#include "base/ids.h"
#include "frontend/zookeeper/watches/watch_manager.h"

namespace conclave::frontend::zookeeper {

// A watch event as the frame that tells of it, appended to `out`. `zxid` is that of the change, or kNotificationZxid
// for an event that the client missed while it was away.
void write_event(WatchEvent event, std::string_view path, Zxid zxid, Bytes* out);

}  // namespace conclave::frontend::zookeeper
