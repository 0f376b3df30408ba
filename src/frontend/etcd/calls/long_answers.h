// The answers that take more than one turn of the loop. Each is a job. Those that need memory of their own, for example
// to sort, wait for it in order. A client that does not read loses its answer once others need what that holds. Loop
// thread only.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "frontend/etcd/core/cell.h"
#include "frontend/etcd/core/long_message.h"

namespace conclave::frontend::etcd {

struct LongAnswer {
  std::string_view name;  // of the job
  keys::Pin pin;
  size_t bytes = 0;                     // that it takes from the start
  size_t scratch_bytes = 0;             // that it takes besides, once prepare has been called
  std::function<size_t()> grown_bytes;  // what `bytes` has become, if it can grow
  // Is called until it returns true, before the message is read. It owns what the message points to.
  std::move_only_function<std::expected<bool, keys::Code>(Budget&)> prepare;
  // At most one of these two follows. With neither, prepare answers the call, or passes it on.
  std::optional<LongMessage> message;
  // Sends the next of several messages while the client reads. Returns true after the last one.
  std::move_only_function<bool(Budget&)> send_next;
  std::string note;  // if the request has changed something; it is appended to the text of an error
};

class LongAnswers {
 public:
  explicit LongAnswers(Cell& cell);
  ~LongAnswers();

  // A client that does not read is refused before the others. Ask before a write: its answer is never refused.
  bool has_room_for(const Call& call) const {
    return bytes_ <= bytes_max() || (bytes_ <= 2 * bytes_max() && !call.is_blocked(0));
  }
  // Sends the answer and ends the call, maybe from inside.
  void send(CallPtr call, LongAnswer answer);
  // Runs `step` as a job until it returns true, with the pin held. Ends the call if that has to be given up.
  void work(CallPtr call, std::string_view name, keys::Pin pin, size_t bytes,
            std::move_only_function<bool(Budget&)> step);
  size_t size() const { return running_.size(); }

 private:
  struct Running;

  env::Progress step(uint64_t number, Budget& budget);
  std::expected<env::Progress, api::Status> advance(Running& running, Budget& budget);
  void admit();
  size_t bytes_max() const { return cell_.buffers().unsent_bytes_max() / 4; }

  Cell& cell_;
  std::map<uint64_t, std::unique_ptr<Running>> running_;
  std::set<uint64_t> waiting_;  // for scratch memory
  uint64_t last_number_ = 0;
  size_t bytes_ = 0;
  size_t scratch_bytes_ = 0;
  env::Reservation memory_;  // both of these
};

}  // namespace conclave::frontend::etcd
