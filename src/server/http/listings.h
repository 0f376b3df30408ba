// The lists of the AdminServer's commands as JSON. The loop writes them a slice at a time, while the client reads.
#pragma once

#include <memory>
#include <string>

#include "frontend/zookeeper/answers/listing.h"
#include "frontend/zookeeper/server.h"
#include "replica/replica_port.h"
#include "server/http/asking.h"
#include "server/http/http_server.h"

namespace conclave::server {

// Any thread but the loop's.
class Listings {
 public:
  using Listing = frontend::zookeeper::Listing;

  // All outlive *this.
  Listings(env::Executor& loop, const replica::ReplicaPort& replica, const frontend::zookeeper::Server& clients)
      : loop_(loop), replica_(replica), clients_(clients), asking_(loop) {}
  void close() { asking_.close(); }

  // Each adds members of a JSON object, with a comma after each.
  void add_connections(bool brief, Listing* to) const;
  void add_sessions(Listing* to) const;
  void add_watches(bool by_path, Listing* to) const;

  // Sets the body of the answer, and its rest if it is long. Returns false if the loop does not answer.
  bool send(std::shared_ptr<Listing> listing, HttpAnswer* answer);

 private:
  std::optional<std::string> next_piece(const std::shared_ptr<Listing>& listing);

  env::Executor& loop_;
  const replica::ReplicaPort& replica_;
  const frontend::zookeeper::Server& clients_;
  Asking asking_;
};

}  // namespace conclave::server
