#include "frontend/chubby/tunnels/tunnels.h"

#include <algorithm>

#include "base/log.h"
#include "base/server_number.h"

namespace conclave::frontend::chubby {
namespace {

using conclave::wire::peer::TunnelClose;
using conclave::wire::peer::TunnelData;
using conclave::wire::peer::TunnelOpen;

constexpr uint64_t kWindowBytes = 128 << 10;
constexpr size_t kPieceBytes = 32 << 10;
constexpr size_t kLinkBacklogBytes = 256 << 10;
constexpr Duration kLinger = Duration::seconds(5);
constexpr Duration kBacklogPause = Duration::millis(2);

}  // namespace

class Tunnels::Stream final : public env::Stream {
 public:
  Stream(Tunnels& tunnels, Key key, TunnelOpen client)
      : tunnels_(tunnels),
        key_(key),
        peer_{.host = std::move(client.host), .port = client.port},
        subject_(std::move(client.subject)),
        encrypted_(client.encrypted) {
    tunnels_.streams_[key_] = this;
  }
  ~Stream() override {
    tunnels_.executor_.cancel(linger_);
    leave();
  }

  void set_handler(env::StreamHandler* handler) override { handler_ = handler; }
  void write(Bytes bytes) override {
    if (is_closing_ || bytes.empty()) return;
    unsent_ += bytes.size();
    queue_.push_back(std::move(bytes));
    wake();
  }
  size_t unsent_bytes() const override { return unsent_; }
  void pause_reading() override { is_paused_ = true; }
  void resume_reading() override { is_paused_ = false, wake(); }
  void end_data() override { close_after_writes(); }
  void close_after_writes() override {
    if (!std::exchange(is_closing_, true)) linger();
    wake();
  }
  bool encrypted() const override { return encrypted_; }
  const env::Address& peer() const override { return peer_; }
  std::string certified_subject() const override { return subject_; }

  void receive(const TunnelData& data) {
    if (why_ended_ != nullptr) return;
    if (data.offset != received_) return end("the connection between the replicas has dropped a message");  // U1
    received_ += data.bytes.size();
    acknowledged_ = std::max(acknowledged_, std::min(data.taken, sent_));
    if (unsent_ > 0 || owes_acknowledgement()) wake();
    if (!data.bytes.empty() && !is_closing_ && handler_ != nullptr) handler_->on_data(data.bytes);
  }
  // The handler is told later, because it may destroy this stream.
  void end(const char* reason) {
    if (why_ended_ == nullptr) why_ended_ = reason;
    wake();
  }

  // Sends one message. Returns false if the link has no room for it (U2).
  bool work(Budget& budget) {
    if (why_ended_ == nullptr && is_closing_ && unsent_ == 0) why_ended_ = "closed";
    if (why_ended_ != nullptr) {
      leave();
      if (handler_ != nullptr) handler_->on_closed({ErrorKind::closed, why_ended_});
      return true;
    }
    if (tunnels_.peers_.queued_bytes(key_.first, env::PeerLane::ordered) > kLinkBacklogBytes) return false;
    is_due_ = false;
    TunnelData data{.tunnel = key_.second, .offset = sent_, .taken = 0, .bytes = next_piece()};
    if (data.bytes.empty() && !owes_acknowledgement()) return true;
    data.taken = taken_ = is_paused_ ? taken_ : received_;
    sent_ += data.bytes.size();
    budget.spend(data.bytes.size() * cost::kByte);
    tunnels_.peers_.send(key_.first, encode(data));
    if (unsent_ > 0 || is_closing_) wake();
    return true;
  }

 private:
  // A client that does not read at all is given up, as on a socket.
  void linger() {
    linger_ = tunnels_.executor_.schedule(kLinger, [this, before = sent_] {
      linger_ = 0;
      sent_ > before ? linger() : end("the client does not read its responses");
    });
  }
  bool owes_acknowledgement() const { return !is_paused_ && received_ - taken_ >= kWindowBytes / 4; }
  void wake() {
    if (!std::exchange(is_due_, true)) tunnels_.enqueue(key_);
  }
  void leave() {
    if (std::exchange(has_left_, true)) return;
    is_due_ = is_closing_ = true;
    tunnels_.streams_.erase(key_);
    tunnels_.peers_.send(key_.first, encode(TunnelClose{key_.second}));
  }
  Bytes next_piece() {
    const size_t room = std::min<uint64_t>(kPieceBytes, kWindowBytes - (sent_ - acknowledged_));
    Bytes piece;
    while (!queue_.empty() && piece.size() < room) {
      const BytesView part = BytesView(queue_.front()).substr(front_sent_, room - piece.size());
      piece += part;
      if (front_sent_ += part.size(); front_sent_ < queue_.front().size()) break;
      queue_.pop_front();
      front_sent_ = 0;
    }
    unsent_ -= piece.size();
    return piece;
  }

