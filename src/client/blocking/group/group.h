// Processes that keep one state in memory together. Each sends messages to all, and all deliver them in the same order
// and say so to a service, which the program writes; whoever joins gets the state first. A cell only keeps the list of
// those who take part, so messages pass directly, and one survivor is enough. docs/addons/groups.md is for users.
//
//   struct Prices : group::Service {
//     void deliver(const Message& message) override { prices_.insert(message.content); }
//     void save(group::Sink& out) override { ... }
//     void load(group::Source& in) override { ... }
//   };
//   Prices prices;
//   auto group = group::Group::join(*client, "/groups/prices", prices, {.name = "web-1", .address = "10.0.0.7:7400"});
//   if (!group) return complain(group.error().message);
//   (*group)->multicast("apples 3");    // delivered here, and held by all
//   (*group)->barrier();                // then reads here are as new as any answer given before
//   (*group)->leave();
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "client/blocking/client.h"
#include "client/blocking/group/state.h"
#include "client/blocking/pending_call.h"
#include "group/identity.h"
#include "group/order.h"
#include "group/timing.h"

namespace conclave::group {

enum class CallCode {
  // This process was left out, since the others did not hear it. What it had sent may count or not; it joins again by
  // itself, and gets the state of the others. To find out, call barrier() and look.
  out,
  deadline_exceeded,  // it may still be done
  cancelled,          // by the stop token; the same
  would_deadlock,     // a call of the service must not wait for the next one: use send()
  left,               // after leave(), or the client is gone
  bad_argument,
  refused,  // by the cell; or the group ended while this process joined, and its service has an outdated state
};
std::string_view to_string(CallCode code);

struct CallError {
  CallCode code = CallCode::out;
  std::string message;  // for a person; says all
};
template <class T>
using Outcome = std::expected<T, CallError>;

// What a program keeps. Called one at a time, on one thread of its own; it lives longer than the Group.
class Service {
 public:
  struct Message {
    const Identity& sender;
    BytesView content;  // valid during the call
    Order order = Order::safe;
    // Its place among the messages with `total` and `safe`, which is the same everywhere and only grows; 0: it has
    // none.
    uint64_t position = 0;
    // If this Group has sent it: what send() returned. Otherwise 0.
    uint64_t own = 0;
  };
  struct View {
    uint64_t number = 0;
    std::vector<Identity> members;  // the oldest first
    MemberId self;                  // not among them while this process only follows, before it takes part
  };

  virtual ~Service() = default;
  virtual void deliver(const Message& message) = 0;
  // Takes part in what follows.
  virtual void on_view(const View& /*view*/) {}
  // The state here and now, for a process that joins. No message is delivered here meanwhile.
  virtual void save(Sink& out) = 0;
  // Replaces the state: when this process joins, and when it joins again.
  virtual void load(Source& in) = 0;
};

struct Options {
  std::string name = {};  // for people and for messages; need not be unique
  // HOST:PORT to listen on, at which the others reach this process. The default works only if all processes are on one
  // machine. Port 0 picks one. To begin anew after the end of all members a group wants processes at their very
  // addresses, so give it a fixed port.
  std::string address = "127.0.0.1:0";
  // Follows the order without taking part: gets the state, and then every message with `total` or `safe`, a little
  // later than the members. It holds nobody up, so there may be any number of such processes. They send nothing.
  bool listens = false;
  // HOST:PORT of an IP multicast address, the same for all processes of the group. Then those that listen hear each
  // message as one datagram, however many they are. Where the network does not carry these they do without.
  std::string multicast = {};
  Timing timing = {};
  // Called on the loop thread when the group cannot go on and why, for a person; then with an empty text when it can.
  std::function<void(const std::string& why)> on_waiting = {};
};

struct Sending {
  Order order = Order::safe;
};

class Attendance;  // what a Group is inside

// All methods can be called from several threads.
class Group {
 public:
  static constexpr size_t kMessageMax = size_t{1} << 20;
  static constexpr size_t kWindowBytes = size_t{4} << 20;
  static constexpr Duration kLeavePatience = Duration::seconds(2);

  // Waits until this process takes part, with the state of the others. `name`: "/groups/NAME", or NAME alone.
  // REQUIRES: the service outlives the group; the client does, or the group ends with it.
  [[nodiscard(
      "the process leaves the group when the returned object is destroyed")]] static Outcome<std::unique_ptr<Group>>
  join(const blocking::Client& client, std::string_view name, Service& service, Options options = {},
       const blocking::CallOptions& call = {});
  // Leaves, within kLeavePatience.
  ~Group();
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;

  // Sends it to all, and waits until the service here has had it. What send() returns.
  Outcome<uint64_t> multicast(BytesView content, Sending sending = {}, const blocking::CallOptions& call = {});
  // Sends it without waiting for the delivery. Waits only while kWindowBytes of this process are not held by all
  // members; not in calls of the service. Its number among those sent here, from 1.
  Outcome<uint64_t> send(BytesView content, Sending sending = {}, const blocking::CallOptions& call = {});
  // Afterwards the service here has had every `safe` message whose multicast() had returned anywhere before this call.
  Outcome<void> barrier(const blocking::CallOptions& call = {});
  // The others go on without it. What it sent before is delivered. Later calls fail with `left`.
  Outcome<void> leave(const blocking::CallOptions& call = {});

  // HOST:PORT at which the others reach this process.
  std::string address() const;

 private:
  explicit Group(std::shared_ptr<Attendance> attendance) : attendance_(std::move(attendance)) {}

  const std::shared_ptr<Attendance> attendance_;
};

}  // namespace conclave::group
