#include "server/http/http_server.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fmt/format.h>
#include <microhttpd.h>
#include <poll.h>
#include <strings.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "base/log.h"
#include "os/network/socket.h"

namespace conclave::server {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int kLookAtDeadlinesMs = 1'000;

MHD_Response* streamed_response(const HttpAnswer& answer) {
  constexpr size_t kBlockBytes = 16 << 10;
  const auto read = [](void* context, uint64_t /*position*/, char* to, size_t room) -> ssize_t {
    HttpAnswer& left = *static_cast<HttpAnswer*>(context);
    if (left.body.empty()) {
      auto piece = left.rest();
      if (!piece) return MHD_CONTENT_READER_END_WITH_ERROR;
      if (piece->empty()) return MHD_CONTENT_READER_END_OF_STREAM;
      left.body = *std::move(piece);
    }
    const size_t size = left.body.copy(to, room);
    left.body.erase(0, size);
    return static_cast<ssize_t>(size);
  };
  auto* const left = new HttpAnswer(answer);
  MHD_Response* const response = MHD_create_response_from_callback(
      MHD_SIZE_UNKNOWN, kBlockBytes, read, left, [](void* context) { delete static_cast<HttpAnswer*>(context); });
  if (response == nullptr) delete left;
  return response;
}

MHD_Result answer(MHD_Connection* connection, const HttpAnswer& answer) {
  MHD_Response* const response =
      answer.rest ? streamed_response(answer)
                  : MHD_create_response_from_buffer(answer.body.size(), const_cast<char*>(answer.body.data()),
                                                    MHD_RESPMEM_MUST_COPY);
  if (response == nullptr) return MHD_NO;
  MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, answer.type.c_str());
  for (const auto& [name, value] : answer.headers) MHD_add_response_header(response, name.c_str(), value.c_str());
  const MHD_Result queued = MHD_queue_response(connection, answer.status, response);
  MHD_destroy_response(response);
  return queued;
}

struct HeaderLines {
  const char* name;
  std::optional<std::string_view> last = {};
  bool differ = false;
};

HeaderLines find_header(MHD_Connection* connection, const char* name) {
  HeaderLines lines{.name = name};
  const auto visit = [](void* context, MHD_ValueKind, const char* key, const char* value) {
    auto& found = *static_cast<HeaderLines*>(context);
    if (strcasecmp(key, found.name) != 0) return MHD_YES;
    const std::string_view line = value == nullptr ? "" : value;
    found.differ = found.differ || found.last.value_or(line) != line;
    found.last = line;
    return MHD_YES;
  };
  if (connection != nullptr) MHD_get_connection_values(connection, MHD_HEADER_KIND, visit, &lines);
  return lines;
}

// These headers decide about access or framing, and a proxy might have checked another line than the one that we use.
const char* ambiguous_header(MHD_Connection* connection) {
  for (const char* const name : {"Host", "Origin", "Sec-Fetch-Site", "Authorization", "X-Conclave-Token",
                                 "Content-Type", "Content-Length", "Transfer-Encoding"}) {
    if (find_header(connection, name).differ) return name;
  }
  return nullptr;
}

void put_addresses(MHD_Connection* connection, HttpRequest* request) {
  const MHD_ConnectionInfo* const info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
  if (info == nullptr) return;
  os::SocketAddress from;
  from.size = sizeof(from.storage);
  if (getpeername(info->connect_fd, from.get(), &from.size) == 0) request->from = from.numeric();
  request->at = os::local_address(info->connect_fd);
}

}  // namespace

std::string_view HttpRequest::query(const char* name) const {
  const char* const value =
      connection == nullptr ? nullptr : MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, name);
  return value == nullptr ? "" : value;
}

std::string_view HttpRequest::header(const char* name) const {
  return find_header(connection, name).last.value_or("");
}

