// The users who may log in by SASL, from the file of ZooKeeper's servers (JAAS), and the place of the server's own
// Kerberos keys. Passwords are not kept, only their hashes for DIGEST-MD5. Immutable once read; may be used on another
// thread.
//
//   Server {
//     org.apache.zookeeper.server.auth.DigestLoginModule required
//     user_alice="her password"
//     user_bob="his password";
//     com.sun.security.auth.module.Krb5LoginModule required
//     useKeyTab=true
//     keyTab="/etc/conclave/zookeeper.keytab"
//     principal="zookeeper/zoo1.example@EXAMPLE";
//   };
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "security/sasl/md5.h"

namespace conclave::sasl {

// Where a password counts: DIGEST-MD5 mixes it with the realm, and ZooKeeper's programs have agreed on these.
inline constexpr std::string_view kRealm = "zk-sasl-md5";
struct Service {
  std::string_view section, realm, uri;
};
inline constexpr Service kForClients{.section = "Server", .realm = kRealm, .uri = "zookeeper/zk-sasl-md5"};
inline constexpr Service kForServers{
    .section = "QuorumServer", .realm = "zk-quorum-sasl-md5", .uri = "zookeeper-quorum/zk-quorum-sasl-md5"};
// The same service: as whom a server logs in to the others (username, password).
inline constexpr Service kAsServer{.section = "QuorumLearner", .realm = kForServers.realm, .uri = kForServers.uri};

// H(user:realm:password). It is enough to log in as the user here, but nowhere else.
struct Secret {
  Md5 plain;    // of the bytes as they are in the file, as kazoo has it
  Md5 latin_1;  // of each text in ISO 8859-1 where that has all its characters, as RFC 2831 wants it
};
Secret secret_of(std::string_view user, std::string_view password, std::string_view realm = kRealm);

// Which keys the server reads tickets with.
struct ServiceKeys {
  std::string keytab;     // a file; empty: none is named
  std::string principal;  // empty: any that has a key there
};

class Users {
 public:
  // From the text of a JAAS file, in UTF-8. Errors name the line, and never a password.
  // A section without users is an error unless `may_be_empty` is set.
  static Result<Users> read(std::string_view jaas, const Service& service = kForClients, bool may_be_empty = false);

  // Null: there is none of this name.
  const Secret* find(std::string_view name) const;
  size_t size() const { return secrets_.size(); }
  const std::map<std::string, Secret, std::less<>>& all() const { return secrets_; }
  const Service& service() const { return service_; }
  // Nothing: the file has no module for Kerberos.
  const std::optional<ServiceKeys>& service_keys() const { return service_keys_; }

 private:
  Service service_ = kForClients;
  std::map<std::string, Secret, std::less<>> secrets_;
  std::optional<ServiceKeys> service_keys_;
};

}  // namespace conclave::sasl
