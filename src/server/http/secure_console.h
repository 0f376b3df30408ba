// The console over HTTPS (http.tls_port). It follows the server's certificate when that is renewed. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "base/result.h"
#include "env/executor.h"
#include "server/http/http_server.h"

namespace conclave::server {

class SecureConsole {
 public:
  // `current` returns the certificate that is in effect.
  SecureConsole(env::Executor& executor, std::function<Result<HttpTls>()> current)
      : executor_(executor), current_(std::move(current)) {}
  ~SecureConsole() { executor_.cancel(timer_); }
  SecureConsole(const SecureConsole&) = delete;
  SecureConsole& operator=(const SecureConsole&) = delete;

  Result<> listen(const env::Address& address, HttpServer::Handler page) {
    const Result<HttpTls> tls = current_();
    if (!tls) return std::unexpected(tls.error());
    // Behind an ingress, all browsers come from one address.
    auto server = HttpServer::listen(address, std::move(page),
                                     {.connections_max = 128, .connections_per_address_max = 64}, served_ = *tls);
    if (!server) return fail(server.error().kind, "http.tls_port: " + server.error().message);
    server_ = *std::move(server);
    follow();
    return {};
  }

 private:
  void follow() {
    timer_ = executor_.schedule(Duration::seconds(1), [this] { follow(); });
    if (Result<HttpTls> now = current_(); now && *now != served_) server_->renew(served_ = *std::move(now));
  }

  env::Executor& executor_;
  const std::function<Result<HttpTls>()> current_;
  HttpTls served_;
  std::unique_ptr<HttpServer> server_;
  env::TimerId timer_ = 0;
};

}  // namespace conclave::server
