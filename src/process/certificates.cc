#include "process/certificates.h"

#include <fmt/format.h>
#include <utility>

#include "base/log.h"

namespace conclave::process {

Certificates::Certificates(Source source, env::World world)
    : others_(source.others),
      handshake_timeout_(source.handshake_timeout),
      world_(world),
      files_(world.executor, world.snapshot_worker, std::move(source.paths), std::move(source.read)) {}

Result<> Certificates::load() {
  auto context = files_.read();
  if (!context) return fail(context.error().kind, fmt::format("TLS for {}: {}", others_, context.error().message));
  take(*context, "loaded the certificate");
  const auto network = [&](bool plain_too) {
    return std::make_unique<tls::Network>(world_.clock, world_.executor, world_.network, *context,
                                          tls::NetworkSettings{.patience = handshake_timeout_, .plain_too = plain_too});
  };
  encrypted_ = network(false);
  either_ = network(true);
  files_.watch([this](std::optional<Result<ContextPtr>> read) {
    if (read) renew(*std::move(read), "the certificate files have changed: new connections use the new certificates");
    if (!context_->expires().empty()) expiry_.look(*context_, world_.clock.wall_ms() / 1'000);
  });
  return {};
}

void Certificates::reload() {
  renew(files_.read(), "reloaded the certificate");
}

void Certificates::take(ContextPtr context, std::string_view what) {
  context_ = std::move(context);
  expiry_ = Expiry(others_);
  if (context_->expires().empty()) return;  // only authorities
  log::info("tls", what, {{"for", others_}, {"subject", context_->subject()}, {"expires", context_->expires()}});
}

void Certificates::renew(Result<ContextPtr> read, std::string_view what) {
  if (!read) {
    log::error("tls", "cannot load the new certificate files; keeping the old ones",
               {{"reason", read.error().message}});
    return;
  }
  take(*read, what);
  encrypted_->renew(*read);
  either_->renew(*std::move(read));
}

}  // namespace conclave::process
