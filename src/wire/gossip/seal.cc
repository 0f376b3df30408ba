#include "wire/gossip/seal.h"

#include <algorithm>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <optional>
#include <utility>

#include "base/assert.h"
#include "base/codec/codec.h"
#include "base/codec/text.h"

namespace conclave::wire::gossip {
namespace {

constexpr size_t kKeysMax = 16;
constexpr size_t kNumberBytes = 4;

unsigned char* raw(char* bytes) {
  return reinterpret_cast<unsigned char*>(bytes);
}

// Another way to seal would have other numbers, and its datagrams would be refused as those of another key.
uint32_t number_of(BytesView key) {
  const std::string text = fmt::format("conclave gossip AES-256-GCM 1 {}", key);
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  CONCLAVE_ASSERT(EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_sha256(), nullptr) == 1);
  uint32_t number = 0;
  std::memcpy(&number, digest.data(), sizeof number);
  return number;
}

// With or without padding, with + and / or with - and _.
std::optional<Bytes> from_base64(std::string_view text) {
  constexpr size_t kLetters = 43;  // of 32 bytes
  std::string letters(text);
  if (letters.ends_with('=')) letters.pop_back();
  std::ranges::replace(letters, '-', '+');
  std::ranges::replace(letters, '_', '/');
  if (letters.size() != kLetters || letters.contains('=')) return std::nullopt;
  letters += '=';
  Bytes out(letters.size() / 4 * 3, '\0');
  if (EVP_DecodeBlock(raw(out.data()), raw(letters.data()), static_cast<int>(letters.size())) < 0) return std::nullopt;
  out.resize(Key::kBytes);
  return out;
}

}  // namespace

Result<std::vector<Key>> parse_keys(std::string_view text) {
  std::vector<Key> keys;
  for (size_t number = 1; !text.empty(); ++number) {
    std::string_view line = take_line(&text);
    line = trimmed(take_until('#', &line));
    if (line.empty()) continue;
    std::optional<Bytes> bytes = line.size() == Key::kBytes * 2 ? parse_hex_bytes(line) : std::nullopt;
    if (!bytes) bytes = from_base64(line);
    if (!bytes) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("line {} is not a key of {} bytes in base64 or hexadecimal digits", number, Key::kBytes));
    }
    Key key{.number = number_of(*bytes), .bytes = *std::move(bytes)};
    if (std::ranges::find(keys, key) == keys.end()) keys.push_back(std::move(key));
    if (keys.size() > kKeysMax)
      return fail(ErrorKind::limit,
                  fmt::format("the gossip key file has more than {} keys, which is the limit", kKeysMax));
  }
  if (keys.empty()) {
    return fail(ErrorKind::invalid_argument, "the file contains no key; generate one with `openssl rand -base64 32`");
  }
  return keys;
}

void Seal::use(std::vector<Key> keys) {
  keys_ = std::move(keys);
  ciphers_.clear();
  for (const Key& key : keys_) ciphers_.emplace_back(key.bytes);
}

Bytes Seal::close(BytesView datagram) {
  if (keys_.empty()) return Bytes(datagram);
  Bytes out;
  out.reserve(datagram.size() + kAddedBytes);
  Encoder(&out).fixed(keys_.front().number);
  out.append(kNonceBytes, '\0');
  out.append(datagram);
  ciphers_.front().close(nonces_.next(), {}, &out, kNumberBytes);
  return out;
}

Result<Bytes> Seal::open(BytesView sealed) {
  if (keys_.empty()) return Bytes(sealed);
  Decoder in(sealed);
  const auto number = in.fixed<uint32_t>();
  const auto key = std::ranges::find(keys_, number, &Key::number);
  if (sealed.size() < kAddedBytes || key == keys_.end()) {
    return fail(ErrorKind::invalid_argument, "the gossip message is encrypted with another key, or is not encrypted");
  }
  auto datagram = ciphers_[static_cast<size_t>(key - keys_.begin())].open(in.rest(), {});
  if (!datagram) return fail(ErrorKind::corrupt, "the gossip message failed authentication: it was changed in transit");
  return *std::move(datagram);
}

}  // namespace conclave::wire::gossip
