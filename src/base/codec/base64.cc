#include "base/codec/base64.h"

#include <algorithm>
#include <array>
#include <cstdint>

namespace conclave {
namespace {

constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

constexpr uint32_t byte_of(char c) {
  return static_cast<uint8_t>(c);
}

// By character; all bits are set for one that is not of the alphabet.
constexpr std::array<uint32_t, 256> kValues = [] {
  std::array<uint32_t, 256> values{};
  values.fill(~uint32_t{0});
  for (uint32_t i = 0; i < kAlphabet.size(); ++i) values[byte_of(kAlphabet[i])] = i;
  return values;
}();

// The groups of four signs at the front, which is nearly all of most texts.
Bytes take_whole_groups(std::string_view* text) {
  Bytes out(text->size() / 4 * 3, '\0');
  char* at = out.data();
  std::string_view rest = *text;
  for (; rest.size() >= 4; rest.remove_prefix(4)) {
    const uint32_t group = kValues[byte_of(rest[0])] << 18 | kValues[byte_of(rest[1])] << 12 |
                           kValues[byte_of(rest[2])] << 6 | kValues[byte_of(rest[3])];
    if (group >> 24 != 0) break;
    *at++ = static_cast<char>(group >> 16);
    *at++ = static_cast<char>(group >> 8);
    *at++ = static_cast<char>(group);
  }
  *text = rest;
  out.resize(static_cast<size_t>(at - out.data()));
  return out;
}

}  // namespace

std::string base64_encode(BytesView bytes) {
  std::string out;
  base64_append(bytes, &out);
  return out;
}

void base64_append(BytesView bytes, std::string* out) {
  const size_t start = out->size();
  out->resize(start + (bytes.size() + 2) / 3 * 4);
  char* at = out->data() + start;
  const auto put = [&at](char a, char b, char c) {
    const uint32_t group = byte_of(a) << 16 | byte_of(b) << 8 | byte_of(c);
    *at++ = kAlphabet[group >> 18];
    *at++ = kAlphabet[group >> 12 & 63];
    *at++ = kAlphabet[group >> 6 & 63];
    *at++ = kAlphabet[group & 63];
  };
  for (; bytes.size() >= 3; bytes.remove_prefix(3)) put(bytes[0], bytes[1], bytes[2]);
  if (bytes.empty()) return;
  put(bytes[0], bytes.size() == 2 ? bytes[1] : '\0', '\0');
  std::fill(at - (3 - bytes.size()), at, '=');
}

Result<Bytes> base64_decode(std::string_view text) {
  Bytes out = take_whole_groups(&text);
  uint32_t bits = 0;
  size_t count = 0;  // of signs
  size_t padding = 0;
  for (const char c : text) {
    if (c == ' ' || c == '\n' || c == '\r' || c == '\t') continue;
    const size_t value = kAlphabet.find(c);
    padding += c == '=' ? 1 : 0;
    if (c == '=' && padding <= 2) continue;
    if (value == std::string_view::npos || padding > 0) return fail(ErrorKind::invalid_argument, "is not Base64");
    bits = bits << 6 | static_cast<uint32_t>(value);
    if (++count % 4 != 1) out.push_back(static_cast<char>(bits >> (6 - 2 * ((count - 1) % 4)) & 0xFF));
  }
  const bool is_whole = count % 4 != 1 && (padding == 0 || (count + padding) % 4 == 0);
  if (!is_whole) return fail(ErrorKind::invalid_argument, "is cut off");
  return out;
}

}  // namespace conclave
