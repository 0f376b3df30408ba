#include "frontend/zookeeper/authentication.h"

#include <algorithm>
#include <utility>

#include "base/codec/base64.h"
#include "security/sasl/digest_md5.h"

namespace conclave::frontend::zookeeper {
namespace {

constexpr size_t kNonceBytes = 30;
constexpr char kKerberosToken = 0x60;  // how tokens of GSSAPI begin (RFC 2743, 3.1)

}  // namespace

bool authenticate(std::string_view scheme, BytesView credentials, std::string_view super_digest,
                  state::Identities* identities) {
  if (scheme == "ip") return true;
  if (scheme == "x509") return std::ranges::any_of(*identities, [](const auto& one) { return one.scheme == "x509"; });
  if (scheme != "digest") return false;
  login::add_digest(credentials, super_digest, identities);
  return true;
}

void add_certified(const std::string& subject, const Login& login, state::Identities* identities) {
  login::add_certified(subject, login.super_subject, identities);
}

void add_user(const std::string& user, const Login& login, state::Identities* identities) {
  login::add_user(user, login.super_users, identities);
}

void SaslLogin::step(BytesView token, const Login& login, env::Entropy& entropy, Answered answered) {
  const auto users = login.users ? login.users() : nullptr;
  if (users == nullptr) return answered(sasl::Answer());
  if (kerberos_ == nullptr && !token.starts_with(kKerberosToken)) {
    return answered(step_digest_md5(token, *users, entropy));
  }
  step_kerberos(token, login, std::move(answered));
}

Result<sasl::Answer> SaslLogin::step_digest_md5(BytesView token, const sasl::Users& users, env::Entropy& entropy) {
  if (users.size() == 0) {
    return fail(ErrorKind::unsupported, "the client tried a password login, but only Kerberos is enabled");
  }
  if (token.empty()) {
    nonce_ = base64_encode(entropy.bytes(kNonceBytes));
    return sasl::Answer{.token = sasl::digest_md5_challenge(nonce_), .user = {}};
  }
  const std::string nonce = std::exchange(nonce_, {});
  if (nonce.empty())
    return fail(ErrorKind::unsupported, "the client sent a SASL response before it received a challenge");
  auto accepted = sasl::check_digest_md5(token, nonce, users);
  if (!accepted) return std::unexpected(accepted.error());
  return sasl::Answer{.token = std::move(accepted->answer), .user = std::move(accepted->user)};
}

void SaslLogin::step_kerberos(BytesView token, const Login& login, Answered answered) {
  if (kerberos_ == nullptr) {
    Result<std::unique_ptr<sasl::TicketReader>> reader = nullptr;
    if (login.kerberos) reader = login.kerberos();
    if (!reader) return answered(std::unexpected(reader.error()));
    if (*reader == nullptr) {
      return answered(fail(ErrorKind::unsupported, "the client tried a Kerberos login, but Kerberos is not enabled"));
    }
    kerberos_ = std::make_shared<sasl::GssapiLogin>(*std::move(reader), login.principal_names);
  }
  auto answer = std::make_shared<Result<sasl::Answer>>();
  login.worker->submit([kerberos = kerberos_, token = Bytes(token), answer] { *answer = kerberos->step(token); },
                       alive_.guard([this, answer, answered = std::move(answered)] {
                         if (!*answer || !(*answer)->user.empty()) kerberos_.reset();
                         answered(std::move(*answer));
                       }));
}

bool is_let_in(const state::Identities& identities, const Login& login) {
  return login::is_let_in(identities, login.schemes);
}

std::string_view user_name(const state::Identity& identity) {
  if (identity.scheme != "digest") return identity.id;
  return std::string_view(identity.id).substr(0, identity.id.find(':'));
}

std::string user_of(const state::Identities& identities) {
  for (const state::Identity& one : identities) {
    if (one.scheme != "ip" && one.scheme != "super") return one.scheme + ":" + std::string(user_name(one));
  }
  return {};
}

}  // namespace conclave::frontend::zookeeper
