#include "services/proxy/core/uplink.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "base/probe.h"
#include "services/proxy/core/framed_stream.h"

namespace conclave::proxy {
namespace {

constexpr Duration kAttemptPatience = Duration::seconds(2);  // with a connection, and again with the answer to Hello
constexpr Duration kPauseAfterRefusal = Duration::seconds(2);
constexpr Duration kSilenceMin = Duration::millis(500);
constexpr int kLooks = 4;  // for a message, before the master counts as silent
constexpr Duration kFirstWarning = Duration::seconds(3);
constexpr Duration kWarningEvery = Duration::seconds(30);

}  // namespace

class Uplink::Link final : public FramedStream {
 public:
  Link(Uplink* owner, std::unique_ptr<env::Stream> stream)
      : FramedStream(std::move(stream), wire::kServerFrameBytesMax), owner_(owner) {}

 private:
  void on_message(BytesView message) override {
    if (owner_->linked_) return owner_->on_relayed(message);
    owner_->on_answer(message);
  }
  void on_end(const std::string& reason) override { owner_->on_end(reason); }

  Uplink* owner_;
};

Uplink::Uplink(const env::Clock& clock, env::Executor& executor, env::Network& network, const Settings& settings,
               uint64_t seed, UplinkUser& user)
    : clock_(clock),
      executor_(executor),
      network_(network),
      settings_(settings),
      user_(user),
      locator_(settings.replicas, seed),
      timer_(executor),
      attempt_patience_(kAttemptPatience),
      next_warning_(clock.now() + kFirstWarning) {}

Uplink::~Uplink() = default;

void Uplink::start() {
  timer_.arm(std::exchange(refused_, false) ? kPauseAfterRefusal : locator_.pause(), [this] { connect(); });
}

void Uplink::stop() {
  alive_.end();
  timer_.cancel();
  link_.reset();
  linked_ = false;
}

void Uplink::send(const wire::FromProxy& message) {
  link_->write(wire::frame_of(message));
}

size_t Uplink::unsent_bytes() const {
  return link_->stream().unsent_bytes();
}

void Uplink::serve_lease(Duration lease) {
  if (lease >= shortest_lease_) return;
  shortest_lease_ = lease;
  const Duration patience = std::max(lease / 6, kSilenceMin);
  attempt_patience_ = std::min(patience, kAttemptPatience);
  watch_silence(patience);
}

void Uplink::on_timeout() {
  locator_.timed_out();
  attempt_patience_ = std::min(attempt_patience_ * 2, kAttemptPatience);
}

void Uplink::connect() {
  network_.connect(locator_.next(), attempt_patience_,
                   alive_.guard([this](Result<std::unique_ptr<env::Stream>> stream) {
                     if (!stream && stream.error().kind == ErrorKind::timed_out) on_timeout();
                     if (!stream) return on_end(stream.error().message);
                     say_hello(*std::move(stream));
                   }));
}

void Uplink::say_hello(std::unique_ptr<env::Stream> stream) {
  if (settings_.encryption != nullptr) {
    stream = settings_.encryption->encrypt(std::move(stream), locator_.last().host, clock_, executor_);
  }
  link_ = std::make_shared<Link>(this, std::move(stream));
  link_->start();
  wire::ClientMessage message;
  wire::Hello& hello = *message.mutable_hello();
  hello.set_protocol(wire::kProtocol);
  hello.set_cell(settings_.cell);
  hello.set_cell_uid(locator_.cell_uid());
  hello.set_learns_members(true);
  hello.set_forward(locator_.wants_forwarding());
  wire::Credential& mark = *hello.add_credentials();
  mark.set_scheme(std::string(wire::kProxyScheme));
  mark.set_secret(std::string(wire::kRelayVersion));
  link_->write(wire::frame_of(message));
  timer_.arm(attempt_patience_, [this] {
    on_timeout();
    link_->fail("the proxy's handshake with the server timed out");
  });
}

void Uplink::on_answer(BytesView bytes) {
  const auto message = wire::decode_server_message(bytes);
  if (!message) return link_->fail(message.error().message + ": check that --servers uses the lock service port");
  if (message->has_elsewhere()) {
    locator_.redirected(message->elsewhere());
    return link_->fail(message->elsewhere().reason());
  }
  const wire::Welcome& welcome = message->welcome();
  if (!locator_.is_of_cell(message->has_welcome() ? welcome.members().cell_uid() : message->session_over().cell_uid()))
    return link_->fail("the server did not confirm that it belongs to the same cell");
  if (message->has_session_over()) return on_refusal(message->session_over().reason());
  if (welcome.epoch() == 0 || welcome.lease_ms() == 0) return link_->fail("invalid handshake reply from the server");
  linked_ = true;
  refusing_master_.reset();
  locator_.learn(welcome.members());
  locator_.succeeded();
  log::info("proxy", "connected to the master",
            {{"master", env::to_string(locator_.last())}, {"cell", welcome.cell()}, {"epoch", welcome.epoch()}});
  const Duration lease = Duration::millis(welcome.lease_ms());
  shortest_lease_ = lease;
  silent_looks_ = 0;
  watch_silence(std::max(lease / 3, kSilenceMin));
  user_.on_linked(welcome.epoch(), lease);
}

void Uplink::on_refusal(const std::string& reason) {
  refused_ = true;
  if (reason.starts_with(wire::kOtherCellRefusal)) {
    refusing_master_.reset();
  } else {
    refusing_master_ = locator_.last();  // Only a master looks at credentials.
    locator_.succeeded();
    locator_.again();
  }
  link_->fail(reason.starts_with(wire::kUnknownSchemeRefusal)
                  ? "the master runs an earlier release that does not support proxies"
                  : reason);
}

void Uplink::on_relayed(BytesView bytes) {
  silent_looks_ = 0;
  auto message = wire::decode_from_master(bytes);
  if (message && message->has_relayed() && message->relayed().client() == 0)
    return on_members(message->relayed().frame());
  const Result<> taken = message ? user_.on_master(*std::move(message)) : std::unexpected(message.error());
  if (!taken) link_->fail(taken.error().message);
}

void Uplink::on_members(BytesView frame) {
  auto message = wire::decode_server_message(frame.substr(std::min(frame.size(), kFrameLengthBytes)));
  if (!message || !message->has_members()) return link_->fail("the master sent an invalid list of members");
  locator_.learn(message->members());
  message->mutable_members()->set_relayed(true);
  members_frame_ = wire::frame_of(*message);
  ++members_version_;
}

// The master answers several Renews in that time. Silence is counted in looks: a pause of this process is no fault of
// the master.
void Uplink::watch_silence(Duration patience) {
  timer_.arm(patience / kLooks, [this, patience] {
    if (++silent_looks_ <= kLooks) return watch_silence(patience);
    CONCLAVE_PROBE("proxy.master-is-silent");
    locator_.timed_out();
    link_->fail(fmt::format("no response from the master for {} ms", patience.ms()));
  });
}

void Uplink::on_end(const std::string& reason) {
  executor_.post([link = std::move(link_)] {});
  const std::string before = std::exchange(trouble_, env::to_string(locator_.last()) + ": " + reason);
  const Instant now = clock_.now();
  if (!refused_) refusing_master_.reset();
  if (std::exchange(linked_, false)) {
    log::warning("proxy", "lost the connection to the master", {{"reason", trouble_}});
    next_warning_ = now + kFirstWarning;
    user_.on_unlinked();
  } else if (now >= next_warning_ || (refusing_master_ && trouble_ != before)) {
    log::warning("proxy",
                 refusing_master_
                     ? "the master refused this proxy's connection; clients are told to connect directly to the master"
                     : "cannot connect to a master",
                 {{"reason", trouble_}});
    next_warning_ = now + kWarningEvery;
  }
  start();
}

}  // namespace conclave::proxy
