#include "process/expiry.h"

#include <fmt/format.h>

#include "base/log.h"

namespace conclave::process {
namespace {

constexpr int64_t kDay = 86'400;

}  // namespace

void Expiry::look(const tls::Context& context, int64_t now_s) {
  if (context.expires_s() - now_s <= 14 * kDay && now_s >= certificate_again_s_) {
    certificate_again_s_ = now_s + kDay;
    log::warning("tls",
                 fmt::format("the certificate presented to {} {}", others_,
                             context.expires_s() > now_s ? "expires soon" : "has expired: TLS handshakes will fail"),
                 {{"subject", context.subject()}, {"expires", context.expires()}});
  }
  const auto revocation = context.revocation_expires_s();
  if (revocation && *revocation - now_s <= kDay && now_s >= revocation_again_s_) {
    revocation_again_s_ = now_s + kDay;
    log::warning("tls", fmt::format("a certificate revocation list (CRL) for {} {}", others_,
                                    *revocation > now_s
                                        ? "expires within a day: renew the CRL, or TLS connections will be refused"
                                        : "has expired: TLS connections are refused until the CRL is renewed"));
  }
}

}  // namespace conclave::process
