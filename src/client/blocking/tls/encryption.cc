#include "client/blocking/tls/encryption.h"

#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/log.h"
#include "client/blocking/tls/store_file.h"
#include "os/files/secret_file.h"
#include "security/tls/stream.h"

namespace conclave::blocking {
namespace {

using ContextPtr = std::shared_ptr<const tls::Context>;

class FileEncryption final : public chubby::Encryption {
 public:
  explicit FileEncryption(TlsOptions options) : options_(std::move(options)) {}

  Result<> load() {
    stamp_ = stamp_now();
    auto context = read_context(options_);
    if (!context) return std::unexpected(context.error());
    context_ = *std::move(context);
    return {};
  }

  std::unique_ptr<env::Stream> encrypt(std::unique_ptr<env::Stream> stream, const std::string& host,
                                       const env::Clock& clock, env::Executor& executor) const override {
    tls::Terms terms{.context = context_now(), .host = options_.check_host ? host : std::string()};
    return std::make_unique<tls::TlsStream>(clock, executor, std::move(stream), tls::Side::connect, std::move(terms));
  }

 private:
  std::string stamp_now() const { return os::stamp_of({options_.authorities, options_.certificate, options_.key}); }

  // Files that do not fit together, as while they are being replaced, change nothing.
  ContextPtr context_now() const {
    const std::lock_guard lock(mutex_);
    std::string stamp = stamp_now();
    if (stamp == stamp_) return context_;
    stamp_ = std::move(stamp);
    if (auto context = read_context(options_)) {
      context_ = *std::move(context);
    } else {
      log::error("tls", "cannot load the new certificates; keeping the old ones",
                 {{"reason", context.error().message}});
    }
    return context_;
  }

  const TlsOptions options_;
  mutable std::mutex mutex_;
  mutable std::string stamp_;  // what the files looked like when they were read
  mutable ContextPtr context_;
};

}  // namespace

Result<ContextPtr> read_context(const TlsOptions& options) {
  tls::Credentials credentials;
  const std::pair<const std::string&, std::optional<tls::StoreFile>&> files[] = {
      {options.authorities, credentials.authorities},
      {options.certificate, credentials.certificate},
      {options.key, credentials.key}};
  for (const auto& [path, into] : files) {
    if (path.empty()) continue;
    auto file = read_store_file(path, options.password);
    if (!file) return std::unexpected(file.error());
    into = *std::move(file);
  }
  if (options.key.empty() && credentials.certificate && !tls::may_hold_key(credentials.certificate->content)) {
    return fail(ErrorKind::invalid_argument,
                options.certificate + " has no private key, and no separate key file was given");
  }
  const std::string& with_key = options.key.empty() ? options.certificate : options.key;
  if (!with_key.empty()) {
    if (auto safe = os::check_secret(with_key); !safe) return std::unexpected(safe.error());
  }
  return tls::Context::make(credentials);
}

Result<std::shared_ptr<const chubby::Encryption>> make_encryption(TlsOptions options) {
  if (options.certificate.empty() && !options.key.empty()) {
    return fail(ErrorKind::invalid_argument, options.key + " is a TLS key, but no certificate was given");
  }
  auto made = std::make_shared<FileEncryption>(std::move(options));
  if (auto loaded = made->load(); !loaded) return std::unexpected(loaded.error());
  return made;
}

}  // namespace conclave::blocking
