#include "security/login/password_hash.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <utility>

#include "base/codec/base64.h"
#include "base/codec/text.h"
#include "base/crypto/secret.h"
#include "security/login/bcrypt.h"

namespace conclave::login {
namespace {

constexpr std::string_view kBegin = "$scrypt$";
constexpr size_t kKeyBytes = 32;
constexpr size_t kKeyBytesMin = 16, kKeyBytesMax = 64;
// The limit of 2^log_n * r * p: three times the default. Later clients wait for the password of an earlier one.
constexpr uint64_t kWorkMax = 1 << 21;

// Empty: OpenSSL does not offer it, or has no memory for it.
Bytes derive(BytesView password, BytesView salt, const Cost& cost, size_t size) {
  const uint64_t n = uint64_t{1} << cost.log_n;
  const uint64_t memory = 128 * cost.r * (n + 2 + cost.p);
  Bytes key(size, '\0');
  const int done =
      EVP_PBE_scrypt(password.data(), password.size(), reinterpret_cast<const unsigned char*>(salt.data()), salt.size(),
                     n, cost.r, cost.p, memory, reinterpret_cast<unsigned char*>(key.data()), key.size());
  if (done != 1) {
    ERR_clear_error();
    return {};
  }
  return key;
}

std::string without_padding(BytesView bytes) {
  std::string text = base64_encode(bytes);
  text.erase(text.find_last_not_of('=') + 1);
  return text;
}

// Empty: not valid base64.
Bytes from_base64(std::string_view text) {
  constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  if (text.size() % 4 == 1 || text.find_first_not_of(kLetters) != std::string_view::npos) return {};
  std::string padded(text);
  while (padded.size() % 4 != 0) padded += '=';
  Bytes out(padded.size() / 4 * 3, '\0');
  const int size =
      EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                      reinterpret_cast<const unsigned char*>(padded.data()), static_cast<int>(padded.size()));
  if (size < 0) return {};
  out.resize(static_cast<size_t>(size) - (padded.size() - text.size()));
  return out;
}

// What stands before the next `end`, which is dropped too.
bool take_number(std::string_view part, std::string_view name, uint64_t* out) {
  if (!part.starts_with(name)) return false;
  *out = parse_number<uint64_t>(part.substr(name.size())).value_or(0);
  return *out != 0;
}

bool is_bearable(const Cost& cost) {
  if (cost.log_n > 20 || cost.r > 32 || cost.p > 64) return false;
  return (cost.r * cost.p) << cost.log_n <= kWorkMax;
}

}  // namespace

Result<PasswordHash> PasswordHash::make(BytesView password, Bytes salt, const Cost& cost) {
  Bytes key = derive(password, salt, cost, kKeyBytes);
  if (key.empty()) return fail(ErrorKind::unsupported, "OpenSSL failed to hash the password (scrypt)");
  return PasswordHash(cost, std::move(salt), std::move(key));
}

Result<PasswordHash> PasswordHash::parse(std::string_view text) {
  const auto wrong = [](std::string_view what) { return fail(ErrorKind::invalid_argument, std::string(what)); };
  if (const auto cost = bcrypt_cost(text)) {
    if (*cost <= kBcryptCostMax) return PasswordHash(text);
    return wrong(
        fmt::format("the password hash would take too long to check: its bcrypt cost is {}, and the limit is {}", *cost,
                    kBcryptCostMax));
  }
  if (!text.starts_with(kBegin)) return wrong("expected a password hash that begins with $scrypt$, or a bcrypt hash");
  text.remove_prefix(kBegin.size());
  std::string_view costs = take_until('$', &text);
  Cost cost;
  const bool read = take_number(take_until(',', &costs), "ln=", &cost.log_n) &&
                    take_number(take_until(',', &costs), "r=", &cost.r) &&
                    take_number(take_until(',', &costs), "p=", &cost.p) && costs.empty();
  if (!read) return wrong("the password hash has no valid cost parameters, as in $scrypt$ln=14,r=8,p=5$");
  if (!is_bearable(cost))
    return wrong("the password hash would take too long to check: its scrypt cost parameters are too high");
  Bytes salt = from_base64(take_until('$', &text));
  Bytes key = from_base64(text);
  if (salt.empty() || key.size() < kKeyBytesMin || key.size() > kKeyBytesMax) {
    return wrong("the password hash is incomplete");
  }
  return PasswordHash(cost, std::move(salt), std::move(key));
}

std::string PasswordHash::text() const {
  if (!bcrypt_.empty()) return bcrypt_;
  return fmt::format("{}ln={},r={},p={}${}${}", kBegin, cost_.log_n, cost_.r, cost_.p, without_padding(salt_),
                     without_padding(key_));
}

bool PasswordHash::fits(BytesView password) const {
  if (!bcrypt_.empty()) return bcrypt_matches(bcrypt_, password);
  return same_secret(derive(password, salt_, cost_, key_.size()), key_);
}

}  // namespace conclave::login
