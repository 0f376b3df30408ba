#include "security/tls/key_store.h"

#include <algorithm>
#include <dlfcn.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <optional>
#include <utility>

#include "security/tls/words.h"

namespace conclave::tls {
namespace {

constexpr size_t kFileBytesMax = 4 << 20;
constexpr size_t kRevocationBytesMax = 64 << 20;  // a million certificates

// What a file holds, whatever its format.
struct Store {
  KeyPtr key;
  std::vector<CertificatePtr> certificates;
};

std::unexpected<Error> wrong(const StoreFile& file, std::string_view reason) {
  return fail(ErrorKind::invalid_argument, fmt::format("{} {}", file.name, reason));
}

BioPtr reader_of(const StoreFile& file) {
  return BioPtr(BIO_new_mem_buf(file.content.data(), static_cast<int>(file.content.size())));
}

// Without one OpenSSL asks on the terminal.
int give_password(char* into, int size, int /*writing*/, void* file) {
  const std::string& password = static_cast<const StoreFile*>(file)->password;
  if (password.size() > static_cast<size_t>(size)) return -1;
  std::ranges::copy(password, into);
  return static_cast<int>(password.size());
}

bool is_java_key_store(BytesView content) {
  using namespace std::string_view_literals;
  return content.starts_with("\xFE\xED\xFE\xED"sv) || content.starts_with("\xCE\xCE\xCE\xCE"sv);
}

std::unexpected<Error> refuse_java_key_store(const StoreFile& file) {
  return wrong(file,
               fmt::format("is a Java key store (JKS), which is not supported. Convert it to PKCS#12 and use the new "
                           "file: keytool -importkeystore -srckeystore {0} -destkeystore {0}.p12 -deststoretype PKCS12",
                           file.name));
}

Result<Store> read_pem(const StoreFile& file) {
  Store store;
  const BioPtr certificates = reader_of(file);
  ERR_clear_error();
  while (X509* one = PEM_read_bio_X509(certificates.get(), nullptr, give_password, nullptr)) {
    store.certificates.emplace_back(one);
  }
  if (const auto error = ERR_peek_last_error(); ERR_GET_REASON(error) != PEM_R_NO_START_LINE) {
    return wrong(file, fmt::format("has a damaged certificate: {}", words_of(error)));
  }
  ERR_clear_error();
  if (!BytesView(file.content).contains("PRIVATE KEY-----")) return store;
  StoreFile with_password{.name = {}, .content = {}, .password = file.password};
  store.key.reset(PEM_read_bio_PrivateKey(reader_of(file).get(), nullptr, give_password, &with_password));
  if (store.key != nullptr) return store;
  const auto error = ERR_peek_error();
  ERR_clear_error();
  if (!BytesView(file.content).contains("ENCRYPTED")) {
    return wrong(file, fmt::format("has a damaged private key: {}", words_of(error)));
  }
  return wrong(file, file.password.empty() ? "has an encrypted private key, and no password is given"
                                           : "has an encrypted private key, and the given password is wrong");
}

// The release archive has its own OpenSSL, with this module beside the library instead of in the system's directory.
bool load_legacy_provider() {
  if (Dl_info library{}; dladdr(reinterpret_cast<void*>(&OSSL_PROVIDER_load), &library) != 0) {
    const std::string_view file = library.dli_fname;
    const std::string beside = fmt::format("{}/ossl-modules/legacy.so", file.substr(0, file.rfind('/')));
    if (OSSL_PROVIDER_load(nullptr, beside.c_str()) != nullptr) return true;
  }
  return OSSL_PROVIDER_load(nullptr, "legacy") != nullptr;
}

// Java wrote these with ciphers for years that OpenSSL has put aside, into a module that is loaded when it is asked
// for.
bool parse_pkcs12(PKCS12* archive, const char* password, EVP_PKEY** key, X509** own, STACK_OF(X509) * *others) {
  ERR_clear_error();
  if (PKCS12_parse(archive, password, key, own, others) == 1) return true;
  if (ERR_GET_REASON(ERR_peek_error()) == PKCS12_R_MAC_VERIFY_FAILURE) return false;
  static const bool loaded = OSSL_PROVIDER_load(nullptr, "default") != nullptr && load_legacy_provider();
  ERR_clear_error();
  return loaded && PKCS12_parse(archive, password, key, own, others) == 1;
}

Result<Store> read_pkcs12(const StoreFile& file, PKCS12* archive) {
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  const bool parsed = parse_pkcs12(archive, file.password.c_str(), &key, &own, &others);
  const auto error = ERR_peek_error();
  ERR_clear_error();
  Store store;
  store.key.reset(key);
  if (own != nullptr) store.certificates.emplace_back(own);
  while (others != nullptr && sk_X509_num(others) > 0) store.certificates.emplace_back(sk_X509_shift(others));
  sk_X509_free(others);
  if (parsed) return store;
  if (ERR_GET_REASON(error) == PKCS12_R_MAC_VERIFY_FAILURE) {
    return wrong(file, file.password.empty() ? "needs a password (PKCS#12), and none is given"
                                             : "cannot be decrypted with the given password (PKCS#12)");
  }
  return wrong(file, fmt::format("cannot be read (PKCS#12): {}", words_of(error)));
}

Result<Store> read_store(const StoreFile& file) {
  if (file.content.empty()) return wrong(file, "is empty");
  if (file.content.size() > kFileBytesMax) return wrong(file, "is too large for a certificate or key file");
  if (is_java_key_store(file.content)) return refuse_java_key_store(file);
  if (BytesView(file.content).contains("-----BEGIN ")) return read_pem(file);
  const auto* bytes = reinterpret_cast<const unsigned char*>(file.content.data());
  const auto size = static_cast<long>(file.content.size());
  const std::unique_ptr<PKCS12, Free<PKCS12_free>> archive(d2i_PKCS12_bio(reader_of(file).get(), nullptr));
  if (archive != nullptr) return read_pkcs12(file, archive.get());
  Store store;
  const unsigned char* at = bytes;
  if (X509* one = d2i_X509(nullptr, &at, size)) {
    store.certificates.emplace_back(one);
  } else {
    at = bytes;
    store.key.reset(d2i_AutoPrivateKey(nullptr, &at, size));
  }
  ERR_clear_error();
  if (store.certificates.empty() && store.key == nullptr) {
    return wrong(file, "has neither a certificate nor a key in PEM, DER or PKCS#12 format");
  }
  return store;
}

}  // namespace

Result<Identity> read_identity(const StoreFile& certificates, const StoreFile& key) {
  auto store = read_store(certificates);
  if (!store) return std::unexpected(store.error());
  Identity identity{.key = std::move(store->key), .certificate = {}, .chain = {}};
  if (key.name != certificates.name) {
    auto other = read_store(key);
    if (!other) return std::unexpected(other.error());
    identity.key = std::move(other->key);
  }
  if (identity.key == nullptr) return wrong(key, "has no private key");
  if (store->certificates.empty()) return wrong(certificates, "has no certificate");
  for (CertificatePtr& certificate : store->certificates) {
    const bool is_own =
        identity.certificate == nullptr && X509_check_private_key(certificate.get(), identity.key.get()) == 1;
    if (is_own) {
      identity.certificate = std::move(certificate);
    } else {
      identity.chain.push_back(std::move(certificate));
    }
  }
  ERR_clear_error();
  if (identity.certificate == nullptr) {
    return wrong(key, fmt::format("has a private key that does not match any certificate in {}", certificates.name));
  }
  return identity;
}

bool may_hold_key(BytesView content) {
  return !content.contains("-----BEGIN ") || content.contains("PRIVATE KEY-----");
}

Result<std::vector<CertificatePtr>> read_authorities(const StoreFile& file) {
  auto store = read_store(file);
  if (!store) return std::unexpected(store.error());
  if (store->certificates.empty()) return wrong(file, "has no CA certificate");
  return std::move(store->certificates);
}

Result<std::vector<RevocationListPtr>> read_revocation_lists(const StoreFile& file) {
  if (file.content.size() > kRevocationBytesMax) return wrong(file, "is too large for a revocation list file");
  std::vector<RevocationListPtr> lists;
  const BioPtr reader = reader_of(file);
  const bool is_pem = BytesView(file.content).contains("-----BEGIN ");
  ERR_clear_error();
  const auto next = [&] {
    return is_pem ? PEM_read_bio_X509_CRL(reader.get(), nullptr, nullptr, nullptr)
                  : d2i_X509_CRL_bio(reader.get(), nullptr);
  };
  while (X509_CRL* one = next()) lists.emplace_back(one);
  const auto error = ERR_peek_last_error();
  ERR_clear_error();
  if (is_pem && ERR_GET_REASON(error) != PEM_R_NO_START_LINE) {
    return wrong(file, fmt::format("has a damaged revocation list: {}", words_of(error)));
  }
  if (lists.empty()) return wrong(file, "has no revocation list (CRL) in PEM or DER format");
  return lists;
}

}  // namespace conclave::tls