// What the library calls, always on our thread.
struct HttpServer::Callbacks {
  static MHD_Result on_request(void* server, MHD_Connection* connection, const char* path, const char* method,
                               const char* /*version*/, const char* upload, size_t* upload_bytes, void** begun) {
    const std::string_view verb = method;
    const bool posts = verb == MHD_HTTP_METHOD_POST;
    if (!posts && verb != MHD_HTTP_METHOD_GET && verb != MHD_HTTP_METHOD_HEAD) {
      return answer(connection,
                    {.status = MHD_HTTP_METHOD_NOT_ALLOWED, .body = "only GET, HEAD and POST are allowed\n"});
    }
    // The first call is for the head, an answer to which would end the connection.
    if (*begun == nullptr) {
      if (const char* const name = ambiguous_header(connection)) {
        return answer(connection, {.status = MHD_HTTP_BAD_REQUEST,
                                   .body = fmt::format("the request has conflicting {} headers\n", name)});
      }
      *begun = new std::string();
      return MHD_YES;
    }
    auto& ours = *static_cast<HttpServer*>(server);
    std::string& body = *static_cast<std::string*>(*begun);
    if (*upload_bytes > 0) {
      // One byte more than allowed says that it was too much; the rest is passed over.
      if (posts) body.append(upload, std::min(*upload_bytes, ours.limits_.body_max + 1 - body.size()));
      *upload_bytes = 0;
      return MHD_YES;
    }
    if (body.size() > ours.limits_.body_max) {
      return answer(connection,
                    {.status = MHD_HTTP_CONTENT_TOO_LARGE,
                     .body = fmt::format("the request body exceeds the limit of {} bytes\n", ours.limits_.body_max)});
    }
    HttpRequest request{.method = posts ? "POST" : "GET", .path = path, .body = body};
    request.connection = connection;
    request.is_encrypted = ours.tls_.has_value();
    put_addresses(connection, &request);
    return answer(connection, ours.handler_(request));
  }

  static void on_connection(void* context, MHD_Connection* connection, void** ours,
                            MHD_ConnectionNotificationCode what) {
    auto& connections = static_cast<HttpServer*>(context)->connections_;
    if (what == MHD_CONNECTION_NOTIFY_STARTED) {
      const MHD_ConnectionInfo* const info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
      *ours = &connections.emplace_back(info->connect_fd, Clock::now());
    } else {
      connections.remove_if([&](const Connection& each) { return &each == *ours; });
    }
  }

  static void on_answered(void* /*server*/, MHD_Connection* connection, void** begun, MHD_RequestTerminationCode) {
    delete static_cast<std::string*>(std::exchange(*begun, nullptr));
    const MHD_ConnectionInfo* const info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    if (info != nullptr && info->socket_context != nullptr) {
      static_cast<Connection*>(info->socket_context)->since = Clock::now();
    }
  }
};

Result<std::unique_ptr<HttpServer>> HttpServer::listen(const env::Address& address, Handler handler, HttpLimits limits,
                                                       std::optional<HttpTls> tls) {
  auto listener = os::listen_on(address);
  if (!listener) return std::unexpected(listener.error());
  std::unique_ptr<HttpServer> server(new HttpServer(*std::move(listener), std::move(handler), limits, std::move(tls)));
  if (auto started = server->start(); !started) return std::unexpected(started.error());
  return server;
}

HttpServer::HttpServer(os::Fd listener, Handler handler, HttpLimits limits, std::optional<HttpTls> tls)
    : handler_(std::move(handler)),
      limits_(limits),
      listener_(std::move(listener)),
      address_(os::local_address(listener_.get())),
      wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      tls_(std::move(tls)) {}

