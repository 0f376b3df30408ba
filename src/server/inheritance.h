// What a replica takes over from the program that ran in this process before it: a member of a ZooKeeper ensemble, or
// the start on etcd's data directory. It is empty at an ordinary start.
#pragma once

#include <functional>
#include <memory>

#include "replica/log/recovery.h"
#include "server/clients/part.h"

namespace conclave::server {

struct Inheritance {
  replica::FirstState state;
  InheritedClients clients;
  // Makes one more part, which starts last.
  std::function<std::unique_ptr<Part>(ReplicaPart&)> more = nullptr;
};

}  // namespace conclave::server
