// The server's side of SASL GSSAPI (RFC 4752), with which clients log in by Kerberos tickets, as ZooKeeper's clients
// use it: only for the login, without encryption. Pure: a library reads the tickets (TicketReader).
//
//   client   a ticket
//   server   its own proof, if the client asks for one; the client answers with an empty message
//   server   sealed: the protection that it offers for the connection, none
//   client   sealed: the protection that it chooses, none, and the user that it wants to be
//   server   nothing
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace conclave::sasl {

inline constexpr size_t kTokenBytesMax = 128 << 10;  // tickets of Active Directory have up to 64 KiB

// The client and the server of a ticket, as PART/PART@REALM.
struct Ticket {
  std::string client, service;
};

// Reads the ticket of one login, and what is sealed with the key in it. It may block. Errors are for the operator.
class TicketReader {
 public:
  struct Step {
    Bytes answer;                  // empty: there is none
    std::optional<Ticket> ticket;  // nothing: the client has to say more
  };

  virtual ~TicketReader() = default;
  virtual Result<Step> accept(BytesView token) = 0;
  // REQUIRES: there is a ticket.
  virtual Result<Bytes> seal(BytesView message) = 0;
  virtual Result<Bytes> unseal(BytesView sealed) = 0;
};

// What of a principal is the name of a user. Without its realm only those of the service's own realm have one: others
// could be taken for them.
struct PrincipalNames {
  bool without_host = false;   // zookeeper/host@REALM is zookeeper@REALM
  bool without_realm = false;  // alice@REALM is alice
};
Result<std::string> user_of(const Ticket& ticket, PrincipalNames names);

// The answer to what a client says.
struct Answer {
  std::optional<Bytes> token;  // nothing: an empty answer, which is not the same as one of no bytes
  std::string user;            // who it has proved to be; empty: that is not known yet
};

class GssapiLogin {
 public:
  GssapiLogin(std::unique_ptr<TicketReader> reader, PrincipalNames names) : reader_(std::move(reader)), names_(names) {}

  // Blocks as the reader does. After an error, or when the user is known, the login is over.
  Result<Answer> step(BytesView token);

 private:
  enum class Stage : uint8_t { ticket, silence, choice, over };

  Result<Answer> take_ticket(BytesView token);
  Result<Answer> offer();
  Result<Answer> take_choice(BytesView token);

  std::unique_ptr<TicketReader> reader_;
  PrincipalNames names_;
  Stage stage_ = Stage::ticket;
  std::string user_;
};

}  // namespace conclave::sasl
