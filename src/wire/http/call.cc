#include "wire/http/call.h"

#include <fmt/format.h>
#include <utility>

namespace conclave::http {
namespace {

// As browsers write it. Proxies that go by the name take "example.com:80" for another one.
std::string host_of(const env::Address& server) {
  constexpr uint16_t kUsualPort = 80;
  std::string host = env::to_string(server);
  if (server.port == kUsualPort) host.resize(host.rfind(':'));
  return host;
}

}  // namespace

void IdleConnections::Connection::on_data(BytesView bytes) {
  if (call == nullptr) is_usable = false;
  if (call != nullptr) call->on_data(bytes);
}

void IdleConnections::Connection::on_closed(const Error& reason) {
  is_usable = false;
  if (call != nullptr) call->on_closed(reason);
}

Call::Call(env::Executor& executor, env::Network& network, Question question, Done done)
    : executor_(executor), question_(std::move(question)), done_(std::move(done)) {
  timer_ = executor_.schedule(question_.patience, [this] {
    finish(fail(ErrorKind::timed_out, fmt::format("no answer within {} ms", question_.patience.ms())));
  });
  while (question_.idle != nullptr && question_.idle->by_server_.contains(question_.server)) {
    connection_ = std::move(question_.idle->by_server_.extract(question_.server).mapped());
    if (!connection_->is_usable) continue;
    send();
    return;
  }
  network.connect(
      question_.server, question_.patience,
      alive_.guard([this](Result<std::unique_ptr<env::Stream>> stream) { on_connected(std::move(stream)); }));
}

Call::~Call() {
  executor_.cancel(timer_);
}

void Call::on_connected(Result<std::unique_ptr<env::Stream>> stream) {
  if (!stream) return finish(std::unexpected(std::move(stream.error())));
  connection_ = std::make_unique<IdleConnections::Connection>();
  connection_->stream = *std::move(stream);
  connection_->stream->set_handler(connection_.get());
  send();
}

void Call::send() {
  connection_->call = this;
  connection_->stream->write(write_request(question_.method, host_of(question_.server), question_.target,
                                           question_.content, /*is_last=*/question_.idle == nullptr));
}

void Call::on_data(BytesView bytes) {
  received_ += bytes;
  auto result = read(false);
  if (!result) return;
  if (question_.idle != nullptr && result->has_value()) {
    connection_->call = nullptr;
    question_.idle->by_server_.emplace(question_.server, std::move(connection_));
  } else {
    connection_->stream->close_after_writes();
  }
  // Not from inside a call of the stream, which is destroyed then; and not when it has closed: there are servers that
  // keep it open.
  executor_.post(alive_.guard([this, result = *std::move(result)]() mutable { finish(std::move(result)); }));
}

void Call::on_closed(const Error& /*reason*/) {
  finish(*read(true));
}

std::optional<Result<Response>> Call::read(bool ended) const {
  if (question_.with_body && received_.size() > question_.bytes_max) {
    return fail(ErrorKind::limit, fmt::format("the response is larger than {} bytes", question_.bytes_max));
  }
  auto response = read_response(received_, ended, question_.with_body && question_.method != "HEAD");
  if (!response) return std::unexpected(std::move(response.error()));
  if (!*response) return std::nullopt;
  return **std::move(response);
}

void Call::finish(Result<Response> result) {
  executor_.cancel(timer_);
  Done done = std::move(done_);  // may destroy *this
  if (done) done(std::move(result));
}

}  // namespace conclave::http