  Tunnels& tunnels_;
  const Key key_;
  const env::Address peer_;
  const std::string subject_;
  const bool encrypted_;
  env::StreamHandler* handler_ = nullptr;
  std::deque<Bytes> queue_;
  size_t front_sent_ = 0, unsent_ = 0;
  uint64_t sent_ = 0, acknowledged_ = 0, received_ = 0, taken_ = 0;
  const char* why_ended_ = nullptr;
  env::TimerId linger_ = 0;
  bool is_paused_ = false, is_closing_ = false, is_due_ = false, has_left_ = false;
};

// The numbers begin at random, so that they do not meet the tunnels of this replica's previous run.
Tunnels::Tunnels(env::Executor& executor, env::PeerNetwork& peers, env::Entropy& entropy, env::Network::Accept accept)
    : executor_(executor),
      peers_(peers),
      accept_(std::move(accept)),
      last_number_(entropy.u64() << 1),
      job_(
          executor, "forwarding lock service clients", [this](Budget& budget) { return work(budget); },
          env::Lane::events) {
  peers_.open(env::Channel::locks, this);
}

Tunnels::~Tunnels() {
  executor_.cancel(timer_);
  peers_.open(env::Channel::locks, nullptr);
}

std::unique_ptr<env::Stream> Tunnels::open(ReplicaId to, TunnelOpen client) {
  if (!peers_.connected(to) || (peers_.features(to) & env::kForwardsLocks) == 0) return nullptr;
  client.tunnel = last_number_ += 2;
  peers_.send(to, encode(client));
  return std::make_unique<Stream>(*this, Key(to, last_number_), std::move(client));
}

void Tunnels::keep_only(ReplicaId master) {
  for (const auto& [key, stream] : streams_) {
    if (key.first != master && key.second % 2 == 0) stream->end("the master has changed");
  }
}

void Tunnels::on_peer_down(ReplicaId peer) {
  for (auto at = streams_.lower_bound({peer, 0}); at != streams_.end() && at->first.first == peer; ++at)
    at->second->end("the connection between the replicas was lost");
}

void Tunnels::on_peer_frame(ReplicaId from, BytesView frame) {
  auto message = conclave::wire::peer::decode_tunnel_message(frame);
  if (message) return std::visit([&](auto& one) { take(from, std::move(one)); }, *message);
  log::warning("chubby", "cannot parse a message that a peer has forwarded",
               {{"peer", name_of(from)}, {"reason", message.error().message}});
}

void Tunnels::take(ReplicaId from, TunnelOpen open) {
  const Key key(from, open.tunnel | 1);
  if (find(key) == nullptr) accept_(std::make_unique<Stream>(*this, key, std::move(open)));
}

void Tunnels::take(ReplicaId from, const TunnelData& data) {
  if (Stream* const stream = find({from, data.tunnel ^ 1})) return stream->receive(data);
  peers_.send(from, encode(TunnelClose{data.tunnel ^ 1}));
}

void Tunnels::take(ReplicaId from, TunnelClose close) {
  if (Stream* const stream = find({from, close.tunnel ^ 1})) stream->end("the other end has closed the connection");
}

Tunnels::Stream* Tunnels::find(Key key) const {
  const auto found = streams_.find(key);
  return found == streams_.end() ? nullptr : found->second;
}

void Tunnels::enqueue(Key key) {
  due_.push_back(key);
  job_.wake();
}

env::Progress Tunnels::work(Budget& budget) {
  for (; !due_.empty(); budget.spend(2 * cost::kUpdate)) {
    if (budget.is_spent()) return env::Progress::more;
    const Key key = due_.front();
    due_.pop_front();
    if (Stream* const stream = find(key); stream == nullptr || stream->work(budget)) continue;
    blocked_.push_back(key);
    if (blocked_.size() > 1) continue;
    timer_ = executor_.schedule(kBacklogPause, [this] {
      due_.insert(due_.begin(), blocked_.begin(), blocked_.end());
      blocked_.clear();
      job_.wake();
    });
  }
  return env::Progress::done;
}

}  // namespace conclave::frontend::chubby
