// For tests: fake tickets and seals, which begin like those of Kerberos.
#pragma once

#include <string>

#include "security/sasl/gssapi.h"

namespace conclave::sasl {

inline std::string sealed(std::string_view message) {
  return "sealed:" + std::string(message);
}

inline constexpr std::string_view kTicket = "`ticket ", kMutualTicket = "`mutual ";

inline std::string ticket_of(std::string_view client) {
  return std::string(kTicket) + std::string(client);
}
// Asks the server for a proof as well.
inline std::string mutual_ticket_of(std::string_view client) {
  return std::string(kMutualTicket) + std::string(client);
}

class FakeTicketReader final : public TicketReader {
 public:
  Result<Step> accept(BytesView token) override {
    if (token == "`more") return Step{.answer = "go on", .ticket = std::nullopt};
    const bool mutual = token.starts_with(kMutualTicket);
    if (!mutual && !token.starts_with(kTicket)) return fail(ErrorKind::invalid_argument, "no ticket");
    return Step{
        .answer = mutual ? "proof" : "",
        .ticket = Ticket{.client = std::string(token.substr(kTicket.size())), .service = "zookeeper/host@REALM"}};
  }
  Result<Bytes> seal(BytesView message) override { return sealed(message); }
  Result<Bytes> unseal(BytesView message) override {
    const std::string mark = sealed("");
    if (!message.starts_with(mark)) return fail(ErrorKind::invalid_argument, "not sealed");
    return Bytes(message.substr(mark.size()));
  }
};

}  // namespace conclave::sasl
