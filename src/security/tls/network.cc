#include "security/tls/network.h"

#include "base/log.h"
#include "base/work/log_limit.h"
#include "env/offloaded_stream.h"
#include "security/tls/stream.h"

namespace conclave::tls {
namespace {

// The same terms on a network thread. Refusals are still reported on `loop`.
env::OffloadedStream::Layer accepting_layer(const env::Clock& clock, env::Executor& loop, Terms terms) {
  terms.turnstile = nullptr;
  terms.reports_bare_close = true;
  terms.on_refused = [&loop, report = std::move(terms.on_refused)](const env::Address& peer, const Error& reason) {
    loop.post([report, peer, reason] { report(peer, reason); });
  };
  return [&clock, terms = std::move(terms)](env::Executor& executor, std::unique_ptr<env::Stream> socket) mutable {
    // A network thread has one executor for its whole life, and schedules its own handshakes.
    thread_local const auto turnstile = std::make_shared<Turnstile>(clock, executor);
    terms.turnstile = turnstile;
    return std::make_unique<TlsStream>(clock, executor, std::move(socket), Side::accept, std::move(terms));
  };
}

}  // namespace

struct Network::Shared {
  env::Clock& clock;
  env::Executor& executor;
  std::shared_ptr<const Context> context;
  NetworkSettings settings;
  std::shared_ptr<Turnstile> turnstile = std::make_shared<Turnstile>(clock, executor);
  log::Limit refusal_lines{};

  void log_refusal(const env::Address& peer, const Error& reason) {
    if (const auto left_out = refusal_lines.admit(clock.now())) {
      log::warning("tls", "refused a connection",
                   {{"client", to_string(peer)}, {"reason", reason.message}, {"left_out", *left_out}});
    }
  }
};

Network::Network(env::Clock& clock, env::Executor& executor, env::Network& under,
                 std::shared_ptr<const Context> context, NetworkSettings settings)
    : under_(under),
      shared_(std::make_shared<Shared>(
          Shared{.clock = clock, .executor = executor, .context = std::move(context), .settings = settings})) {}

void Network::renew(std::shared_ptr<const Context> context) {
  shared_->context = std::move(context);
}

Result<std::unique_ptr<env::Listener>> Network::listen(const env::Address& address, Accept accept) {
  return under_.listen(address, [shared = shared_, accept = std::move(accept)](auto stream) mutable {
    Terms terms{
        .context = shared->context,
        .patience = shared->settings.patience,
        .plain_too = shared->settings.plain_too,
        .host = {},
        .on_refused = [shared](const env::Address& peer, const Error& reason) { shared->log_refusal(peer, reason); },
        .turnstile = shared->turnstile};
    if (auto* const offloaded = dynamic_cast<env::OffloadedStream*>(stream.get())) {
      offloaded->add_layer(accepting_layer(shared->clock, shared->executor, std::move(terms)));
      return accept(std::move(stream));
    }
    accept(std::make_unique<TlsStream>(shared->clock, shared->executor, std::move(stream), Side::accept,
                                       std::move(terms)));
  });
}

void Network::connect(const env::Address& address, Duration timeout, Connected done) {
  under_.connect(
      address, timeout, [shared = shared_, host = address.host, done = std::move(done)](auto stream) mutable {
        if (!stream) return done(std::unexpected(stream.error()));
        done(std::make_unique<TlsStream>(
            shared->clock, shared->executor, std::move(*stream), Side::connect,
            Terms{.context = shared->context, .patience = shared->settings.patience, .host = std::move(host)}));
      });
}

}  // namespace conclave::tls
