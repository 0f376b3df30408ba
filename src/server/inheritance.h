// What a replica takes over from the member of a ZooKeeper ensemble that ran in this process before it. It is empty at
// an ordinary start.
#pragma once

#include "replica/log/recovery.h"
#include "server/clients/part.h"

namespace conclave::server {

struct Inheritance {
  replica::FirstState state;
  InheritedClients clients;
};

}  // namespace conclave::server
