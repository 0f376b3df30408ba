// Reads and watches the source's groups: the files in /acl that `aclfile` entries name. At the target the same name
// would mean another file, so the copy's access lists name the members instead. Loop thread only.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/alive.h"
#include "client/zookeeper/client.h"
#include "services/mirror/core/acl/readers.h"

namespace conclave::mirror {

class Groups {
 public:
  struct Failure {
    client::ErrorCode error = client::ErrorCode::ok;
    std::string path;  // of the group's file
  };

  // `done` is called whenever all reads have completed, or one has failed. It must not destroy *this.
  Groups(client::Client& client, std::function<void()> done) : client_(client), done_(std::move(done)) {}

  // Starts to read the groups that decide who may read a node with this access list.
  void require(const client::Acl& acl);
  // Whether all groups have been read and are current. A watch event arrives before any later change of a node.
  bool ready() const { return reads_ == 0 && !failure_; }
  const std::optional<Failure>& failure() const { return failure_; }
  // Returns the members as of the last take_changed().
  const GroupMembers& members() const { return members_; }
  bool has_changed() const { return !changed_.empty(); }
  // Updates members(), and returns the groups whose members have changed since the last call.
  std::set<std::string> take_changed();

 private:
  void read(const std::string& name);
  void on_file(const std::string& name, const client::Outcome<client::NodeData>& file);

  client::Client& client_;
  const std::function<void()> done_;
  GroupMembers members_;
  GroupMembers changed_;
  size_t reads_ = 0;  // in flight
  std::optional<Failure> failure_;
  Alive alive_;
};

}  // namespace conclave::mirror
