// Reads tickets of Kerberos by the system's library (MIT krb5): those that are for one of the server's own keys.
//
// It reads the keytab for each login, so new keys count at once, and nothing goes over the network. But it reads files,
// waits while the keytab is locked, and asks sssd on machines that are in a domain: never call it on the loop.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "security/sasl/gssapi.h"
#include "security/sasl/users.h"

namespace conclave::server {

class Kerberos {
 public:
  // So many logins may be under way at once.
  static constexpr size_t kLoginsMax = 10'000;

  // Errors name the keytab. `replays`: the file of the tickets that were shown lately, so that each counts once. It is
  // made if it is missing.
  static Result<std::shared_ptr<const Kerberos>> open(const sasl::ServiceKeys& keys, const std::string& replays);

  // For one login. It may be used on any thread, by one at a time.
  Result<std::unique_ptr<sasl::TicketReader>> begin() const;

  struct Credential;  // the library's

 private:
  explicit Kerberos(std::shared_ptr<const Credential> credential) : credential_(std::move(credential)) {}

  std::shared_ptr<const Credential> credential_;
};

}  // namespace conclave::server
