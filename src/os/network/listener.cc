#include "os/network/listener.h"

#include <cerrno>
#include <sys/epoll.h>
#include <utility>

#include "base/log.h"
#include "os/error.h"
#include "os/network/stream.h"
#include "os/open_files.h"

namespace conclave::os {
namespace {

constexpr int kAcceptsPerTurnMax = 64;
constexpr Duration kRefusalLogPause = Duration::seconds(60);

int accept_from_kernel(int fd, SocketAddress* from) {
  from->size = sizeof(from->storage);
  return accept4(fd, from->get(), &from->size, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

}  // namespace

TcpListener::TcpListener(Loop& loop, Fd fd, TcpOptions options, env::Network::Accept accept)
    : TcpListener(loop, std::move(fd), std::move(options), std::move(accept), accept_from_kernel) {}

TcpListener::TcpListener(Loop& loop, Fd fd, TcpOptions options, env::Network::Accept accept, AcceptCall accept_call)
    : loop_(loop),
      fd_(std::move(fd)),
      options_(std::move(options)),
      accept_(std::move(accept)),
      accept_call_(std::move(accept_call)),
      local_(local_address(fd_.get())) {
  loop_.watch(fd_.get(), EPOLLIN, this);
}

TcpListener::~TcpListener() {
  *alive_ = false;
  if (pause_timer_ != 0) {
    loop_.cancel(pause_timer_);
  } else {
    loop_.unwatch(fd_.get(), this);
  }
}

void TcpListener::on_ready(uint32_t /*events*/) {
  const auto alive = alive_;
  for (int i = 0; i < kAcceptsPerTurnMax && (i == 0 || loop_.has_time_for_input()); ++i) {
    SocketAddress from;
    Fd fd(accept_call_(fd_.get(), &from));
    if (!fd) {
      switch (const int code = errno) {
        case EAGAIN:
          return;
        case EMFILE:
        case ENFILE:
        case ENOBUFS:
        case ENOMEM:
          return pause(code);
        default:
          continue;  // that connection is gone, or the network under it; the next one may be fine
      }
    }
    pauses_ = 0;
    if (!options_.may_use_reserve && is_reserved(fd.get(), admits_operators_)) {
      refuse(from);
      continue;
    }
    set_tcp_options(fd.get(), options_);
    accept_(make_stream(std::move(fd), from.numeric()));
    if (!*alive) return;
  }
}

std::unique_ptr<env::Stream> TcpListener::make_stream(Fd fd, env::Address peer) {
  if (options_.make_stream) return options_.make_stream(std::move(fd), std::move(peer), options_.newcomers);
  auto stream = std::make_unique<TcpStream>(loop_, std::move(fd), std::move(peer));
  if (options_.newcomers != nullptr) stream->enter(options_.newcomers);
  return stream;
}

void TcpListener::refuse(const SocketAddress& from) {
  ++refused_;
  const Instant now = clock_.now();
  if (refusal_logged_ && now - *refusal_logged_ < kRefusalLogPause) return;
  refusal_logged_ = now;
  log::warning("os",
               "refused a client: too many open files; the remaining file descriptors are reserved for the server",
               {{"client", to_string(from.numeric())},
                {"listening", to_string(local_)},
                {"open_files_max", open_files_max()},
                {"refused", std::exchange(refused_, 0)}});
}

void TcpListener::pause(int code) {
  // The first of a row is logged, then one a minute.
  if (pauses_++ % 600 == 0) {
    log::warning("os", "cannot accept a connection; retrying shortly",
                 {{"listening", to_string(local_)}, {"reason", errno_words(code)}});
  }
  loop_.unwatch(fd_.get(), this);
  pause_timer_ = loop_.schedule(kPause, [this] {
    pause_timer_ = 0;
    loop_.watch(fd_.get(), EPOLLIN, this);
  });
}

}  // namespace conclave::os
