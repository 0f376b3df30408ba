// MD5 (RFC 1321), only for the SASL mechanism that requires it. Pure except for OpenSSL.
#pragma once

#include <array>
#include <initializer_list>
#include <string>
#include <string_view>

namespace conclave::sasl {

using Md5 = std::array<unsigned char, 16>;

// Some systems forbid it (FIPS).
bool md5_is_offered();
// The hash of the parts, joined by colons. REQUIRES: MD5 is available.
Md5 md5_of(std::initializer_list<std::string_view> parts);
// 32 digits, in lower case.
std::string hex_of(const Md5& digest);

}  // namespace conclave::sasl
