#include "os/network/network.h"

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <sys/epoll.h>
#include <utility>

#include "os/error.h"
#include "os/network/datagrams.h"
#include "os/network/listener.h"

namespace conclave::os {
namespace {

env::NameCache::Hosts hosts_of(const std::vector<SocketAddress>& addresses) {
  env::NameCache::Hosts hosts;
  for (const SocketAddress& one : addresses) hosts.push_back(one.numeric().host);
  return hosts;
}

}  // namespace

// One attempt to connect: resolve, then try each address in turn, each with its share of the time that is left.
class Network::Connector final : private Watcher {
 public:
  Connector(Network& network, uint64_t id, env::Address address, Duration timeout, TcpOptions options, Connected done)
      : network_(network),
        loop_(network.loop_),
        id_(id),
        address_(std::move(address)),
        options_(std::move(options)),
        done_(std::move(done)),
        deadline_(clock_.now() + timeout),
        error_{ErrorKind::timed_out, "connect " + to_string(address_) + ": timed out in name resolution"} {}

  ~Connector() override {
    *alive_ = false;
    abandon_socket();
    if (timer_ != 0) loop_.cancel(timer_);
  }

  void start() {
    candidates_ = resolve_literal(address_);
    if (!candidates_.empty()) {
      loop_.post([this, alive = alive_] {
        if (*alive) try_next();
      });
      return;
    }
    timer_ = loop_.schedule(deadline_ - clock_.now(), [this] {
      timer_ = 0;
      finish(std::unexpected(error_));
    });
    using IfUnknown = env::NameCache::IfUnknown;
    const IfUnknown if_unknown = options_.verifies_peer ? IfUnknown::use_remembered : IfUnknown::fail;
    network_.names_.resolve(address_.host, if_unknown, [this, alive = alive_](Result<env::NameCache::Hosts> found) {
      if (!*alive) return;
      if (!found) return finish(std::unexpected(found.error()));
      for (const std::string& host : *found) {
        std::ranges::copy(resolve_literal({.host = host, .port = address_.port}), std::back_inserter(candidates_));
      }
      try_next();
    });
  }

