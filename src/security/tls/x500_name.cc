#include "security/tls/x500_name.h"

#include <fmt/format.h>
#include <openssl/asn1.h>
#include <openssl/objects.h>
#include <string_view>
#include <utility>

namespace conclave::tls {
namespace {

constexpr std::pair<int, std::string_view> kWords[] = {
    {NID_commonName, "CN"},          {NID_countryName, "C"},      {NID_localityName, "L"},
    {NID_stateOrProvinceName, "ST"}, {NID_organizationName, "O"}, {NID_organizationalUnitName, "OU"},
    {NID_streetAddress, "STREET"},   {NID_domainComponent, "DC"}, {NID_userId, "UID"},
};

std::string_view word_for(const ASN1_OBJECT* type) {
  const int number = OBJ_obj2nid(type);
  for (const auto& [known, word] : kWords) {
    if (known == number) return word;
  }
  return {};
}

std::string number_of(const ASN1_OBJECT* type) {
  const int size = OBJ_obj2txt(nullptr, 0, type, /*no_name=*/1);
  if (size <= 0) return "?";
  std::string text(static_cast<size_t>(size) + 1, '\0');
  OBJ_obj2txt(text.data(), size + 1, type, 1);
  text.pop_back();
  return text;
}

bool is_text(const ASN1_STRING* value) {
  switch (ASN1_STRING_type(value)) {
    case V_ASN1_PRINTABLESTRING:
    case V_ASN1_T61STRING:
    case V_ASN1_IA5STRING:
    case V_ASN1_GENERALSTRING:
    case V_ASN1_BMPSTRING:
    case V_ASN1_UTF8STRING:
      return true;
    default:
      return false;
  }
}

// The value with its type and length, in hexadecimal digits.
std::string encoded(const ASN1_STRING* value) {
  ASN1_TYPE any{};
  any.type = ASN1_STRING_type(value);
  any.value.asn1_string = const_cast<ASN1_STRING*>(value);
  unsigned char* bytes = nullptr;
  const int size = i2d_ASN1_TYPE(&any, &bytes);
  std::string text = "#";
  for (int i = 0; i < size; ++i) text += fmt::format("{:02x}", bytes[i]);
  OPENSSL_free(bytes);
  return text;
}

bool is_blank(char c) {
  return c == ' ' || c == '\r';
}

std::string escaped(std::string_view value) {
  size_t begin = 0, end = value.size();
  while (begin < end && is_blank(value[begin])) ++begin;
  while (end > begin && is_blank(value[end - 1])) --end;
  std::string text;
  for (size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\0') {
      text += "\\00";
      continue;
    }
    if (i < begin || i >= end || std::string_view(",=+<>#;\"\\").contains(value[i])) text += '\\';
    text += value[i];
  }
  return text;
}

std::string part_text(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* const type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(entry);
  const std::string_view word = word_for(type);
  if (word.empty()) return number_of(type) + "=" + encoded(value);
  unsigned char* bytes = nullptr;
  const int size = is_text(value) ? ASN1_STRING_to_UTF8(&bytes, value) : -1;
  if (size < 0) return std::string(word) + "=" + encoded(value);
  std::string text = std::string(word) + "=" +
                     escaped(std::string_view(reinterpret_cast<const char*>(bytes), static_cast<size_t>(size)));
  OPENSSL_free(bytes);
  return text;
}

}  // namespace

// From the last part to the first; those that belong together keep their order.
std::string x500_name(const X509_NAME* name) {
  std::string text;
  for (int end = X509_NAME_entry_count(name); end > 0;) {
    int begin = end - 1;
    const int part = X509_NAME_ENTRY_set(X509_NAME_get_entry(name, begin));
    while (begin > 0 && X509_NAME_ENTRY_set(X509_NAME_get_entry(name, begin - 1)) == part) --begin;
    for (int i = begin; i < end; ++i) {
      if (!text.empty()) text += i == begin ? ',' : '+';
      text += part_text(X509_NAME_get_entry(name, i));
    }
    end = begin;
  }
  return text;
}

}  // namespace conclave::tls
