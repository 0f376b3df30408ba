// Answers a question from the zones, as an authoritative name server does (RFC 1034 4.3.2, without delegations, aliases
// and wildcards, which are not supported). Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "client/chubby/lock_service.h"
#include "env/clock.h"
#include "frontend/dns/message/message.h"
#include "frontend/dns/registry_zone.h"
#include "frontend/dns/zone_tree.h"

namespace conclave::frontend::dns {

struct ResponderOptions {
  std::vector<Zone> zones;                  // of the tree
  std::vector<RegistryOptions> registries;  // zones of the healthy. One zone at least, of either kind
  std::vector<std::string> name_servers;    // relative to each zone, unless they end with a dot. At least one
  uint32_t ttl = 0;                         // seconds; of records that say none, SOA and NS, and of "there is none"
  TreeLimits limits;                        // of all zones together
  uint64_t seed = 0;                        // for the order of records
  // Returns the addresses of this server. A name server in a zone gets them if the zone has none for it.
  std::function<std::vector<std::string>()> own_hosts = [] { return std::vector<std::string>(); };
};

// What zones are read by.
struct Outside {
  const env::Clock& clock;
  env::Executor& executor;
  env::Network& network;
  conclave::chubby::LockService& service;
};

class Responder {
 public:
  using Done = std::move_only_function<void(Answer)>;

  // Errors: invalid_argument: a name server is no name, two zones have one name.
  static Result<std::unique_ptr<Responder>> create(const Outside& outside, const ResponderOptions& options);

  // `done` is called once, perhaps inside the call; not at all once *this is destroyed.
  // Records are in random order. Addresses are looked up for the targets of those that fit into `bytes_max`.
  void respond(const Question& question, size_t bytes_max, Done done);

 private:
  struct Served {
    Name apex;
    std::unique_ptr<ZoneSource> source;
    RrSet soa;
    RrSet ns;
  };
  struct Adding;

  Responder(const env::Clock& clock, const ResponderOptions& options)
      : clock_(clock), random_(options.seed), own_hosts_(options.own_hosts) {}
  Result<> add_zone(const Name& apex, std::unique_ptr<ZoneSource> source, const ResponderOptions& options);
  // The zone with the longest name that `name` is in; null: none.
  Served* zone_of(const Name& name);
  void look_up(const Served& zone, const Name& name, ZoneSource::Done done);
  void add_name_server(const Served& zone, const Name& name, NodeRecords* node) const;
  Answer answer_from(const Served& zone, const Question& question, const NodeRecords& node);
  void shuffle(RrSet* set);
  std::vector<Name> targets_of(const Answer& answer, size_t bytes_max);
  // Adds the addresses of what the records point at, as far as they are in our zones.
  void follow_alias(Answer answer, Type type, Done done);
  void add_addresses(Answer answer, size_t bytes_max, Done done);
  void tell_failure(const Name& name, const conclave::chubby::CallError& error);

  const env::Clock& clock_;
  Random random_;
  const std::function<std::vector<std::string>()> own_hosts_;
  std::vector<Served> zones_;
  size_t target_look_ups_ = 0;  // in flight
  // Failures are told one by one only as often as somebody can read it.
  Instant next_telling_{};
  uint64_t untold_ = 0;
};

}  // namespace conclave::frontend::dns
