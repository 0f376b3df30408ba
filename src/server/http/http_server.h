// Answers HTTP on one port, on a thread of its own, by libmicrohttpd. For few readers: one question is
// worked on at a time, and a slow reader does not delay others.
//
// Bounds: connections, in all and of one address; bytes of a request's head; time without a byte; time from one answer
// on a connection to the next; bytes of what a POST brings. Other methods but GET and HEAD are refused.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/network.h"
#include "os/fd.h"

struct MHD_Connection;
struct MHD_Daemon;

namespace conclave::server {

// Valid while it is answered.
class HttpRequest {
 public:
  std::string_view method = "GET";  // HEAD is told as GET
  std::string_view path = "/";      // unescaped, without the query
  std::string_view body = {};       // of a POST
  env::Address from = {};
  env::Address at = {};  // ours, to which it came
  bool is_encrypted = false;

  // Of the query, unescaped; of the head, whatever the case of its name. "": there is none.
  // If a header is repeated, header() returns its last line, which is the one that the nearest proxy has added.
  std::string_view query(const char* name) const;
  std::string_view header(const char* name) const;

  MHD_Connection* connection = nullptr;  // null in tests: no query, no head
};

struct HttpAnswer {
  unsigned status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers = {};
  // For a long answer: returns the next piece after `body` whenever the client has read the last one. An empty piece
  // ends the answer; nothing closes the connection. It is called on the thread of the server.
  std::function<std::optional<std::string>()> rest = {};
};

struct HttpLimits {
  unsigned connections_max = 32;
  unsigned connections_per_address_max = 16;
  size_t connection_bytes_max = 80 << 10;  // The library copies cookies, so this allows 32 KiB of them.
  size_t body_max = 64 << 10;              // of a POST; more is refused with 413
  std::chrono::seconds idle_max{15};
  std::chrono::milliseconds answer_max{30'000};
};

struct HttpTls {
  std::string certificate, key;           // PEM
  std::vector<std::string> versions;      // "TLSv1.3"
  std::vector<std::string> ciphers = {};  // as GnuTLS names them; empty: its defaults
  friend bool operator==(const HttpTls&, const HttpTls&) = default;
};

class HttpServer {
 public:
  // Called on the thread of the server.
  using Handler = std::function<HttpAnswer(const HttpRequest&)>;

  // Errors: the address cannot be listened on, or the machine has no thread for us.
  static Result<std::unique_ptr<HttpServer>> listen(const env::Address& address, Handler handler,
                                                    HttpLimits limits = {}, std::optional<HttpTls> tls = {});
  // Waits until the handler has returned.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  const env::Address& address() const { return address_; }
  // Closes all connections, and switches to this certificate. Thread-safe. REQUIRES: TLS is enabled.
  void renew(HttpTls tls);

 private:
  struct Callbacks;
  struct Connection {
    int fd = -1;
    std::chrono::steady_clock::time_point since;  // accepted, or last answered
  };

  HttpServer(os::Fd listener, Handler handler, HttpLimits limits, std::optional<HttpTls> tls);
  Result<> start();
  bool start_daemon();
  void stop_daemon();
  void take_renewal();
  void run();
  void close_slow();

  const Handler handler_;
  const HttpLimits limits_;
  os::Fd listener_;
  const env::Address address_;
  os::Fd wake_;
  std::optional<HttpTls> tls_;  // the thread's
  std::mutex mutex_;
  std::optional<HttpTls> renewal_;  // under the mutex
  MHD_Daemon* daemon_ = nullptr;
  std::list<Connection> connections_;  // the thread's
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

}  // namespace conclave::server
