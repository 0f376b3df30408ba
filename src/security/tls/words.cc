#include "security/tls/words.h"

#include <algorithm>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/sslerr.h>
#include <openssl/x509v3.h>
#include <string_view>

namespace conclave::tls {
namespace {

std::string text_in(BIO* memory) {
  char* text = nullptr;
  const long size = BIO_get_mem_data(memory, &text);
  return size <= 0 ? std::string() : std::string(text, static_cast<size_t>(size));
}

std::string name_text(const X509_NAME* name) {
  const BioPtr memory(BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(memory.get(), name, 0, XN_FLAG_RFC2253);
  return text_in(memory.get());
}

// " on 2027-01-31 12:00 UTC", if the list says so.
std::string when_revoked(X509_STORE_CTX* check) {
  X509_CRL* const list = X509_STORE_CTX_get0_current_crl(check);
  X509_REVOKED* entry = nullptr;
  const bool found =
      list != nullptr && X509_CRL_get0_by_cert(list, &entry, X509_STORE_CTX_get_current_cert(check)) != 0;
  return found ? " on " + text_of(X509_REVOKED_get0_revocationDate(entry)) : "";
}

std::string address_text(const ASN1_OCTET_STRING* address) {
  const unsigned char* bytes = ASN1_STRING_get0_data(address);
  const int size = ASN1_STRING_length(address);
  std::string text;
  for (int i = 0; i < size; ++i) {
    if (size == 4) {
      text += fmt::format("{}{}", i == 0 ? "" : ".", bytes[i]);
    } else {
      text += fmt::format("{}{:02x}", i == 0 || i % 2 == 1 ? "" : ":", bytes[i]);
    }
  }
  return text;
}

}  // namespace

std::string words_of(unsigned long error) {
  const char* reason = ERR_reason_error_string(error);
  return reason == nullptr ? "unknown error" : reason;
}

std::string subject_of(const X509* certificate) {
  return name_text(X509_get_subject_name(certificate));
}

std::string issuer_of(const X509* certificate) {
  return name_text(X509_get_issuer_name(certificate));
}

std::string hosts_of(const X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, Free<GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::string hosts;
  for (int i = 0; names != nullptr && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
    std::string host;
    if (type == GEN_DNS) {
      const auto* name = static_cast<const ASN1_IA5STRING*>(value);
      host.assign(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name)),
                  static_cast<size_t>(ASN1_STRING_length(name)));
      std::ranges::replace_if(host, [](char c) { return c <= ' ' || c > '~'; }, '?');
    } else if (type == GEN_IPADD) {
      host = address_text(static_cast<const ASN1_OCTET_STRING*>(value));
    }
    if (!host.empty()) hosts += (hosts.empty() ? "" : ", ") + host;
  }
  return hosts.empty() ? subject_of(certificate) : hosts;
}

std::string text_of(const ASN1_TIME* time) {
  tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return "an unknown time";
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02} UTC", parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday,
                     parts.tm_hour, parts.tm_min);
}

int64_t seconds_of(const ASN1_TIME* time) {
  const std::unique_ptr<ASN1_TIME, Free<ASN1_TIME_free>> begin(ASN1_TIME_set(nullptr, 0));
  int days = 0, seconds = 0;
  ASN1_TIME_diff(&days, &seconds, begin.get(), time);
  return int64_t{days} * 86'400 + seconds;
}

std::string why_untrusted(X509_STORE_CTX* check, const std::string& authorities, const std::string& host) {
  const X509* certificate = X509_STORE_CTX_get_current_cert(check);
  const int error = X509_STORE_CTX_get_error(check);
  const std::string who = certificate == nullptr ? "" : fmt::format("the certificate of {} ", subject_of(certificate));
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return fmt::format("{}expired on {}", who, text_of(X509_get0_notAfter(certificate)));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return fmt::format("{}is not valid before {}: is the clock right?", who,
                         text_of(X509_get0_notBefore(certificate)));
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return fmt::format("the certificate is for {}, not for {}", hosts_of(certificate), host);
    case X509_V_ERR_INVALID_PURPOSE:
      return who + "cannot be used for this purpose: its extended key usage lacks clientAuth or serverAuth";
    case X509_V_ERR_CERT_REVOKED:
      return fmt::format("{}was revoked{}", who, when_revoked(check));
    case X509_V_ERR_UNABLE_TO_GET_CRL:
      return fmt::format("there is no revocation list of {}, the CA that signed the certificate of {}",
                         issuer_of(certificate), subject_of(certificate));
    case X509_V_ERR_CRL_HAS_EXPIRED:
      return fmt::format("the revocation list of {} has expired: a new one is needed", issuer_of(certificate));
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return fmt::format(
          "the certificate of {} is not signed by a CA in {}, but by {}: add that CA there, or, if it is an "
          "intermediate CA, the other side must send its certificate too",
          subject_of(X509_STORE_CTX_get0_cert(check)), authorities, issuer_of(certificate));
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      // OpenSSL complains of the last certificate that was shown; people know the first.
      return fmt::format("the certificate of {} is not signed by a CA in {}",
                         subject_of(X509_STORE_CTX_get0_cert(check)), authorities);
    default:
      return fmt::format("{}is not valid: {}", who, X509_verify_cert_error_string(error));
  }
}

std::string why_failed(unsigned long error) {
  if (ERR_GET_LIB(error) != ERR_LIB_SSL) return words_of(error);
  switch (ERR_GET_REASON(error)) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "the client sent no certificate, but one is required";
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return "the server requires a client certificate, but none was sent";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "the other side does not trust the CA of our certificate, or an intermediate certificate is missing from "
             "our certificate file";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "the other side says that our certificate has expired";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return "the other side does not accept our certificate: see the log of the other side for the reason";
    case SSL_R_HTTP_REQUEST:
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_BAD_PROTOCOL_VERSION_NUMBER:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
    case SSL_R_RECORD_LENGTH_MISMATCH:
      return "the other side does not speak TLS on this port";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
    case SSL_R_VERSION_TOO_LOW:
      return "the other side supports none of the allowed TLS versions";
    case SSL_R_NO_SHARED_CIPHER:
      return "the other side supports none of the allowed ciphers";
    default:
      return words_of(error);
  }
}

}  // namespace conclave::tls
