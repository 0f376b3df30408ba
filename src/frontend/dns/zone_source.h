// The source of a zone's records: the tree (zone_tree.h), or an agent of the registry (registry_zone.h).
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "client/chubby/types.h"
#include "frontend/dns/message/record_text.h"

namespace conclave::frontend::dns {

// Shared by the cache and the answers that are being put together. Null: none.
using Records = std::shared_ptr<const std::vector<FileRecord>>;

// What a name has.
struct NodeRecords {
  bool exists = false;
  // One for a file; for a directory that of its file "@", and those of its ephemeral files: each may be null.
  std::vector<Records> parts;
  // If the name has no address, a query for one is answered with an alias for the target of one of its SRV records.
  bool stands_for_targets = false;
};

class ZoneSource {
 public:
  using Done = conclave::chubby::Completion<NodeRecords>;

  virtual ~ZoneSource() = default;  // what was looked up is not completed then
  // May complete inside the call. That there is no such name is no failure. REQUIRES: `name` is in the zone.
  virtual void look_up(const Name& name, Done done) = 0;
  // Runs `look_ups`, whose calls of look_up() may share their reads.
  virtual void batch(const std::function<void()>& look_ups) { look_ups(); }
};

}  // namespace conclave::frontend::dns
