#include "client/flow/streams.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "env/address.h"
#include "wire/chubby/sequencer.h"

namespace conclave::flow {
namespace {

constexpr Duration kConnectTimeout = Duration::seconds(2);
constexpr Duration kPauseMin = Duration::millis(20);
constexpr int kDoublingsMax = 5;
constexpr int kFailuresUntilWarning = 20;  // take about ten seconds, which is more than a restart does
constexpr size_t kStrangersMax = 2 * kProcessesMax;

}  // namespace

Streams::~Streams() {
  for (const auto& [name, dialled] : dialled_) executor_.cancel(dialled.timer);
}

Result<env::Address> Streams::listen(const env::Address& address) {
  auto listener = network_.listen(
      address, alive_.guard([this](std::unique_ptr<env::Stream> stream) { accept(std::move(stream)); }));
  if (!listener) return std::unexpected(listener.error());
  listener_ = *std::move(listener);
  return env::Address{.host = address.host, .port = listener_->local().port};
}

// --- by the record

void Streams::follow(const Record& record) {
  if (record.key.size() != wire::seal::kKeyBytes) return;  // there is no record yet
  if (record.key != key_) seal_with(record.key);
  for (const Entry& entry : record.processes) {
    if (entry.name <= self_) continue;
    Dialled& dialled = dialled_[entry.name];
    if (dialled.life == entry.life && dialled.address == entry.address) continue;
    dialled.life = entry.life;
    dialled.address = entry.address;
    dialled.failures = 0;
    disconnect(entry.name);
    dial(entry.name);
  }
}

// A record that was removed and made again has another key.
void Streams::seal_with(const Bytes& key) {
  while (!strangers_.empty()) drop(*strangers_.front());
  while (!streams_.empty()) disconnect(Name(streams_.begin()->first));
  key_ = key;
  sealing_ = std::make_unique<SealedStream::Sealing>(SealedStream::Sealing{
      .cipher = wire::seal::Cipher(key), .nonces = wire::seal::Nonces(entropy_.bytes(wire::seal::kNonceBytes))});
}

void Streams::dial(const Name& peer) {
  Dialled& dialled = dialled_[peer];
  executor_.cancel(std::exchange(dialled.timer, 0));
  for (auto& stranger : strangers_) {
    if (stranger->name == peer) bury(std::move(stranger));
  }
  std::erase(strangers_, nullptr);
  const auto address = env::parse_address(dialled.address);
  if (!address) return;  // until the record has another one
  dialled.attempt = std::make_shared<bool>(true);
  network_.connect(
      *address, kConnectTimeout,
      alive_.guard([this, peer, attempt = std::weak_ptr(dialled.attempt)](Result<std::unique_ptr<env::Stream>> stream) {
        if (attempt.expired()) return;  // there is a later one
        dialled_[peer].attempt.reset();
        if (!stream) return on_unreachable(peer, stream.error());
        auto& made = strangers_.emplace_back(
            std::make_unique<SealedStream>(static_cast<SealedStream::Owner&>(*this), *sealing_, *std::move(stream),
                                           /*is_dialled=*/true, entropy_.bytes(SealedStream::kGreetingBytes)));
        made->name = peer;
      }));
}

void Streams::on_unreachable(const Name& peer, const Error& reason) {
  if (const Dialled& dialled = dialled_[peer]; dialled.failures == kFailuresUntilWarning) {
    log::warning("flow", "cannot connect to a process of the flow; messages to it are queued",
                 {{"process", peer}, {"address", dialled.address}, {"reason", reason.message}});
  }
  dial_later(peer);
}

void Streams::dial_later(const Name& peer) {
  Dialled& dialled = dialled_[peer];
  executor_.cancel(dialled.timer);
  const int doublings = std::min(dialled.failures++, kDoublingsMax);
  dialled.timer = executor_.schedule(kPauseMin * (int64_t{1} << doublings), [this, peer] {
    dialled_[peer].timer = 0;
    dial(peer);
  });
}

// --- streams

void Streams::accept(std::unique_ptr<env::Stream> stream) {
  if (sealing_ == nullptr) return;
  if (strangers_.size() >= kStrangersMax) drop(*strangers_.front());
  strangers_.push_back(std::make_unique<SealedStream>(static_cast<SealedStream::Owner&>(*this), *sealing_,
                                                      std::move(stream), /*is_dialled=*/false,
                                                      entropy_.bytes(SealedStream::kGreetingBytes)));
}

void Streams::on_open(SealedStream& stream) {
  if (stream.name.empty()) return;  // it has come, and says who it is
  const auto place = std::ranges::find(strangers_, &stream, &std::unique_ptr<SealedStream>::get);
  const Name peer = stream.name;
  streams_[peer] = std::move(*place);
  strangers_.erase(place);
  events_.on_connected(peer);
}

bool Streams::on_message(SealedStream& stream, PeerMessage message) {
  const Name peer = stream.name;
  if (peer.empty()) return ask_in(stream, std::move(message));
  const auto* const hello = std::get_if<Hello>(&message);
  if (hello != nullptr && hello->from != peer) {
    disconnect(peer);
    return false;
  }
  const auto dialled = dialled_.find(peer);
  if (hello == nullptr && dialled != dialled_.end()) dialled->second.failures = 0;  // they get on with each other
  events_.on_message(peer, std::move(message));
  return true;
}

bool Streams::ask_in(SealedStream& stream, PeerMessage message) {
  const auto* const hello = std::get_if<Hello>(&message);
  if (hello == nullptr || hello->to != self_ || hello->from >= self_ || !is_name(hello->from)) {
    drop(stream);
    return false;
  }
  const Sequencer sequencer{.path = lock_path(flow_, hello->from), .exclusive = true, .generation = hello->life};
  events_.check(sequencer.text(), stream.alive.guard([this, &stream, message = std::move(message)](bool is_valid) {
    const auto place = std::ranges::find(strangers_, &stream, &std::unique_ptr<SealedStream>::get);
    if (place == strangers_.end()) return;  // it has gone meanwhile
    if (!is_valid) {
      log::info("flow", "refused a connection from a process that is no longer registered under its name",
                {{"name", std::get<Hello>(message).from}, {"address", env::to_string(stream.peer())}});
      return drop(stream);
    }
    let_in(stream, message);
  }));
  return false;
}

void Streams::let_in(SealedStream& stream, const PeerMessage& hello) {
  const Name peer = std::get<Hello>(hello).from;
  const auto place = std::ranges::find(strangers_, &stream, &std::unique_ptr<SealedStream>::get);
  stream.name = peer;
  bury(std::exchange(streams_[peer], std::move(*place)));
  strangers_.erase(place);
  events_.on_connected(peer);
  events_.on_message(peer, hello);
  stream.resume();
}

void Streams::on_closed(SealedStream& stream, const Error& reason) {
  log::debug("flow", "a connection has ended", {{"process", stream.name}, {"why", reason.message}});
  drop(stream);
}

void Streams::drop(SealedStream& stream) {
  const auto place = std::ranges::find(strangers_, &stream, &std::unique_ptr<SealedStream>::get);
  if (place == strangers_.end()) return disconnect(Name(stream.name));
  const Name peer = stream.name;
  bury(std::move(*place));
  strangers_.erase(place);
  if (!peer.empty()) dial_later(peer);
}

void Streams::disconnect(const Name& peer) {
  const auto place = streams_.find(peer);
  if (place == streams_.end()) return;
  bury(std::move(place->second));
  streams_.erase(place);
  if (dialled_.contains(peer)) dial_later(peer);
  events_.on_disconnected(peer);
}

// It may be the one that is calling.
void Streams::bury(std::unique_ptr<SealedStream> stream) {
  if (stream == nullptr) return;
  stream->close();
  dead_.push_back(std::move(stream));
  if (dead_.size() == 1) executor_.post(alive_.guard([this] { dead_.clear(); }));
}

void Streams::send(const Name& to, const PeerMessage& message) {
  if (const auto place = streams_.find(to); place != streams_.end()) place->second->send(message);
}

}  // namespace conclave::flow
