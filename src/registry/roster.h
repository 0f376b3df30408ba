// What a member can say of its group, and how old it is. It answers always, in a minority too; the age says what an
// answer is worth (CA-01). Pure.
//
// Two ages go with everything: `since`, how long it has been so, as far as this member knows; and `heard`, how long ago
// the member that it is about gave a sign of life that came here: by itself, or as news that others passed on. Who is
// well and has nothing to tell is heard by each single member seldom, and by the group once a second or so: what has
// changed comes within seconds as long as `silence()` is short.
//
// Invariant E1: who applies all events, by ids or by names, ends with whom members() and services() list as there.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gossip/gossip.h"
#include "registry/service.h"

namespace conclave::registry {

struct MemberRow {
  gossip::MemberId id;
  std::string name;
  std::string address;
  gossip::Life life = gossip::Life::alive;
  std::vector<std::pair<std::string, std::string>> tags;
  Duration since;
  Duration heard;
  std::string host = {};         // the address without its port
  std::string maintenance = {};  // the reason, if the member is in maintenance
  uint64_t version = 0;          // rises whenever the member announces anything
};

struct ServiceRow {
  Service service;
  std::string member;
  gossip::MemberId member_id;
  std::string host;  // of the member, without its port
  gossip::Life life = gossip::Life::alive;
  Duration since;
  Duration heard;
  uint64_t version = 0;  // rises whenever the service changes
  bool cut_off = false;  // The service is on another member, and this agent hears no other member.

  bool healthy() const { return life == gossip::Life::alive && service.passing; }
  // If a service has such an instance, clients are not sent to its instances on machines that may be unreachable.
  bool preferred() const { return healthy() && !cut_off; }
  // Where clients reach the instance.
  const std::string& address() const { return service.address.empty() ? host : service.address; }
};

struct EventRow {
  uint64_t number = 0;
  std::string member;
  gossip::MemberId member_id;
  Service service;   // without a name: it is about the member
  std::string what;  // "alive", "suspected", "dead", "left"; "passing", "failing", "withdrawn"
  Duration age;
};

class Roster {
 public:
  static constexpr size_t kEventsMax = 1000;

  // `self`: the member whose knowledge this is. REQUIRES: `gossip` outlives *this.
  Roster(const gossip::Gossip& gossip, gossip::MemberId self, Instant now)
      : gossip_(gossip), self_(self), heard_last_(now) {}

  // What the machine says in Output::changed.
  void changed(gossip::MemberId id, Instant now);
  // A message came from it.
  void heard(gossip::MemberId id, Instant now);

  using Tag = std::pair<std::string_view, std::string_view>;
  // By name. Who is gone is left out if somebody else has its name now, since it came back with another id; or if it
  // was forgotten on purpose. `tag`: those alone that have it.
  std::vector<MemberRow> members(Instant now, const Tag& tag = {}) const;
  // Of all services, or of one; by service and member. Those of members that are gone are left out.
  std::vector<ServiceRow> services(Instant now, std::string_view service = {}) const;
  // Returns the services of one member, also if it is dead.
  std::vector<ServiceRow> services_on(gossip::MemberId id, Instant now) const;
  // Whether this member knows others that should answer, but hears none of them. Its knowledge may then be incomplete.
  bool cut_off() const;
  // Those with higher numbers, the oldest first. The first one ever has the number 1. A number that is still to come
  // was heard before this member began again: then all are new.
  std::vector<EventRow> events(Instant now, uint64_t after = 0) const;
  // Since any other member was heard.
  Duration silence(Instant now) const { return now - heard_last_; }

 private:
  struct KnownService {
    Service service;
    Instant since;
  };
  struct Described {  // the last version of a service whose details had all arrived
    Service service;
    uint64_t version = 0;
  };
  struct Known {                       // what was told of a member
    std::string name;                  // empty: nothing yet
    std::optional<gossip::Life> life;  // likewise
    Instant since;
    Instant heard;
    std::map<std::string, KnownService> services;  // by key
    std::map<std::string, Described> described;    // by key

    bool is_there() const { return life && *life <= gossip::Life::suspected; }
  };
  struct Event {
    EventRow row;  // without its age
    Instant at;
  };

  // Tells what is otherwise now than it was told.
  void compare(gossip::MemberId id, Instant now);
  // Updates `known.described`, and returns those services.
  static std::vector<Service> describe(const gossip::Member& member, Known& known);
  void add_rows(const gossip::Member& member, std::string_view service, bool is_cut_off, Instant now,
                std::vector<ServiceRow>* rows) const;
  // Returns whether a service was withdrawn.
  bool compare_services(gossip::MemberId id, Known& known, std::vector<Service> services, Instant now);
  void tell(gossip::MemberId id, const Known& known, const Service* service, Instant now, std::string_view what);
  void tell_again(gossip::MemberId id, Instant now);
  // Others that have this name.
  std::vector<gossip::MemberId> namesakes(const std::string& name, gossip::MemberId id) const;
  // It has begun again with another id: somebody newer has its name and its address.
  bool is_replaced(const gossip::Member& member) const;
  // What gossip says of it; but a machine that has begun again is dead under its former id at once.
  gossip::Life listed_life(const gossip::Member& member) const;
  template <class Function>
  void for_each(const Function& function) const;

  const gossip::Gossip& gossip_;
  const gossip::MemberId self_;
  std::map<gossip::MemberId, Known> known_;
  std::set<std::pair<std::string, gossip::MemberId>> names_;  // of those that are known
  std::deque<Event> events_;
  uint64_t last_event_ = 0;
  Instant heard_last_;
};

std::string_view to_string(gossip::Life life);

}  // namespace conclave::registry
