#include "services/relay/core/relay.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace conclave::relay {
namespace {

constexpr Duration kTick = Duration::millis(250);
constexpr Duration kConnectTimeout = Duration::seconds(2);

}  // namespace

Relay::Relay(const env::Clock& clock, env::Executor& executor, env::Network& to_server, Settings settings)
    : clock_(clock), executor_(executor), to_server_(to_server), settings_(std::move(settings)) {
  tick();
}

Relay::~Relay() {
  executor_.cancel(timer_);
}

Result<> Relay::listen(env::Network& network) {
  for (const env::Address& address : settings_.listen) {
    auto listener = network.listen(address, [this, at = listeners_.size()](std::unique_ptr<env::Stream> stream) {
      if (at < listeners_.size()) accept(std::move(stream), listeners_[at]->local());
    });
    if (!listener) return std::unexpected(std::move(listener.error()));
    listeners_.push_back(*std::move(listener));
  }
  return {};
}

void Relay::stop() {
  listeners_.clear();
  for (const auto& [number, connection] : connections_) connection->stop();
}

std::vector<env::Address> Relay::addresses() const {
  std::vector<env::Address> all;
  all.reserve(listeners_.size());
  for (const auto& listener : listeners_) all.push_back(listener->local());
  return all;
}

void Relay::accept(std::unique_ptr<env::Stream> stream, const env::Address& local) {
  if (connections_.size() >= settings_.limits.connections_max) {
    return note_client_trouble(stream->peer(), "--connections-max is reached");
  }
  const uint64_t number = ++last_connection_;
  connections_[number] =
      std::make_unique<Connection>(Connection::Surroundings{clock_, executor_, *this, settings_.limits},
                                   std::move(stream), local, [this, number] { connections_.erase(number); });
}

void Relay::connect_to_server(env::Network::Connected done) {
  to_server_.connect(settings_.server, kConnectTimeout, std::move(done));
}

void Relay::note_server_answers() {
  if (!std::exchange(told_of_server_, false)) return;
  log::info("etcd", "the replica that serves the etcd requests is reachable again",
            {{"server", to_string(settings_.server)}});
}

void Relay::note_server_trouble(const Error& reason) {
  const auto left_out = server_lines_.admit(clock_.now());
  if (!left_out) return;
  told_of_server_ = true;
  log::warning("etcd", "closed a client's connection because the connection to the server failed",
               {{"server", to_string(settings_.server)}, {"reason", reason.message}, {"left_out", *left_out}});
}

void Relay::note_client_trouble(const env::Address& client, std::string_view reason) {
  const auto left_out = client_lines_.admit(clock_.now());
  if (!left_out) return;
  log::warning("etcd", "refused a connection",
               {{"client", to_string(client)}, {"reason", reason}, {"left_out", *left_out}});
}

void Relay::tick() {
  timer_ = executor_.schedule(kTick, [this] { tick(); });
  std::erase_if(connections_, [now = clock_.now()](const auto& one) { return !one.second->on_tick(now); });
  drop_largest_buffers();
}

void Relay::drop_largest_buffers() {
  const auto size_of = [](const auto& one) { return one.second->buffered_bytes(); };
  size_t total = 0;
  for (const auto& one : connections_) total += size_of(one);
  while (total > settings_.limits.buffer_bytes_max) {
    const auto largest = std::ranges::max_element(connections_, {}, size_of);
    total -= size_of(*largest);
    log::warning("etcd", "dropped the connection with the largest buffers: total buffer memory exceeds --buffer-size",
                 {{"client", to_string(largest->second->client())}, {"bytes", size_of(*largest)}});
    connections_.erase(largest);
  }
}

}  // namespace conclave::relay
