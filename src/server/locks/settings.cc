#include "server/locks/settings.h"

#include "settings/ranges.h"

namespace conclave::server {

std::vector<settings::Setting> chubby_section(LocksSettings& s) {
  using namespace settings;
  frontend::chubby::Limits& limits = s.options.limits;
  return {
      {"chubby.enabled", "", &s.enabled, "",
       "Enable the lock service on this replica. The service is unavailable whenever the master has it disabled."},
      {"chubby.address", "", &s.address, "host",
       "Address to listen on for clients of the lock service. Empty: the one in this replica's member entry, or every "
       "interface."},
      {"chubby.port", "", &s.port, "port",
       "Lock service port for every member that has no `chubby` address; the host is that of its peer address. Without "
       "this port or such addresses, the lock service is off.",
       0, 65'535},
      {"chubby.lease_ms", "", &s.options.lease, "ms",
       "How long a client's session, locks and cache stay valid after it last heard from the master. The cell waits "
       "this long for a client that has failed.",
       1'000, 600'000},
      {"chubby.lease_max_ms", "", &s.options.lease_max, "ms",
       "Maximum lease when there are more than `lease_sessions` sessions. A lease is never shorter than `lease_ms`.",
       1'000, 600'000},
      {"chubby.lease_sessions", "", &s.options.lease_sessions, "sessions",
       "Session count above which new sessions get proportionally longer leases for their lifetime.", 1, kMany},
      {"chubby.offer_ms", "", &s.options.offer, "ms",
       "How long a waiting client has to take a free lock before it is offered to the next client.", 100, 600'000},
      {"chubby.unopened_grace_ms", "", &s.options.unopened_grace, "ms",
       "How long a new master keeps ephemeral nodes that no client has reopened.", 1'000, 3'600'000},
      {"chubby.proxies", "", &s.options.proxies, "principals",
       "Proxies that the master trusts: `x509:SUBJECT` of a certificate, `ip:ADDRESS` or `ip:ADDRESS/BITS`. A proxy "
       "can act as any client. Empty: none."},
      {"chubby.hello_timeout_ms", "", &limits.hello_timeout, "ms", "Timeout for the handshake of a new connection.", 1,
       kDay},
      {"chubby.connections_max", "", &limits.connections_max, "connections", "Maximum number of client connections.", 1,
       kMany},
      {"chubby.calls_per_session_max", "", &limits.calls_max, "calls",
       "Maximum number of pending calls per session; more are deferred. Calls that wait for a lock do not count.", 1,
       65'536},
      {"chubby.handles_per_session_max", "", &limits.handles_max, "handles",
       "Maximum number of open handles per session.", 1, kMany},
      {"chubby.cached_per_session_max", "", &limits.cached_max, "nodes",
       "Maximum number of nodes that a session may cache.", 0, kMany},
      {"chubby.notices_per_session_max", "", &limits.notices_max, "notices",
       "Maximum number of unacknowledged notifications per session. Further events are dropped, and the client is told "
       "to read again.",
       16, kMany},
      {"chubby.unsent_bytes_max", "", &limits.unsent_bytes_max, "bytes",
       "A client is disconnected when its unread data exceeds this size. A single response may be larger.", 16 * kMiB,
       4'096 * kMiB},
  };
}

}  // namespace conclave::server
