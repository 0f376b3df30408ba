#include "cli/options/tls_files.h"

#include <fmt/format.h>
#include <utility>

#include "os/files/secret_file.h"
#include "os/read_file.h"
#include "security/tls/context.h"
#include "settings/spelling/text_encoding.h"

namespace conclave::cli {
namespace {

constexpr char kKeyHelp[] = "the certificate's private key, if in a separate file";

// PEM is accepted in any encoding that editors save it in. Other formats are binary.
Result<tls::StoreFile> read_store(const std::string& path) {
  auto content = os::read_whole_file(path);
  if (!content) return fail(ErrorKind::invalid_argument, fmt::format("{} {}", path, content.error().message));
  auto text = settings::decode_text(*content);
  const bool pem = text && text->contains("-----BEGIN ");
  return tls::StoreFile{.name = path, .content = pem ? *std::move(text) : *std::move(content), .password = {}};
}

Result<std::shared_ptr<const tls::Context>> read_context(const TlsFiles& files, std::string_view key_option) {
  tls::Credentials credentials;
  if (files.authorities.empty()) credentials.client_certificates = tls::ClientCertificates::none;
  for (const auto& [path, into] :
       {std::pair(&files.certificate, &credentials.certificate), std::pair(&files.key, &credentials.key),
        std::pair(&files.authorities, &credentials.authorities)}) {
    if (path->empty()) continue;
    auto file = read_store(*path);
    if (!file) return std::unexpected(file.error());
    *into = *std::move(file);
  }
  if (credentials.certificate) {
    if (files.key.empty() && !tls::may_hold_key(credentials.certificate->content)) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("the certificate file {} has no private key: give {}", files.certificate, key_option));
    }
    const Result<> safe = os::check_secret(files.key.empty() ? files.certificate : files.key);
    if (!safe) return std::unexpected(safe.error());
  }
  return tls::Context::make(credentials);
}

}  // namespace

void add_tls_options(CommandLine* command, TlsFiles* files, const std::string& alias_prefix) {
  Option* authorities =
      command->add_option("--tls-ca", files->authorities, "use TLS, and verify servers with these CA certificates");
  Option* certificate =
      command->add_option("--client-cert", files->certificate, "certificate to present to servers that require one");
  Option* key = command->add_option("--client-key", files->key, kKeyHelp);
  authorities->value_name("FILE")->environment("CONCLAVE_TLS_CA");
  certificate->value_name("FILE")->environment("CONCLAVE_TLS_CERT")->needs(authorities);
  key->value_name("FILE")->environment("CONCLAVE_TLS_KEY")->needs(certificate);
  if (alias_prefix != "tls") authorities->alias("--" + alias_prefix + "-ca");
  certificate->alias("--" + alias_prefix + "-cert");
  key->alias("--" + alias_prefix + "-key");
}

Result<std::shared_ptr<const tls::Context>> read_tls(const TlsFiles& files) {
  if (files.authorities.empty()) return nullptr;
  return read_context({files.authorities, files.certificate, files.certificate.empty() ? "" : files.key},
                      "the private key file as well as the certificate");
}

void add_listen_tls_options(CommandLine* command, TlsFiles* files, bool* insecure) {
  Option* certificate =
      command->add_option("--listen-cert", files->certificate, "serve clients only over TLS, with this certificate")
          ->value_name("FILE")
          ->alias("--tls-cert");
  command->add_option("--listen-key", files->key, kKeyHelp)->value_name("FILE")->alias("--tls-key")->needs(certificate);
  command->add_option("--tls-client-ca", files->authorities, "require client certificates signed by these CAs")
      ->value_name("FILE")
      ->needs(certificate);
  command->add_flag("--insecure", *insecure, "accept unencrypted clients even if the connection to the cell uses TLS")
      ->excludes(certificate);
}

Result<std::shared_ptr<const tls::Context>> read_listen_tls(const TlsFiles& files) {
  return read_context(files, "--listen-key");
}

}  // namespace conclave::cli
