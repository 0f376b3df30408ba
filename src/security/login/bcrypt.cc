#include "security/login/bcrypt.h"

#include <array>
#include <crypt.h>
#include <memory>
#include <string>

#include "base/codec/text.h"
#include "base/crypto/secret.h"

namespace conclave::login {
namespace {

// etcd's version 2a is libxcrypt's 2b. The library's own 2a differs for some passwords with the byte 0xff.
std::optional<std::string> compute(BytesView password, const std::string& setting) {
  constexpr size_t kSignificantBytes = 72;
  const std::string phrase(password.substr(0, kSignificantBytes));
  const auto scratch = std::make_unique<crypt_data>();
  const char* const computed = crypt_rn(phrase.c_str(), setting.c_str(), scratch.get(), sizeof(crypt_data));
  // The library stops at a NUL byte, so it would accept the right password followed by anything.
  return computed == nullptr || phrase.contains('\0') ? std::nullopt : std::optional<std::string>(computed);
}

}  // namespace

std::optional<int> bcrypt_cost(std::string_view hash) {
  constexpr size_t kHashBytes = 60;
  constexpr std::string_view kAlphabet = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  const bool has_version = hash.starts_with("$2a$") || hash.starts_with("$2b$") || hash.starts_with("$2y$");
  if (!has_version || hash.size() != kHashBytes || hash[6] != '$') return std::nullopt;
  if (hash.find_first_not_of(kAlphabet, 7) != std::string_view::npos) return std::nullopt;
  return parse_number<int>(hash.substr(4, 2), 4, 31);
}

std::optional<std::string> bcrypt_hash(BytesView password, BytesView salt, int cost) {
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> setting{};
  if (crypt_gensalt_rn("$2b$", static_cast<uint64_t>(cost), salt.data(), static_cast<int>(salt.size()), setting.data(),
                       setting.size()) == nullptr) {
    return std::nullopt;
  }
  auto hash = compute(password, setting.data());
  if (hash) (*hash)[2] = 'a';
  return hash;
}

bool bcrypt_matches(std::string_view hash, BytesView password) {
  std::string wanted(hash);
  wanted[2] = 'b';
  const auto computed = compute(password, wanted);
  return computed && same_secret(*computed, wanted);
}

}  // namespace conclave::login
