// Sends events of nodes to the handles that asked for them at Open (CH-40). The handles are visited in slices,
// change by change; a handle gets no event of a change that was made before it was opened. Loop thread only.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "env/jobs.h"
#include "frontend/chubby/handles/served_handles.h"
#include "frontend/chubby/leases/leases.h"
#include "state/service/service.h"

namespace conclave::frontend::chubby {

class Events {
 public:
  // `queued_max`: beyond so many changes that wait for delivery, their subscribers are told that events were lost (N2).
  Events(env::Executor& executor, ServedHandles& handles, Leases& leases, size_t queued_max);

  // Tells the handles on the node, and on its directory, of a change. Those on a deleted node are valid no longer.
  void changed(const state::NodeEvent& event);
  // Tells the handles on the node that asked for `wanted`.
  void tell(std::string_view path, wire::EventBits wanted, wire::Event::Kind kind, std::string_view child = {});
  // Tells this one, if it asked for `wanted`.
  void tell(SessionId session, const Handle& handle, wire::EventBits wanted, wire::Event::Kind kind,
            std::string_view child = {});

 private:
  struct Delivery {
    std::string path;
    wire::EventBits wanted = wire::EVENT_NONE;
    std::optional<wire::Event::Kind> kind = std::nullopt;  // nothing: events were lost
    std::string child = {};
    uint64_t last_serial = 0;  // of the handles that get it
    std::optional<ServedHandles::Place> place = std::nullopt;

    size_t bytes() const { return sizeof(Delivery) + path.size() + child.size(); }
  };

  env::Progress deliver(Budget& budget);
  bool is_full() const;
  void enqueue(Delivery delivery);
  void queue_losses();

  const env::Memory& account_;
  env::Reservation memory_;
  ServedHandles& handles_;
  Leases& leases_;
  const size_t queued_max_;
  std::deque<Delivery> queue_;
  // Names whose events found no room, each with the last_serial of its latest deletion, or 0.
  std::map<std::string, uint64_t, std::less<>> lost_;
  std::string last_lost_;
  env::Job job_;
};

}  // namespace conclave::frontend::chubby
