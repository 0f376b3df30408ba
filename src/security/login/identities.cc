#include "security/login/identities.h"

#include <algorithm>
#include <utility>

#include "base/codec/base64.h"
#include "base/crypto/secret.h"
#include "base/crypto/sha1.h"

namespace conclave::login {

std::string digest_id(BytesView user_and_password) {
  const auto digest = sha1(user_and_password);
  std::string id(user_and_password.substr(0, user_and_password.find(':')));
  id += ':';
  id += base64_encode(BytesView(reinterpret_cast<const char*>(digest.data()), digest.size()));
  return id;
}

std::string ip_id(std::string_view host) {
  constexpr std::string_view kMapped = "::ffff:";
  host = host.substr(0, host.find('%'));
  if (host.starts_with(kMapped) && host.contains('.')) host.remove_prefix(kMapped.size());
  return std::string(host);
}

void add_once(state::Identity identity, state::Identities* identities) {
  if (std::ranges::find(*identities, identity) == identities->end()) identities->push_back(std::move(identity));
}

void add_digest(BytesView user_and_password, std::string_view super_digest, state::Identities* identities) {
  std::string id = digest_id(user_and_password);
  if (!super_digest.empty() && same_secret(id, super_digest)) add_once({.scheme = "super", .id = ""}, identities);
  add_once({.scheme = "digest", .id = std::move(id)}, identities);
}

void add_user(const std::string& user, const std::vector<std::string>& super_users, state::Identities* identities) {
  if (std::ranges::find(super_users, user) != super_users.end()) add_once({.scheme = "super", .id = ""}, identities);
  add_once({.scheme = "sasl", .id = user}, identities);
}

void add_certified(const std::string& subject, const std::string& super_subject, state::Identities* identities) {
  if (subject.empty()) return;
  if (subject == super_subject) add_once({.scheme = "super", .id = subject}, identities);
  add_once({.scheme = "x509", .id = subject}, identities);
}

// The super user comes in by whatever proves it: nobody else could change what keeps others out.
bool is_let_in(const state::Identities& identities, const std::vector<std::string>& schemes) {
  if (schemes.empty()) return true;
  return std::ranges::any_of(identities, [&](const state::Identity& one) {
    return one.scheme == "super" || std::ranges::find(schemes, one.scheme) != schemes.end();
  });
}

}  // namespace conclave::login
