#include "server/registry/settings.h"

#include "settings/ranges.h"

namespace conclave::server {

std::vector<settings::Setting> registry_section(RegistrySettings& s) {
  using namespace settings;
  return {
      {"registry.enabled", "", &s.enabled, "",
       "Make this replica a member of the service registry. If joining the registry fails, the server logs the error "
       "and keeps running."},
      {"registry.address", "", &s.address, "host",
       "Host at which other registry members reach this replica (empty means the host of its peer address)."},
      {"registry.port", "", &s.port, "port", "UDP port for registry gossip.", 1, 65'535},
      {"registry.join", "", &s.join, "addresses",
       "Addresses or DNS names of existing registry members to contact when joining (empty means none)."},
      {"registry.group", "", &s.group, "", "Registry group name. Members of other groups are ignored."},
      {"registry.keys", "", &s.keys, "path",
       "File with the registry's shared secret keys, reloaded on SIGHUP; required unless the registry listens on "
       "loopback."},
      {"registry.http_port", "", &s.http_port, "port",
       "Port on 127.0.0.1 for programs that query the registry (0 disables the port).", 0, 65'535},
  };
}

}  // namespace conclave::server