 private:
  void try_next() {
    for (; next_ < candidates_.size(); abandon_socket()) {
      const size_t left = candidates_.size() - next_;
      const SocketAddress& candidate = candidates_[next_++];
      fd_ = Fd(socket(candidate.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
      if (!fd_) {
        error_ = errno_error(errno, "connect", to_string(address_));
        continue;
      }
      set_tcp_options(fd_.get(), options_);
      if (::connect(fd_.get(), candidate.get(), candidate.size) != 0 && errno != EINPROGRESS) {
        error_ = errno_error(errno, "connect", to_string(address_));
        continue;
      }
      if (auto watched = loop_.try_watch(fd_.get(), EPOLLOUT, this); !watched) {
        error_ = std::move(watched.error());
        continue;
      }
      watched_ = true;
      if (timer_ != 0) loop_.cancel(timer_);
      timer_ = loop_.schedule((deadline_ - clock_.now()) / static_cast<int64_t>(left), [this] {
        timer_ = 0;
        error_ = Error{ErrorKind::timed_out, "connect " + to_string(address_) + ": timed out"};
        abandon_socket();
        try_next();
      });
      return;
    }
    finish(std::unexpected(error_));
  }

  void on_ready(uint32_t /*events*/) override {
    int code = 0;
    socklen_t size = sizeof(code);
    if (getsockopt(fd_.get(), SOL_SOCKET, SO_ERROR, &code, &size) != 0) code = errno;
    if (code != 0) {
      error_ = errno_error(code, "connect", to_string(address_));
      abandon_socket();
      return try_next();
    }
    loop_.unwatch(fd_.get(), this);
    watched_ = false;
    finish(std::make_unique<TcpStream>(loop_, std::move(fd_), candidates_[next_ - 1].numeric()));
  }

  void abandon_socket() {
    if (std::exchange(watched_, false)) loop_.unwatch(fd_.get(), this);
    fd_.reset();
  }

  void finish(Result<std::unique_ptr<env::Stream>> result) {
    const auto self = std::move(network_.connectors_.extract(id_).mapped());  // dies at the end of this call
    Connected done = std::move(done_);
    done(std::move(result));
  }

  Network& network_;
  Loop& loop_;
  uint64_t id_;
  env::Address address_;
  TcpOptions options_;
  Connected done_;
  Clock clock_;
  Instant deadline_;
  Error error_;  // of the last address tried
  std::vector<SocketAddress> candidates_;
  size_t next_ = 0;
  Fd fd_;
  bool watched_ = false;
  env::TimerId timer_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

Network::Network(Loop& loop, std::unique_ptr<Resolver> resolver) : loop_(loop), resolver_(std::move(resolver)) {}

Network::~Network() {
  *alive_ = false;
  for (const auto& [id, look_up] : look_ups_) loop_.cancel(look_up.timer);
}

Result<std::unique_ptr<env::Listener>> Network::listen(const env::Address& address, Accept accept) {
  return listen(address, TcpOptions{.newcomers = newcomers_, .make_stream = make_stream_}, std::move(accept));
}

Result<std::unique_ptr<env::Listener>> Network::listen(const env::Address& address, TcpOptions options, Accept accept) {
  auto fd = listen_on(address);
  if (!fd) return std::unexpected(fd.error());
  return std::make_unique<TcpListener>(loop_, std::move(*fd), std::move(options), std::move(accept));
}

void Network::connect(const env::Address& address, Duration timeout, TcpOptions options, Connected done) {
  const uint64_t id = next_connector_++;
  auto connector = std::make_unique<Connector>(*this, id, address, timeout, std::move(options), std::move(done));
  Connector& started = *connector;
  connectors_.emplace(id, std::move(connector));
  started.start();
}

void Network::resolve(const env::Address& address, Duration timeout, Resolved done) {
  const uint64_t id = next_look_up_++;
  const env::TimerId timer = loop_.schedule(timeout, [this, id, late = "resolve " + address.host + ": timed out"] {
    finish_look_up(id, fail(ErrorKind::timed_out, late));
  });
  look_ups_.emplace(id, LookUp{.done = std::move(done), .timer = timer});
  auto found = [this, id, port = address.port, alive = alive_](Result<env::NameCache::Hosts> hosts) {
    if (!*alive) return;
    if (!hosts) return finish_look_up(id, std::unexpected(hosts.error()));
    std::vector<env::Address> addresses;
    for (std::string& host : *hosts) addresses.push_back({.host = std::move(host), .port = port});
    finish_look_up(id, std::move(addresses));
  };
  if (const auto literal = resolve_literal(address); !literal.empty()) {
    loop_.post([found, hosts = hosts_of(literal)] { found(hosts); });
  } else {
    names_.resolve(address.host, env::NameCache::IfUnknown::fail, std::move(found));
  }
}

void Network::look_up(const std::string& name, env::NameCache::Done done) {
  resolver_->resolve({.host = name}, [done = std::move(done)](const Result<std::vector<SocketAddress>>& found) mutable {
    if (!found) return done(std::unexpected(found.error()));
    done(hosts_of(*found));
  });
}

void Network::finish_look_up(uint64_t id, Result<std::vector<env::Address>> found) {
  auto look_up = look_ups_.extract(id);
  if (look_up.empty()) return;  // it timed out before
  loop_.cancel(look_up.mapped().timer);
  look_up.mapped().done(std::move(found));
}

Result<std::unique_ptr<env::DatagramSocket>> Network::open_datagrams(const env::Address& local, Receive receive) {
  auto fd = datagrams_on(local);
  if (!fd) return std::unexpected(fd.error());
  return std::make_unique<UdpSocket>(loop_, std::move(*fd), std::move(receive));
}

Result<std::vector<env::Address>> Network::local_addresses(const std::vector<env::Address>& named) const {
  std::vector<env::Address> all;
  for (const env::Address& address : named) {
    if (address.host.empty() || !resolve_literal(address).empty()) {
      all.push_back(address);
      continue;
    }
    const auto found = resolver_->look_up_now(address);
    if (!found) return std::unexpected(Error{found.error().kind, "listen: " + found.error().message});
    std::vector<env::Address> ours;
    std::string others;
    for (const SocketAddress& one : *found) {
      const env::Address numeric = one.numeric();
      if (std::ranges::find(ours, numeric) != ours.end()) continue;
      // Any free port tells whose address it is. /etc/hosts may name one of a family that is switched off.
      if (datagrams_on({.host = numeric.host, .port = 0})) {
        ours.push_back(numeric);
      } else {
        others += " " + numeric.host;
      }
    }
    if (ours.empty()) {
      return fail(ErrorKind::not_found, "listen " + to_string(address) + ": not an address of this machine:" + others);
    }
    all.insert(all.end(), ours.begin(), ours.end());
  }
  return all;
}

}  // namespace conclave::os
