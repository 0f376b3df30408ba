#include "security/sasl/gssapi.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace conclave::sasl {
namespace {

// A bit of the mask of protections (RFC 4752, 3.1); three bytes follow it: the longest message to seal.
constexpr char kNoProtection = 1;
constexpr std::string_view kOffer{"\1\0\0\0", 4};
constexpr std::string_view kAnonymous = "WELLKNOWN/ANONYMOUS@";  // RFC 8062, 3

std::unexpected<Error> refused(std::string reason) {
  return fail(ErrorKind::invalid_argument, std::move(reason));
}

std::string_view realm_of(std::string_view principal) {
  return principal.substr(std::min(principal.rfind('@'), principal.size()));
}

}  // namespace

Result<std::string> user_of(const Ticket& ticket, PrincipalNames names) {
  const std::string_view principal = ticket.client;
  const std::string_view realm = realm_of(principal);
  std::string_view name = principal.substr(0, principal.size() - realm.size());
  const size_t slash = std::min(name.find('/'), name.size());
  if (principal.starts_with(kAnonymous)) return refused("anonymous Kerberos tickets are not accepted");
  // A backslash stands before signs that would else separate the parts.
  if (slash == 0 || realm.size() < 2 || principal.contains('\\') || principal.find('@') != name.size() ||
      name.find('/', slash + 1) != name.npos) {
    return refused(fmt::format("the principal {} is not supported: expected NAME@REALM or NAME/HOST@REALM", principal));
  }
  if (names.without_realm && realm != realm_of(ticket.service)) {
    return refused(
        fmt::format("the Kerberos principal {} belongs to another realm, and could be mistaken for a local user once "
                    "the realm is removed from its name",
                    principal));
  }
  if (names.without_host) name = name.substr(0, slash);
  return std::string(name) + std::string(names.without_realm ? std::string_view() : realm);
}

Result<Answer> GssapiLogin::step(BytesView token) {
  const Stage stage = std::exchange(stage_, Stage::over);
  if (token.size() > kTokenBytesMax) return refused("the client's Kerberos ticket is too long");
  switch (stage) {
    case Stage::ticket:
      return take_ticket(token);
    case Stage::silence:
      if (!token.empty()) return refused("the client sent unexpected data after its Kerberos ticket");
      return offer();
    case Stage::choice:
      return take_choice(token);
    case Stage::over:
      break;
  }
  return refused("the client sent a SASL token after the login had already finished");
}

Result<Answer> GssapiLogin::take_ticket(BytesView token) {
  auto step = reader_->accept(token);
  if (!step) return std::unexpected(step.error());
  if (!step->ticket) {
    stage_ = Stage::ticket;
    return Answer{.token = std::move(step->answer), .user = {}};
  }
  auto user = user_of(*step->ticket, names_);
  if (!user) return std::unexpected(user.error());
  user_ = *std::move(user);
  if (step->answer.empty()) return offer();
  stage_ = Stage::silence;
  return Answer{.token = std::move(step->answer), .user = {}};
}

Result<Answer> GssapiLogin::offer() {
  auto sealed = reader_->seal(kOffer);
  if (!sealed) return std::unexpected(sealed.error());
  stage_ = Stage::choice;
  return Answer{.token = *std::move(sealed), .user = {}};
}

// The identity is that of the ticket, whichever user the client asks to be.
Result<Answer> GssapiLogin::take_choice(BytesView token) {
  const auto choice = reader_->unseal(token);
  if (!choice) return std::unexpected(choice.error());
  if (choice->size() < kOffer.size())
    return refused("the client's message that selects the SASL security layer is truncated");
  if (choice->front() != kNoProtection) {
    return refused(fmt::format("{} requested SASL encryption, which is not supported: use TLS", user_));
  }
  return Answer{.token = std::nullopt, .user = std::exchange(user_, {})};
}

}  // namespace conclave::sasl
