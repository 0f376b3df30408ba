// Takes the place of kerberos.cc in a build without Kerberos (CONCLAVE_KERBEROS=OFF).
#include <fmt/format.h>

#include "server/login/kerberos.h"

namespace conclave::server {

Result<std::shared_ptr<const Kerberos>> Kerberos::open(const sasl::ServiceKeys& keys, const std::string& /*replays*/) {
  return fail(
      ErrorKind::invalid_argument,
      fmt::format("{} cannot be used: this program was built without Kerberos (docs/start/building.md)", keys.keytab));
}

Result<std::unique_ptr<sasl::TicketReader>> Kerberos::begin() const {
  return fail(ErrorKind::invalid_argument, "this program was built without Kerberos");
}

}  // namespace conclave::server
