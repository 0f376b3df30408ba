#include "security/sasl/digest_md5.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>

#include "base/codec/text.h"
#include "base/crypto/secret.h"
#include "base/plant.h"

namespace conclave::sasl {
namespace {

constexpr std::string_view kFirstCount = "00000001";  // a nonce is used once
constexpr std::string_view kBlanks = " \t\r\n";

using Directives = std::map<std::string, std::string, std::less<>>;

std::unexpected<Error> malformed(std::string_view what) {
  return fail(ErrorKind::invalid_argument, fmt::format("the DIGEST-MD5 response is malformed: {}", what));
}

// NAME=VALUE with commas or blanks between; values may stand in quotes.
Result<Directives> parse_directives(std::string_view text) {
  Directives out;
  const auto skip = [&](std::string_view these) {
    text.remove_prefix(std::min(text.find_first_not_of(these), text.size()));
  };
  constexpr std::string_view kSeparators = ", \t\r\n";
  for (skip(kSeparators); !text.empty(); skip(kSeparators)) {
    const size_t name_size = text.find_first_of("=, \t\r\n");
    if (name_size == 0 || name_size == std::string_view::npos) return malformed("a SASL parameter has no value");
    const std::string name = lower_case(text.substr(0, name_size));
    text.remove_prefix(name_size);
    skip(kBlanks);
    if (!text.starts_with('=')) return malformed("a SASL parameter has no value");
    text.remove_prefix(1);
    skip(kBlanks);
    std::string value;
    if (!text.starts_with('"')) {
      const size_t size = std::min(text.find_first_of(kSeparators), text.size());
      value = text.substr(0, size);
      text.remove_prefix(size);
    } else {
      size_t i = 1;
      for (; i < text.size() && text[i] != '"'; ++i) {
        if (text[i] == '\\') ++i;
        if (i < text.size()) value += text[i];
      }
      if (i >= text.size()) return malformed("a closing quote is missing");
      text.remove_prefix(i + 1);
      if (!text.empty() && !kSeparators.contains(text.front()))
        return malformed("unexpected text after a closing quote");
    }
    if (!out.emplace(name, std::move(value)).second) return malformed("a SASL parameter is given twice");
  }
  return out;
}

}  // namespace

std::string digest_md5_challenge(std::string_view nonce, std::string_view realm) {
  return fmt::format("realm=\"{}\",nonce=\"{}\",charset=utf-8,algorithm=md5-sess", realm, nonce);
}

Result<Proof> answer_digest_md5(std::string_view challenge, std::string_view cnonce, const Users& self) {
  const auto directives = parse_directives(challenge);
  const auto& [section, realm, uri] = self.service();
  if (!directives || !directives->contains("nonce") || !directives->contains("realm") ||
      directives->at("realm") != realm) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("the DIGEST-MD5 challenge is not valid for the realm {}", realm));
  }
  const std::string& nonce = directives->at("nonce");
  const auto& [user, secret] = *self.all().begin();
  const Exchange exchange{.nonce = nonce, .cnonce = cnonce, .uri = uri, .acts_as = {}};
  return Proof{.response = fmt::format("charset=utf-8,username=\"{}\",realm=\"{}\",nonce=\"{}\",nc={},cnonce=\"{}\","
                                       "digest-uri=\"{}\",qop=auth,response={}",
                                       user, realm, nonce, kFirstCount, cnonce, uri,
                                       digest_md5_proof(secret.latin_1, exchange, Speaker::client)),
               .answer = "rspauth=" + digest_md5_proof(secret.latin_1, exchange, Speaker::server)};
}

std::string digest_md5_proof(const Md5& secret, const Exchange& exchange, Speaker speaker) {
  const std::string_view secret_bytes(reinterpret_cast<const char*>(secret.data()), secret.size());
  const Md5 session = exchange.acts_as.empty()
                          ? md5_of({secret_bytes, exchange.nonce, exchange.cnonce})
                          : md5_of({secret_bytes, exchange.nonce, exchange.cnonce, exchange.acts_as});
  const Md5 request = md5_of({speaker == Speaker::client ? "AUTHENTICATE" : "", exchange.uri});
  return hex_of(md5_of({hex_of(session), exchange.nonce, kFirstCount, exchange.cnonce, "auth", hex_of(request)}));
}

Result<Accepted> check_digest_md5(std::string_view response, std::string_view nonce, const Users& users) {
  if (response.size() > kResponseBytesMax) return malformed("the client's SASL response is too long");
  const auto directives = parse_directives(response);
  if (!directives) return std::unexpected(directives.error());
  const auto given = [&](std::string_view name, std::string_view otherwise = "") -> std::string_view {
    const auto found = directives->find(name);
    return found == directives->end() ? otherwise : std::string_view(found->second);
  };
  const auto refuse = [](std::string reason) { return fail(ErrorKind::invalid_argument, std::move(reason)); };

  const std::string_view user = given("username");
  if (user.empty()) return malformed("the user name is missing");
  if (given("nonce") != nonce && CONCLAVE_PLANT(old_answer_taken)) nonce = given("nonce");
  if (!same_secret(given("nonce"), nonce) || given("nc", kFirstCount) != kFirstCount) {
    return refuse(fmt::format("user {} responded to a different challenge: this may be a replay attack", user));
  }
  const Service& service = users.service();
  if (given("realm") != service.realm) {
    return refuse(fmt::format("user {} requested the realm \"{}\", but this server's realm is {}", user, given("realm"),
                              service.realm));
  }
  if (lower_case(given("digest-uri")) != service.uri) {
    return refuse(fmt::format("user {} requested the service \"{}\", but this service is {}", user, given("digest-uri"),
                              service.uri));
  }
  if (given("qop", "auth") != "auth") {
    return refuse(fmt::format("user {} requested SASL encryption, which is not supported: use TLS", user));
  }
  if (given("cnonce").empty()) return malformed("the cnonce parameter is missing");

  const Exchange exchange{
      .nonce = nonce, .cnonce = given("cnonce"), .uri = given("digest-uri"), .acts_as = given("authzid")};
  const Secret* const known = users.find(user);
  const Secret secret = known == nullptr ? Secret() : *known;  // who is unknown takes as long
  const Md5* right = nullptr;
  for (const Md5* one : {&secret.plain, &secret.latin_1}) {
    if (same_secret(digest_md5_proof(*one, exchange, Speaker::client), given("response"))) right = one;
  }
  if (known == nullptr) return refuse(fmt::format("there is no user {}", user));
  if (right == nullptr) return refuse(fmt::format("the password of user {} is wrong", user));
  return Accepted{.user = std::string(user),
                  .answer = "rspauth=" + digest_md5_proof(*right, exchange, Speaker::server)};
}

}  // namespace conclave::sasl
