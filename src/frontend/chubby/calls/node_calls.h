// The calls about the node of a handle: GetContents, GetStat and ReadDirectory, SetContents, SetAcl and Delete
// (CH-47 … CH-49). Loop thread only.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "frontend/chubby/locks/locks.h"
#include "frontend/chubby/parts.h"

namespace conclave::frontend::chubby {

class NodeCalls : private Parts {
 public:
  NodeCalls(const Parts& parts, const Locks& locks) : Parts(parts), locks_(locks) {}

  void get_contents(const AskedPtr& asked);
  void get_stat(const AskedPtr& asked);
  void read_directory(const AskedPtr& asked);
  void set_contents(const AskedPtr& asked);
  void set_acl(const AskedPtr& asked);
  void remove(const AskedPtr& asked);

 private:
  using Answer = void (NodeCalls::*)(const AskedPtr&, const Handle&, const state::NodeView&);

  // Reads the node of this handle if it is open, valid and opened for that, and the session has the right; else the
  // call is answered.
  void read(const AskedPtr& asked, uint64_t number, Answer answer);
  void answer_contents(const AskedPtr& asked, const Handle& handle, const state::NodeView& node);
  void answer_stat(const AskedPtr& asked, const Handle& handle, const state::NodeView& node);
  void answer_directory(const AskedPtr& asked, const Handle& handle, const state::NodeView& node);
  void contents_set(const Asked& asked, const state::Outcome& outcome, const std::string& path);
  void acl_set(const Asked& asked);
  std::optional<wire::Stat> stat_of(std::string_view path) const;

  const Locks& locks_;
};

}  // namespace conclave::frontend::chubby
