#include "wire/http/server.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "wire/http/own_host.h"

namespace conclave::http {
namespace {

constexpr unsigned kForbidden = 403;
constexpr Duration kFirstPause = Duration::millis(2);  // before a Later is called again; the pauses then double

}  // namespace

bool is_loopback(std::string_view host) {
  return host.starts_with("127.") || host == "::1" || host == "localhost";
}

class Server::Connection final : env::StreamHandler {
 public:
  Connection(Server& server, uint64_t number, std::unique_ptr<env::Stream> stream)
      : server_(server), number_(number), stream_(std::move(stream)) {
    stream_->set_handler(this);
    be_patient();
  }
  ~Connection() override { server_.executor_.cancel(timer_); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

 private:
  void on_data(BytesView bytes) override {
    if (request_ || answered_) return;
    received_ += bytes;
    auto request = read_request(received_, server_.limits_.body_max);
    if (!request) {
      const unsigned status = request.error().kind == ErrorKind::limit ? 413 : 400;
      return answer({.status = status, .body = request.error().message + "\n"});
    }
    if (*request && (*request)->awaits_continue) {
      if (!std::exchange(continued_, true)) stream_->write("HTTP/1.1 100 Continue\r\n\r\n");
      return;
    }
    request_ = *std::move(request);
    if (!request_) return;
    request_->from = stream_->peer().host;
    ask();
  }
  // A client that has sent its request and its FIN still gets the answer.
  bool on_data_end() override { return answered_; }
  void on_closed(const Error& /*reason*/) override { server_.connections_.erase(number_); }

  void ask() {
    if (!later_) {
      Reply reply = server_.answer(*request_);
      if (auto* later = std::get_if<Later>(&reply)) {
        later_ = std::move(*later);
      } else if (const auto& response = std::get<std::optional<Response>>(reply)) {
        return answer(*response);
      }
    }
    if (const auto response = later_ ? later_(request_->waited) : std::nullopt) return answer(*response);
    const Duration pause = later_ ? std::clamp(request_->waited, kFirstPause, Server::kAskAgain) : Server::kAskAgain;
    next(pause, [this, pause] {
      request_->waited = request_->waited + pause;
      ask();
    });
  }
  void answer(const Response& response) {
    answered_ = true;
    later_ = nullptr;
    stream_->write(write_response(response, !received_.starts_with("HEAD ")));
    stream_->close_after_writes();
    be_patient();
  }
  void be_patient() {
    next(server_.limits_.patience, [this] { server_.connections_.erase(number_); });
  }
  void next(Duration pause, Task task) {
    server_.executor_.cancel(timer_);
    timer_ = server_.executor_.schedule(pause, std::move(task));
  }

  Server& server_;
  const uint64_t number_;
  std::unique_ptr<env::Stream> stream_;
  Bytes received_;
  std::optional<Request> request_;
  Later later_;
  bool continued_ = false;
  bool answered_ = false;
  env::TimerId timer_ = 0;
};

Result<std::unique_ptr<Server>> Server::listen(env::Executor& executor, env::Network& network,
                                               const env::Address& address, Handler handler, ServerLimits limits) {
  std::unique_ptr<Server> server(new Server(executor, std::move(handler), limits));
  auto listener = network.listen(
      address, [raw = server.get()](std::unique_ptr<env::Stream> stream) { raw->accept(std::move(stream)); });
  if (!listener) return std::unexpected(std::move(listener.error()));
  server->listener_ = *std::move(listener);
  server->on_loopback_ = is_loopback(address.host);
  return server;
}

Server::Server(env::Executor& executor, Handler handler, ServerLimits limits)
    : executor_(executor), handler_(std::move(handler)), limits_(limits) {}

Server::~Server() = default;

void Server::accept(std::unique_ptr<env::Stream> stream) {
  if (connections_.size() >= limits_.connections_max) return;
  const uint64_t number = ++last_;
  connections_[number] = std::make_unique<Connection>(*this, number, std::move(stream));
}

Reply Server::answer(const Request& request) const {
  const auto forbid = [](std::string why) { return Response{.status = kForbidden, .body = std::move(why)}; };
  // Only clients other than browsers leave it out.
  if (on_loopback_ && !request.host.empty() && !is_own_host(request.host)) {
    return forbid(
        fmt::format("the Host header is not accepted: use {} as the host in the URL\n", env::to_string(address())));
  }
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (!reads && request.has_origin)
    return forbid("requests from web pages (with an Origin header) may not make changes\n");
  return handler_(request);
}

}  // namespace conclave::http
