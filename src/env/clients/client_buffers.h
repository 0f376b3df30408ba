// The buffers of all clients of one front end, within the memory account. Loop thread only.
//
// Invariants:
//   B1  While requests take more than their share, large ones wait for their turn to be read (intake.h).
//   B2  From three quarters of the limit for responses on, long ones wait (ClientStream::lacks_memory_for), and clients
//       that have not read or sent anything for stall_timeout are disconnected, the longest stalled first.
//   B3  Only at the limit itself, which short responses and events can still reach, is no client waited for.
#pragma once

#include <list>
#include <memory>

#include "env/clients/client_limits.h"
#include "env/clients/client_stream.h"
#include "env/clients/intake.h"

namespace conclave::env {

class ClientBuffers {
 public:
  static constexpr size_t kConnectionBytes = 8 << 10;  // when it is idle, with one short read and response

  ClientBuffers(const Clock& clock, Executor& executor, const ClientLimits& limits);
  ~ClientBuffers() { executor_.cancel(timer_); }
  ClientBuffers(const ClientBuffers&) = delete;
  ClientBuffers& operator=(const ClientBuffers&) = delete;

  // Each front end always gets a small share, so that the clients of one cannot lock out those of the others.
  bool has_room_for_connection() const {
    return connections_.may_keep(kConnectionBytes) ||
           connections_.bytes() + kConnectionBytes <= executor_.memory().buffers_max() / 32;
  }
  // *this and `holdings` outlive the stream. Its destructor does not use `holdings`.
  std::unique_ptr<ClientStream> track(std::unique_ptr<Stream> stream, const ClientHoldings& holdings) {
    return std::make_unique<ClientStream>(*this, std::move(stream), holdings);
  }

  // Complete requests, until they have their outcome.
  void add_in_flight(size_t bytes) { intake_.set_in_flight(intake_.in_flight() + bytes); }
  void remove_in_flight(size_t bytes) { intake_.set_in_flight(intake_.in_flight() - bytes); }
  size_t in_flight() const { return intake_.in_flight(); }

  // The limits as they are now.
  size_t request_bytes_max() const { return intake_.bytes_max(); }
  size_t unsent_bytes_max() const;
  // B2
  bool is_flooded();

 private:
  friend class ClientStream;

  // At most: streams do not report what they have sent, so each counts as it was when it was last looked at.
  size_t bytes() const { return responses_.bytes() + intake_.held(); }
  size_t flood_bytes() const { return unsent_bytes_max() / 4 * 3; }
  void note(ClientStream& stream, bool has_progressed);
  void review_later();
  Progress recount(Budget& budget);
  Progress review(Budget& budget);
  void disconnect(ClientStream& stream, Duration stalled);

  const Clock& clock_;
  Executor& executor_;
  const ClientLimits limits_;
  Reservation connections_;
  Reservation responses_;
  Intake intake_;
  std::list<ClientStream*> holding_;  // the streams that hold memory, the longest stalled first
  // The pass that counts them again.
  std::list<ClientStream*>::iterator next_ = holding_.end();
  size_t left_to_count_ = 0;
  Instant counted_at_{INT64_MIN};
  bool is_relieving_ = false;
  Instant quiet_until_{INT64_MIN};  // of the log
  TimerId timer_ = 0;
  Job recount_;
  Job review_;
};

}  // namespace conclave::env
