// A client in a process group: the gateway is the member for it. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "client/group/participant.h"
#include "client/group/program.h"
#include "services/gateway/core/failure.h"

namespace conclave::gateway {

// The stream of such a client. None of the methods calls the gateway from inside.
class GroupStream {
 public:
  virtual ~GroupStream() = default;
  virtual void send(api::GroupReply reply) = 0;
  virtual size_t unsent_bytes() const = 0;
  // The next request may come: wanted after each one.
  virtual void read_on() = 0;
  // After what was sent. Nothing more is heard of it. Nothing: in order.
  virtual void close(const Failure* why) = 0;

  uint64_t session = 0;  // that it belongs to; the gateway's
};

class GroupClient final : group::Program {
 public:
  // All outlive *this, but for the stream: lose_client().
  GroupClient(const group::Participant::World& world, const group::Participant::Settings& settings,
              GroupStream& stream);

  // Errors: it cannot listen.
  Result<> begin() { return participant_.begin(); }
  void on_request(const api::GroupRequest& request);
  // The client is gone, and its stream with it: the member leaves, so that a group whose last one it was can begin
  // anew.
  void lose_client();
  bool has_left() const { return has_left_; }

 private:
  void multicast(const api::GroupMulticast& message);
  void take(const api::GroupState& state);
  // Reports `out` for all messages so far.
  void drop_sent();
  void send_waiting();
  void refuse(std::string why);
  void send(api::GroupReply reply);
  void read_on();
  void leave();

  void on_life(group::MemberId self) override;
  void on_state(std::deque<Blob> parts, uint64_t order) override;
  void on_deliveries(std::vector<group::Delivery> deliveries) override;
  void on_member() override;
  void on_turn(const group::Member& member) override;
  void on_out(uint64_t counted) override;
  void on_waiting(const std::string& why, bool hopeless) override;
  size_t backlog() const override { return stream_ == nullptr ? 0 : stream_->unsent_bytes(); }

  void tell(const group::Delivered& delivered);
  void tell(const group::View& view);
  void tell(const group::Save& save);

  GroupStream* stream_;  // null: the client is gone
  const bool listens_;
  group::MemberId self_;
  bool is_member_ = false;
  bool leaves_ = false;
  bool has_left_ = false;
  bool is_full_ = false;  // the next request waits until all hold more
  uint64_t sent_ = 0;     // messages of this client
  uint64_t former_ = 0;   // of those, in former lives
  uint64_t position_ = 0;
  std::vector<std::pair<group::Order, Blob>> waiting_;  // until it is a member
  size_t waiting_bytes_ = 0;
  std::multiset<group::MemberId> asked_;                // newcomers whose `save` the client has not answered
  std::map<group::MemberId, std::deque<Blob>> states_;  // that the client gives, until the last piece
  group::Participant participant_;
};

}  // namespace conclave::gateway
