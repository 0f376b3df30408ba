#include "server/locks/settings.h"

#include "settings/ranges.h"

namespace conclave::server {

std::vector<settings::Setting> chubby_section(LocksSettings& s) {
  using namespace settings;
  frontend::chubby::Limits& limits = s.options.limits;
  return {
      {"chubby.enabled", "", &s.enabled, "",
       "Offer the lock service on this replica. If only some replicas do, there is no lock service while another one "
       "is the master."},
      {"chubby.address", "", &s.address, "host",
       "Address to listen on for clients of the lock service. Empty: the one in this replica's member entry, or every "
       "interface."},
      {"chubby.port", "", &s.port, "port",
       "Port of the lock service, here and at every member without a lock-service address of its own (on the host of "
       "its peer address). 0: only the members' own addresses count; without any there is no lock service.",
       0, 65'535},
      {"chubby.lease_ms", "", &s.options.lease, "ms",
       "How long a client's session, locks and cache stay valid after it last heard from the master. The cell waits "
       "this long for a client that has failed.",
       1'000, 600'000},
      {"chubby.lease_max_ms", "", &s.options.lease_max, "ms",
       "Longest lease, for sessions that start while there are many. If it is not longer than lease_ms, all sessions "
       "have lease_ms.",
       1'000, 600'000},
      {"chubby.lease_sessions", "", &s.options.lease_sessions, "sessions",
       "Number of sessions above which new sessions get longer leases, in proportion, for their whole life.", 1, kMany},
      {"chubby.offer_ms", "", &s.options.offer, "ms",
       "Time in which a waiting client must take a lock that is offered to it; then the next one gets it.", 100,
       600'000},
      {"chubby.unopened_grace_ms", "", &s.options.unopened_grace, "ms",
       "Time for which a new master keeps ephemeral nodes that no client has opened again yet.", 1'000, 3'600'000},
      {"chubby.proxies", "", &s.options.proxies, "principals",
       "Proxies that the master trusts: `x509:SUBJECT` of a certificate, `ip:ADDRESS` or `ip:ADDRESS/BITS`. A proxy "
       "can act as any client. Empty: none."},
      {"chubby.hello_timeout_ms", "", &limits.hello_timeout, "ms",
       "Time in which a new connection must send its Hello; otherwise it is closed.", 1, kDay},
      {"chubby.connections_max", "", &limits.connections_max, "connections",
       "Connections in total. Further clients are told so and disconnected.", 1, kMany},
      {"chubby.calls_per_session_max", "", &limits.calls_max, "calls",
       "Unanswered calls of one session; more are deferred. Calls that wait for a lock do not count.", 1, 65'536},
      {"chubby.handles_per_session_max", "", &limits.handles_max, "handles", "Open handles of one session.", 1, kMany},
      {"chubby.cached_per_session_max", "", &limits.cached_max, "nodes", "Nodes that one session may cache.", 0, kMany},
      {"chubby.notices_per_session_max", "", &limits.notices_max, "notices",
       "Unacknowledged notices to one session. Beyond it events are dropped, and the client is told to read again.", 16,
       kMany},
      {"chubby.unsent_bytes_max", "", &limits.unsent_bytes_max, "bytes",
       "Size of unread data at which a client is disconnected when more is to be sent. A single answer may be longer.",
       16 * kMiB, 4'096 * kMiB},
  };
}

}  // namespace conclave::server
