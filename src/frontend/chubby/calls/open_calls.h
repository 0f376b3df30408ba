// Open (CH-45): finds or creates a node, and returns a handle for it. Loop thread only.
#pragma once

#include <string>

#include "frontend/chubby/locks/locks.h"
#include "frontend/chubby/parts.h"

namespace conclave::frontend::chubby {

class OpenCalls : private Parts {
 public:
  OpenCalls(const Parts& parts, const Locks& locks) : Parts(parts), locks_(locks) {}

  void open(const AskedPtr& asked);

 private:
  using Step = void (OpenCalls::*)(const AskedPtr&);

  void open_existing(const AskedPtr& asked);
  void create(const AskedPtr& asked);
  void open_instead(const AskedPtr& asked, state::Code refused);
  bool refuses_for_tenant(const Asked& asked);
  bool parent_is_gone(const wire::Open& open) const;
  bool waits_for_reaping(const AskedPtr& asked, const state::NodeView& node, Step again);
  void opened(const Asked& asked, Zxid instance, bool created);
  // A null `acl` permits every mode.
  wire::Code add(SessionId id, const Handle& handle, const state::Acl* acl);

  const Locks& locks_;
};

}  // namespace conclave::frontend::chubby
