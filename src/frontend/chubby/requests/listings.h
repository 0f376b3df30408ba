// The answers to ReadDirectory, ListLocks and ListSessions, made in slices. Long ones are made one at a time, which
// bounds their memory, and short ones do not wait for them. Loop thread only.
#pragma once

#include <deque>
#include <optional>

#include "env/jobs.h"
#include "frontend/chubby/requests/listing.h"
#include "frontend/chubby/requests/replies.h"

namespace conclave::frontend::chubby {

class Listings {
 public:
  Listings(env::Executor& executor, Replies& replies);

  // The client may reconnect meanwhile; the answer goes to where it is then.
  void answer(const Asked& asked, Listing::Source source);

 private:
  struct Order {
    SessionId session;
    uint64_t call = 0;
    Listing::Source source;
  };

  env::Progress work(Budget& budget);
  // Makes one part, and returns whether the order is finished.
  bool advance(const Order& order, Listing& listing, Budget& budget);

  Replies& replies_;
  std::deque<Order> new_;
  std::deque<Order> long_;          // did not fit into one part
  std::optional<Listing> listing_;  // for the first of those
  env::Job job_;
};

}  // namespace conclave::frontend::chubby