bool HttpServer::start_daemon() {
  std::vector<MHD_OptionItem> options{
      {MHD_OPTION_LISTEN_SOCKET, listener_.get(), nullptr},
      {MHD_OPTION_CONNECTION_LIMIT, limits_.connections_max, nullptr},
      {MHD_OPTION_PER_IP_CONNECTION_LIMIT, limits_.connections_per_address_max, nullptr},
      {MHD_OPTION_CONNECTION_MEMORY_LIMIT, static_cast<intptr_t>(limits_.connection_bytes_max), nullptr},
      {MHD_OPTION_CONNECTION_TIMEOUT, static_cast<intptr_t>(limits_.idle_max.count()), nullptr},
      {MHD_OPTION_SIGPIPE_HANDLED_BY_APP, 1, nullptr},
      {MHD_OPTION_NOTIFY_CONNECTION, reinterpret_cast<intptr_t>(&Callbacks::on_connection), this},
      {MHD_OPTION_NOTIFY_COMPLETED, reinterpret_cast<intptr_t>(&Callbacks::on_answered), this},
  };
  std::string priorities = "NORMAL:-VERS-ALL";  // in the syntax of GnuTLS
  if (tls_) {
    for (const std::string& version : tls_->versions)
      priorities += ":+VERS-TLS" + version.substr(version.find('v') + 1);
    if (!tls_->ciphers.empty()) priorities += ":-KX-ALL:+ECDHE-ECDSA:+ECDHE-RSA:-CIPHER-ALL";
    for (const std::string& cipher : tls_->ciphers) priorities += ":+" + cipher;
    options.insert(options.end(), {{MHD_OPTION_HTTPS_MEM_CERT, 0, tls_->certificate.data()},
                                   {MHD_OPTION_HTTPS_MEM_KEY, 0, tls_->key.data()},
                                   {MHD_OPTION_HTTPS_PRIORITIES, 0, priorities.data()}});
  }
  options.push_back({MHD_OPTION_END, 0, nullptr});
  daemon_ = MHD_start_daemon(tls_ ? MHD_USE_EPOLL | MHD_USE_TLS : MHD_USE_EPOLL, 0, nullptr, nullptr,
                             &Callbacks::on_request, this, MHD_OPTION_ARRAY, options.data(), MHD_OPTION_END);
  return daemon_ != nullptr;
}

void HttpServer::stop_daemon() {
  if (daemon_ == nullptr) return;
  MHD_quiesce_daemon(daemon_);  // or it would close our listener
  MHD_stop_daemon(std::exchange(daemon_, nullptr));
}

Result<> HttpServer::start() {
  if (!wake_ || !start_daemon()) {
    return fail(ErrorKind::io, tls_ ? "HTTPS: libmicrohttpd cannot use the certificate, or was built without TLS"
                                    : fmt::format("HTTP: {}", std::strerror(errno)));
  }
  try {
    thread_ = std::thread([this] { run(); });
  } catch (const std::system_error& error) {
    return fail(ErrorKind::io, fmt::format("HTTP: cannot start a thread: {}", error.what()));
  }
  pthread_setname_np(thread_.native_handle(), "http");
  return {};
}

HttpServer::~HttpServer() {
  stopping_ = true;
  if (thread_.joinable()) {
    const uint64_t one = 1;
    [[maybe_unused]] const ssize_t n = write(wake_.get(), &one, sizeof one);
    thread_.join();
  }
  stop_daemon();
}

void HttpServer::renew(HttpTls tls) {
  const std::lock_guard lock(mutex_);
  renewal_ = std::move(tls);
}

void HttpServer::take_renewal() {
  std::unique_lock lock(mutex_);
  std::optional<HttpTls> other = std::exchange(renewal_, std::nullopt);
  lock.unlock();
  if (!other) return;
  stop_daemon();
  std::swap(tls_, other);
  if (start_daemon()) return;
  log::error("http", "cannot use the new certificate for the console, which keeps the previous one");
  tls_ = std::move(other);
  start_daemon();
}

void HttpServer::run() {
  for (; !stopping_ && daemon_ != nullptr; take_renewal()) {
    pollfd ready[] = {{MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, POLLIN, 0},
                      {wake_.get(), POLLIN, 0}};
    MHD_UNSIGNED_LONG_LONG due_ms = 0;
    int wait_ms = connections_.empty() && !tls_ ? -1 : kLookAtDeadlinesMs;
    if (MHD_get_timeout(daemon_, &due_ms) == MHD_YES) {
      wait_ms = static_cast<int>(std::min<MHD_UNSIGNED_LONG_LONG>(due_ms, kLookAtDeadlinesMs));
    }
    poll(ready, std::size(ready), wait_ms);
    MHD_run(daemon_);
    close_slow();
  }
}

// The library ends a connection on which nothing moves; this ends those on which little does. It sees them closed.
void HttpServer::close_slow() {
  const auto now = Clock::now();
  for (const Connection& connection : connections_) {
    if (now - connection.since > limits_.answer_max) shutdown(connection.fd, SHUT_RDWR);
  }
}

}  // namespace conclave::server
