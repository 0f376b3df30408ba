#include "services/ensemble/core/election/port.h"

#include <algorithm>
#include <utility>

#include "base/codec/frame.h"
#include "base/log.h"

namespace conclave::ensemble {

using namespace wire::apache;

class ElectionPort::Link final : public env::StreamHandler {
 public:
  // `server`: with whom; nothing: the other side has to say.
  Link(ElectionPort& port, std::unique_ptr<env::Stream> stream, std::optional<int64_t> server)
      : port_(port), stream_(std::move(stream)), server_(server) {}

  void begin() { stream_->set_handler(this); }
  // To be called later: closes the connection if nobody has said anything.
  Task patience() {
    return alive_.guard([this] {
      if (!server_ && !over_) port_.close(this);
    });
  }
  void end() { over_ = true; }
  void write(Bytes bytes) { stream_->write(std::move(bytes)); }
  void close_after_writes() { stream_->close_after_writes(); }
  void belongs_to(int64_t server) { server_ = server; }
  std::optional<int64_t> server() const { return server_; }
  const env::Address& peer() const { return stream_->peer(); }

  void on_data(BytesView bytes) override {
    if (over_) return;
    if (!server_) {
      hello_ += bytes;
      const Result<size_t> size = hello_size(hello_);
      if (!size) return port_.close(this);
      if (*size == 0) return;
      const auto hello = decode_hello(BytesView(hello_).substr(0, *size));
      if (!hello) return port_.close(this);
      stream_->keep();
      port_.on_hello(this, *hello);
      bytes = BytesView(hello_).substr(*size);
    }
    if (over_) return;
    const auto fed = reader_.feed(bytes, [this](BytesView frame) {
      const auto said = decode_notification(frame);
      if (said) port_.on_notification_(*server_, *said);
      return !over_;
    });
    if (!fed) port_.close(this);
  }
  void on_closed(const Error&) override {
    if (!over_) port_.close(this);
  }

 private:
  ElectionPort& port_;
  std::unique_ptr<env::Stream> stream_;
  std::optional<int64_t> server_;
  Bytes hello_;
  FrameReader reader_{kNotificationBytesMax};
  bool over_ = false;
  Alive alive_;
};

ElectionPort::ElectionPort(env::Executor& executor, env::Network& network, Settings settings,
                           OnNotification on_notification)
    : executor_(executor),
      network_(network),
      settings_(std::move(settings)),
      on_notification_(std::move(on_notification)) {}

ElectionPort::~ElectionPort() = default;

Result<> ElectionPort::listen() {
  auto listeners = listen_at(network_, settings_.listen, [this](auto stream) { accept(std::move(stream)); });
  if (!listeners) return std::unexpected(listeners.error());
  listeners_ = *std::move(listeners);
  return {};
}

void ElectionPort::send(int64_t server, const Notification& notification) {
  Bytes& last = last_[server];
  last.clear();
  encode(notification, &last);
  const auto link = links_.find(server);
  if (link == links_.end()) return connect(server);
  link->second->write(last);
}

void ElectionPort::accept(std::unique_ptr<env::Stream> stream) {
  if (passing_.size() >= kStrangersMax) return;
  Link* const link = passing_.emplace_back(std::make_unique<Link>(*this, std::move(stream), std::nullopt)).get();
  link->begin();
  executor_.schedule(kHelloTimeout, link->patience());
}

void ElectionPort::connect(int64_t server) {
  const auto addresses = settings_.servers.find(server);
  if (addresses == settings_.servers.end() || !connecting_.insert(server).second) return;
  connect_to_any(network_, addresses->second, kConnectTimeout, alive_.guard([this, server](auto stream) {
    if (stream) return on_connected(server, *std::move(stream));
    connecting_.erase(server);  // the next message tries again
  }));
}

void ElectionPort::on_connected(int64_t server, std::unique_ptr<env::Stream> stream) {
  auto link = std::make_unique<Link>(*this, std::move(stream), server);
  Hello hello{.server = settings_.self, .addresses = {}, .multi_address = settings_.addresses.size() > 1};
  for (const env::Address& address : settings_.addresses) hello.addresses.push_back({address.host, address.port});
  Bytes bytes;
  encode(hello, &bytes);
  link->write(std::move(bytes));
  link->begin();
  if (settings_.self < server) {  // it connects back
    link->close_after_writes();
    passing_.push_back(std::move(link));
    executor_.schedule(kCallBackTimeout, alive_.guard([this, server] { connecting_.erase(server); }));
    return;
  }
  keep(server, std::move(link));
}

void ElectionPort::on_hello(Link* link, const Hello& hello) {
  const int64_t server = hello.server;
  if (server > settings_.self) {
    link->belongs_to(server);
    return keep(server, take(link));
  }
  if (server == settings_.self) {
    log::warning("ensemble", "another server has the same server id (myid)",
                 {{"number", server}, {"at", to_string(link->peer())}});
    return close(link);
  }
  // One that we do not know is called back where it came from, whatever host it names.
  if (!settings_.servers.contains(server) && !hello.addresses.empty()) {
    settings_.servers[server] = {{.host = link->peer().host, .port = hello.addresses.front().port}};
  }
  close(link);
  if (const auto old = links_.find(server); old != links_.end()) close(old->second.get());
  connect(server);
}

void ElectionPort::keep(int64_t server, std::unique_ptr<Link> link) {
  connecting_.erase(server);
  if (const auto old = links_.find(server); old != links_.end()) close(old->second.get());
  if (const auto last = last_.find(server); last != last_.end()) link->write(last->second);
  links_[server] = std::move(link);
}

void ElectionPort::close(Link* link) {
  link->end();
  gone_.push_back(take(link));
  if (gone_.size() == 1) executor_.post(alive_.guard([this] { gone_.clear(); }));
}

std::unique_ptr<ElectionPort::Link> ElectionPort::take(Link* link) {
  for (auto passing = passing_.begin(); passing != passing_.end(); ++passing) {
    if (passing->get() != link) continue;
    auto out = std::move(*passing);
    passing_.erase(passing);
    return out;
  }
  for (auto kept = links_.begin(); kept != links_.end(); ++kept) {
    if (kept->second.get() != link) continue;
    auto out = std::move(kept->second);
    links_.erase(kept);
    return out;
  }
  return nullptr;
}

}  // namespace conclave::ensemble
