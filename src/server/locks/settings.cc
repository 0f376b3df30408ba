#include "server/locks/settings.h"

#include "settings/ranges.h"

namespace conclave::server {

std::vector<settings::Setting> chubby_section(LocksSettings& s) {
  using namespace settings;
  frontend::chubby::Limits& limits = s.options.limits;
  return {
      {"chubby.enabled", "", &s.enabled, "",
       "Enable the lock service on this replica. The lock service is unavailable whenever it is disabled on the "
       "master."},
      {"chubby.address", "", &s.address, "host",
       "Listen address of the lock service (empty means this member's `chubby` address, or else every interface)."},
      {"chubby.port", "", &s.port, "port",
       "Lock service port for members without a `chubby` address; with port 0 and no such addresses, the lock service "
       "is off. The port is combined with the host of each member's peer address.",
       0, 65'535},
      {"chubby.lease_ms", "", &s.options.lease, "ms",
       "Session lease of clients that do not choose one. A failed client's session expires when its lease ends.", 1'000,
       600'000},
      {"chubby.lease_min_ms", "", &s.options.lease_min, "ms",
       "Shortest session lease that a client may choose (`--ttl`). The value of `lease_ms` is always allowed.", 1'000,
       600'000},
      {"chubby.lease_max_ms", "", &s.options.lease_max, "ms",
       "Longest session lease that a client may choose, or gets when there are more than `lease_sessions` sessions. "
       "The value of `lease_ms` is always allowed.",
       1'000, 600'000},
      {"chubby.lease_sessions", "", &s.options.lease_sessions, "sessions",
       "Session count above which new sessions get proportionally longer default leases for their lifetime.", 1, kMany},
      {"chubby.offer_ms", "", &s.options.offer, "ms",
       "How long a waiting client has to take a free lock before the lock is offered to the next client.", 100,
       600'000},
      {"chubby.unopened_grace_ms", "", &s.options.unopened_grace, "ms",
       "How long a new master keeps ephemeral nodes that no client has reopened, while some clients have not "
       "reconnected.",
       1'000, 3'600'000},
      {"chubby.proxies", "", &s.options.proxies, "principals",
       "Proxies that the master trusts: `x509:SUBJECT` of a certificate, `ip:ADDRESS` or `ip:ADDRESS/BITS` (empty "
       "means none). A trusted proxy can act as any client."},
      {"chubby.hello_timeout_ms", "", &limits.hello_timeout, "ms", "Timeout for the handshake of a new connection.", 1,
       kDay},
      {"chubby.connections_max", "", &limits.connections_max, "connections", "Connection limit; proxied clients count.",
       1, kMany},
      {"chubby.calls_per_session_max", "", &limits.calls_max, "calls",
       "Maximum number of pending calls per session; more are deferred. Calls that wait for a lock do not count. The "
       "default is lower with under 2 GiB of memory.",
       1, 65'536},
      {"chubby.handles_per_session_max", "", &limits.handles_max, "handles",
       "Maximum number of open handles per session.", 1, kMany},
      {"chubby.cached_per_session_max", "", &limits.cached_max, "nodes",
       "Maximum number of nodes that a session may cache.", 0, kMany},
      {"chubby.notices_per_session_max", "", &limits.notices_max, "notices",
       "Maximum number of unacknowledged notifications per session. Most further events are dropped, and the client "
       "is told to re-read its nodes.",
       16, kMany},
      {"chubby.unsent_bytes_max", "", &limits.unsent_bytes_max, "bytes",
       "A client is disconnected when its unread data exceeds this size. A single response may exceed this limit.",
       16 * kMiB, 4'096 * kMiB},
  };
}

}  // namespace conclave::server
