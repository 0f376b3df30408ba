#include "client/group/links.h"

#include <algorithm>
#include <utility>

#include "env/address.h"

namespace conclave::group {
namespace {

constexpr Duration kDialPatience = Duration::millis(1'000);
constexpr Duration kPauseMin = Duration::millis(1);  // twice as long each time
constexpr int kPausesMax = 9;
constexpr Duration kSound = Duration::seconds(1);  // a stream that lived so long is dialled again at once
constexpr size_t kGuestsMax = 64;                  // beyond that the one that has said nothing for longest goes

constexpr size_t kFormerIdsMax = 4;
constexpr size_t kBehindBytesMax = 64 << 20;  // unsent, to a newcomer or a listener

}  // namespace

Links::~Links() {
  for (const auto& [id, dialled] : dialled_) executor_.cancel(dialled.timer);
}

Result<env::Address> Links::listen(const env::Address& address) {
  auto listener = network_.listen(address, [this](std::unique_ptr<env::Stream> stream) { accept(std::move(stream)); });
  if (!listener) return std::unexpected(listener.error());
  listener_ = *std::move(listener);
  return env::Address{.host = address.host, .port = listener_->local().port};
}

void Links::begin(const Identity& self, BytesView nonce) {
  life_.emplace();  // what was being dialled comes to nobody
  for (auto& [id, dialled] : dialled_) {
    executor_.cancel(dialled.timer);
    bury(std::move(dialled.connection));
  }
  dialled_.clear();
  for (auto& guest : guests_) bury(std::move(guest));
  guests_.clear();
  replace(std::exchange(self_, self).id);
  view_ = 0;
  keys_.emplace(nonce);
}

void Links::add_key(const View& view, bool is_final) {
  keys_->add(view);
  view_ = std::max(view_, view.number);
  // A message that is read now may change both lists. No connection is destroyed before the next turn.
  std::vector<Connection*> connections;
  for (const auto& [id, dialled] : dialled_) {
    if (dialled.connection != nullptr) connections.push_back(dialled.connection.get());
  }
  for (const auto& guest : guests_) connections.push_back(guest.get());
  for (Connection* const connection : connections) connection->look_again(is_final);
}

void Links::replace(MemberId former) {
  if (former == MemberId() || std::ranges::find(former_, former) != former_.end()) return;
  former_.insert(former_.begin(), former);
  if (former_.size() > kFormerIdsMax) former_.pop_back();
}

// --- streams that others dial

void Links::accept(std::unique_ptr<env::Stream> stream) {
  if (guests_.size() >= kGuestsMax) {
    const auto silent = std::ranges::find_if(guests_, [](const auto& guest) { return !guest->peer; });
    if (silent == guests_.end()) return;
    bury(std::move(*silent));
    guests_.erase(silent);
  }
  std::vector<MemberId> ids = {self_.id};
  ids.insert(ids.end(), former_.begin(), former_.end());
  guests_.push_back(std::make_unique<Connection>(*this, *keys_, std::move(stream), ids));
}

void Links::drop(MemberId who) {
  for (const auto& guest : guests_) {
    if (guest->peer == who) guest->close();
  }
}

// --- streams that it dials

void Links::reach(const std::vector<Identity>& whom) {
  for (auto it = dialled_.begin(); it != dialled_.end();) {
    Dialled& dialled = it->second;
    if (std::ranges::find(whom, it->first, &Identity::id) != whom.end()) {
      ++it;
      continue;
    }
    executor_.cancel(dialled.timer);
    if (dialled.connection != nullptr) {
      dialled.connection->close();
      guests_.push_back(std::move(dialled.connection));  // until what is queued has been sent
    }
    it = dialled_.erase(it);
  }
  for (const Identity& who : whom) {
    if (who.id == self_.id) continue;
    const auto [it, is_new] = dialled_.try_emplace(who.id);
    if (!is_new) continue;
    it->second.who = who;
    dial(it->second);
  }
}

void Links::end() {
  reach({});
  for (const auto& guest : guests_) guest->close();
}

bool Links::reaches(MemberId who) const {
  const auto it = dialled_.find(who);
  return it != dialled_.end() && it->second.connection != nullptr;
}

void Links::dial(Dialled& dialled) {
  dialled.timer = 0;
  const auto address = env::parse_address(dialled.who.address);
  if (!address) return;  // then it can only come to us
  network_.connect(*address, kDialPatience,
                   life_->guard([this, to = dialled.who.id](Result<std::unique_ptr<env::Stream>> stream) {
                     on_dialled(to, std::move(stream));
                   }));
}

void Links::on_dialled(MemberId to, Result<std::unique_ptr<env::Stream>> stream) {
  const auto it = dialled_.find(to);
  if (it == dialled_.end() || it->second.connection != nullptr) return;
  Dialled& dialled = it->second;
  if (!stream) {
    dial_later(dialled);
    if (stream.error().kind == ErrorKind::not_found) events_.on_gone(to, std::nullopt);
    return;
  }
  dialled.since = clock_.now();
  dialled.connection = std::make_unique<Connection>(*this, *keys_, *std::move(stream), std::vector{self_.id});
  dialled.connection->peer = to;
  events_.on_connected(to);
}

void Links::dial_later(Dialled& dialled) {
  const Duration pause = kPauseMin * (int64_t{1} << std::min(dialled.failures++, kPausesMax));
  dialled.timer = executor_.schedule(pause, [this, to = dialled.who.id] {
    if (const auto it = dialled_.find(to); it != dialled_.end()) dial(it->second);
  });
}

// --- messages

Connection* Links::find(MemberId to) {
  if (const auto it = dialled_.find(to); it != dialled_.end() && it->second.connection != nullptr) {
    return it->second.connection.get();
  }
  const auto from_it = std::find_if(guests_.rbegin(), guests_.rend(),
                                    [&](const auto& guest) { return guest->peer == to && !guest->closed(); });
  return from_it == guests_.rend() ? nullptr : from_it->get();
}

void Links::send(MemberId to, const Message& message) {
  Connection* const connection = find(to);
  if (connection == nullptr) return;
  connection->send(self_.id, to, view_, message);
}

void Links::feed(MemberId to, const Message& message) {
  send(to, message);
  if (unsent_bytes(to) > kBehindBytesMax) drop(to);
}

size_t Links::unsent_bytes(MemberId to) {
  const Connection* const connection = find(to);
  return connection == nullptr ? 0 : connection->unsent_bytes();
}

void Links::on_message(Connection& connection, MemberId from, MemberId to, Message message) {
  if (to != self_.id) {
    connection.send(self_.id, from, view_, Follow{self_});
    return connection.close();
  }
  for (auto& [id, dialled] : dialled_) {
    if (dialled.connection.get() == &connection && id != from) return events_.on_gone(id, from);
  }
  events_.on_message(from, std::move(message));
}

// --- ends

void Links::on_closed(Connection& connection) {
  for (auto& [id, dialled] : dialled_) {
    if (dialled.connection.get() != &connection) continue;
    bury(std::move(dialled.connection));
    if (clock_.now() - dialled.since >= kSound) dialled.failures = 0;
    if (dialled.failures == 0) {
      ++dialled.failures;
      dial(dialled);
    } else {
      dial_later(dialled);
    }
    return events_.on_disconnected(id);
  }
  const auto guest = std::ranges::find_if(guests_, [&](const auto& one) { return one.get() == &connection; });
  if (guest == guests_.end()) return;
  const auto peer = connection.peer;
  bury(std::move(*guest));
  guests_.erase(guest);
  if (peer && find(*peer) == nullptr) events_.on_left(*peer);
}

// It may be what calls.
void Links::bury(std::unique_ptr<Connection> connection) {
  if (connection == nullptr) return;
  connection->close();
  if (dead_.empty()) executor_.post(alive_.guard([this] { dead_.clear(); }));
  dead_.push_back(std::move(connection));
}

}  // namespace conclave::group
