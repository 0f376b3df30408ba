#include "server/page_client/inner_network.h"

#include <array>

namespace conclave::server {
namespace {

// What both sides of a connection share, and tasks that the loop still holds.
class Line : public std::enable_shared_from_this<Line> {
 public:
  explicit Line(env::Executor& executor) : executor_(executor) {}

  struct Side {
    env::StreamHandler* handler = nullptr;
    Bytes coming;  // and not given to the handler yet
    bool paused = false;
    bool all_came = false;       // the other side writes no more ...
    bool all_came_told = false;  // ... as the handler knows
    bool closed = false;         // no handler is to be called any more
  };
  Side& side(size_t number) { return sides_.at(number); }
  Side& other(size_t number) { return sides_.at(1 - number); }

  void look_soon(size_t number) {
    executor_.post([self = shared_from_this(), number] { self->look(number); });
  }
  // Both handlers hear of it, once they have what came before.
  void close(size_t number) {
    gone_ = true;
    look_soon(number);
    look_soon(1 - number);
  }
  bool gone() const { return gone_; }

 private:
  void look(size_t number) {
    Side& here = side(number);
    if (here.handler == nullptr || here.closed) return;
    if (!here.coming.empty()) {
      if (here.paused) return;
      here.handler->on_data(std::exchange(here.coming, {}));
      return look_soon(number);
    }
    if (gone_) {
      here.closed = true;
      return here.handler->on_closed({ErrorKind::closed, "the connection was closed"});
    }
    if (!here.all_came || std::exchange(here.all_came_told, true)) return;
    if (!here.handler->on_data_end()) close(number);
  }

  env::Executor& executor_;
  std::array<Side, 2> sides_;
  bool gone_ = false;
};

class InnerStream final : public env::Stream {
 public:
  InnerStream(std::shared_ptr<Line> line, size_t number, env::Address peer)
      : line_(std::move(line)), number_(number), peer_(std::move(peer)) {}
  ~InnerStream() override {
    line_->side(number_).handler = nullptr;
    if (!line_->gone()) line_->close(number_);
  }
  InnerStream(const InnerStream&) = delete;
  InnerStream& operator=(const InnerStream&) = delete;

  void set_handler(env::StreamHandler* handler) override {
    line_->side(number_).handler = handler;
    line_->look_soon(number_);
  }
  void write(Bytes bytes) override {
    if (line_->gone()) return;
    line_->other(number_).coming += bytes;
    line_->look_soon(1 - number_);
  }
  size_t unsent_bytes() const override { return line_->other(number_).coming.size(); }
  void pause_reading() override { line_->side(number_).paused = true; }
  void resume_reading() override {
    line_->side(number_).paused = false;
    line_->look_soon(number_);
  }
  void end_data() override {
    line_->other(number_).all_came = true;
    line_->look_soon(1 - number_);
  }
  void close_after_writes() override {
    if (!line_->gone()) line_->close(number_);
  }
  bool encrypted() const override { return true; }  // nobody else can read it
  const env::Address& peer() const override { return peer_; }

 private:
  const std::shared_ptr<Line> line_;
  const size_t number_;
  const env::Address peer_;
};

std::unexpected<Error> nobody_comes_in() {
  return fail(ErrorKind::unsupported, "the console's internal network does not support listening");
}

}  // namespace

void InnerNetwork::connect(const env::Address& address, Duration, Connected done) {
  executor_.post([line = std::make_shared<Line>(executor_), take = take_, from = from_, address,
                  done = std::move(done)]() mutable {
    take(std::make_unique<InnerStream>(line, 0, from));
    done(std::make_unique<InnerStream>(line, 1, address));
  });
}

void InnerNetwork::resolve(const env::Address& address, Duration, Resolved done) {
  executor_.post([address, done = std::move(done)]() mutable { done(std::vector{address}); });
}

Result<std::unique_ptr<env::Listener>> InnerNetwork::listen(const env::Address&, Accept) {
  return nobody_comes_in();
}

Result<std::unique_ptr<env::DatagramSocket>> InnerNetwork::open_datagrams(const env::Address&, Receive) {
  return nobody_comes_in();
}

}  // namespace conclave::server
