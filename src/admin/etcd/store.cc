#include "admin/etcd/store.h"

#include <algorithm>
#include <csignal>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/printing/printable.h"
#include "cli/command/print_text.h"

namespace conclave::cli::etcd_import {
namespace {

constexpr size_t kAnswerBytesMax = 16 << 20;
constexpr size_t kQuotedBytesMax = 200;
constexpr Duration kPause = Duration::millis(200);
constexpr Duration kSilenceMax = Duration::seconds(2);
constexpr Duration kFirstPatience = Duration::seconds(5);
constexpr unsigned kOk = 200, kNotFound = 404, kMethodNotAllowed = 405;

std::string text_in(const nlohmann::json& object, const char* field) {
  const auto found = object.find(field);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

std::optional<api::Status> status_in(BytesView body) {
  const auto object = nlohmann::json::parse(body, nullptr, false);
  const auto code = object.find("code");
  if (code == object.end() || !code->is_number_unsigned()) return std::nullopt;
  const std::string text = text_in(object, "message");
  return api::Status{static_cast<api::StatusCode>(code->get<uint8_t>()),
                     text.empty() ? text_in(object, "error") : text};
}

std::string first_line(BytesView body) {
  return std::string(body.substr(0, std::min(body.find_first_of("\r\n"), kQuotedBytesMax)));
}

bool has_stale_token(const Outcome<Bytes>& answer) {
  return !answer && (answer.error().status.code == api::StatusCode::unauthenticated ||
                     answer.error().status.text.ends_with("revision of auth store is old"));
}

bool is_open(const Outcome<Bytes>& answer) {
  return !answer && answer.error().exit == Exit::no_answer;
}

}  // namespace

// --- Waiter

Waiter::Waiter(os::World& world) : world_(world) {
  world_.on_signal({SIGINT, SIGTERM}, [this](int) {
    interrupted_ = true;
    wake();
  });
}

Outcome<> Waiter::wait(const size_t& pending) {
  while (pending > 0 && !interrupted_) world_.run();
  if (interrupted_) return end_with(Exit::interrupted, "interrupted");
  return {};
}

Outcome<> Waiter::sleep(Duration time) {
  size_t pending = 1;
  const env::TimerId timer = world_.loop().schedule(time, [&] {
    pending = 0;
    wake();
  });
  Outcome<> slept = wait(pending);
  world_.loop().cancel(timer);
  return slept;
}

// --- what the servers are

Store::Store(Waiter& waiter, StoreOptions options, Duration patience)
    : waiter_(waiter), options_(std::move(options)), patience_(patience), network_(waiter.env(), options_.tls) {}

std::string Store::name() const {
  if (is_file()) return fmt::format("{}file {}", options_.option_prefix, printable(options_.file));
  return fmt::format("{} {}", options_.option, env::to_string(options_.servers[turn_ % options_.servers.size()]));
}

Outcome<> Store::open_file() {
  auto opened = SnapshotFile::open(options_.file);
  if (!opened) return end_with(Exit::refused, fmt::format("{}: {}", name(), opened.error().message));
  file_ = *std::move(opened);
  if (file_->has_checksum()) return {};
  print_text(stderr,
             "warning: the file has no checksum, so damaged values would go unnoticed. If it is a copy of etcd's "
             "database file, it may also lack the last changes\n");
  return {};
}

Outcome<> Store::identify() {
  if (is_file()) return open_file();
  std::vector<env::Address> answering;
  std::vector<std::string> silent;
  for (turn_ = 0; turn_ < options_.servers.size(); ++turn_) {
    const bool was_cell = is_cell_;
    if (auto known = identify_one(); !known) {
      if (known.error().exit != Exit::no_answer) return known;
      silent.push_back(std::move(known.error().message));
      continue;
    }
    if (!answering.empty() && is_cell_ != was_cell) {
      return end_with(Exit::refused, options_.option + " lists both etcd servers and Conclave servers");
    }
    answering.push_back(options_.servers[turn_]);
  }
  if (answering.empty()) return end_with(Exit::no_answer, fmt::format("{}", fmt::join(silent, "\n")));
  for (const std::string& why : silent) print_text(stderr, fmt::format("skipping a server: {}\n", why));
  options_.servers = std::move(answering);
  turn_ = 0;
  return {};
}

Outcome<> Store::identify_one() {
  const auto version = get("/version");
  if (!version) return std::unexpected(version.error());
  version_ = text_in(nlohmann::json::parse(version->body, nullptr, false), "etcdserver");
  if (version_.empty() && version->body.contains("HTTPS")) {
    return end_with(Exit::refused, name() + " requires TLS: use https://");
  }
  if (version_.empty()) {
    return end_with(
        Exit::refused,
        fmt::format("{} is a web server without the etcd v3 API: a request for /version returned HTTP status {}",
                    name(), version->status));
  }
  const auto has_own_call = offers(api::Method::import_keys);
  if (!has_own_call) return std::unexpected(has_own_call.error());
  is_cell_ = *has_own_call;
  return {};
}

Outcome<bool> Store::offers(api::Method method) {
  const auto page = get(std::string(json_path(method)));
  return page ? Outcome<bool>(page->status == kMethodNotAllowed) : std::unexpected(page.error());
}

Outcome<http::Response> Store::get(std::string path) {
  Result<http::Response> response;
  size_t pending = 1;
  http::Question question{.server = options_.servers[turn_],
                          .target = std::move(path),
                          .patience = std::min(patience_, kFirstPatience),
                          .bytes_max = kAnswerBytesMax};
  const http::Call call(env().executor, network_.get(), std::move(question), [&](Result<http::Response> got) {
    response = std::move(got);
    pending = 0;
    waiter_.wake();
  });
  if (auto waited = waiter_.wait(pending); !waited) return std::unexpected(waited.error());
  if (response) return *std::move(response);
  std::string message = fmt::format("{}: {}", name(), response.error().message);
  if (response.error().kind == ErrorKind::invalid_argument) {  // it has taken the connection, and is no web server
    message += options_.tls != nullptr
                   ? fmt::format(". The server may require a client certificate ({}tls-cert)", options_.option_prefix)
                   : ". Check whether the server requires TLS (https://), or whether this is a ZooKeeper client port "
                     "or a peer port";
  }
  return end_with(Exit::no_answer, std::move(message));
}

Outcome<> Store::open() {
  if (auto in = log_in(); !in) return in;
  for (size_t server = 0; server < options_.servers.size(); ++server) {
    turn_ = server;
    const auto members = ask<api::MemberListResponse>(api::Method::member_list, api::MemberListRequest());
    if (!members) return std::unexpected(members.error());
    Cluster cluster{.id = members->header.cluster_id};
    if (is_cell_) {
      const auto page = get(std::string(api::kIdentityPath));
      if (!page) return std::unexpected(page.error());
      if (page->status == 200) cluster.identity = page->body;
    }
    if (server > 0 && !cluster.matches(cluster_)) {
      return end_with(Exit::refused, options_.option + " names servers of different clusters");
    }
    if (cluster_.identity.empty()) cluster_ = std::move(cluster);
  }
  turn_ = 0;
  return {};
}

Outcome<> Store::log_in() {
  token_.clear();
  if (options_.user.empty()) return {};
  const auto login = ask<api::AuthenticateResponse>(
      api::Method::authenticate, api::PasswordRequest{.name = options_.user, .password = options_.password});
  if (!login && login.error().status == api::status_of(api::Trouble::authentication_off)) return {};
  if (!login) return std::unexpected(login.error());
  if (login->token.find_first_of("\r\n") != std::string::npos) {
    return end_with(Exit::failed, name() + ": the server's authentication token contains a line break");
  }
  token_ = login->token;
  return {};
}

// --- calls

std::unique_ptr<http::Call> Store::send(api::Method method, Bytes body, size_t turn, Duration patience,
                                        http::Call::Done done) {
  http::Question question{.server = options_.servers[turn % options_.servers.size()],
                          .method = "POST",
                          .target = std::string(json_path(method)),
                          .patience = patience,
                          .bytes_max = kAnswerBytesMax,
                          .content = {.fields = {{"Content-Type", "application/json"}}, .body = std::move(body)},
                          .idle = &connections_};
  const std::string token = std::string(is_importer_ ? api::kImportTokenPrefix : "") + token_;
  if (!token.empty()) question.content.fields["Authorization"] = token;
  return std::make_unique<http::Call>(env().executor, network_.get(), std::move(question), std::move(done));
}

Outcome<> Store::wait_until(const std::function<bool()>& condition, std::string_view otherwise) {
  constexpr Duration kLook = Duration::millis(10);
  const Instant deadline = env().clock.now() + patience_;
  while (!condition()) {
    if (env().clock.now() >= deadline) return end_with(Exit::no_answer, fmt::format("{}: {}", name(), otherwise));
    if (auto slept = waiter_.sleep(kLook); !slept) return slept;
  }
  return {};
}

std::vector<Outcome<Bytes>> Store::exchange(api::Method method, std::span<const Bytes> bodies) {
  std::vector<Outcome<Bytes>> answers(bodies.size(), end_with(Exit::no_answer, {}));
  if (is_file()) {
    std::ranges::transform(bodies, answers.begin(), [&](const Bytes& body) { return file_->answer(method, body); });
    return answers;
  }
  const auto all_fail = [&](const Failure& failure) {
    return std::vector<Outcome<Bytes>>(bodies.size(), std::unexpected(failure));
  };
  const Instant began = env().clock.now();
  bool has_said_why = false;
  while (true) {
    if (auto tried = attempt(method, bodies, &answers); !tried) return all_fail(tried.error());
    if (!token_.empty() && std::ranges::any_of(answers, has_stale_token)) {
      if (auto in = log_in(); !in) return all_fail(in.error());
      for (Outcome<Bytes>& answer : answers) {
        if (has_stale_token(answer)) answer.error().exit = Exit::no_answer;
      }
    }
    const auto open = std::ranges::find_if(answers, is_open);
    const Duration waited = env().clock.now() - began;
    if (open == answers.end() || waited >= patience_) return answers;
    if (waited >= kSilenceMax && !std::exchange(has_said_why, true)) {
      print_text(stderr, fmt::format("trying again: {}\n", open->error().message));
    }
    if (auto slept = waiter_.sleep(kPause); !slept) return all_fail(slept.error());
    ++turn_;
  }
}

Outcome<> Store::attempt(api::Method method, std::span<const Bytes> bodies, std::vector<Outcome<Bytes>>* answers) {
  std::vector<std::unique_ptr<http::Call>> calls;
  size_t pending = 0;
  for (size_t i = 0; i < bodies.size(); ++i) {
    if (!is_open((*answers)[i])) continue;
    ++pending;
    calls.push_back(send(method, bodies[i], turn_, patience_ / 2, [&, i](Result<http::Response> response) {
      (*answers)[i] = body_of(std::move(response));
      --pending;
      waiter_.wake();
    }));
  }
  return waiter_.wait(pending);
}

Outcome<Bytes> Store::body_of(Result<http::Response> response) const {
  if (!response && response.error().kind == ErrorKind::limit) {
    return std::unexpected(Failure{.message = fmt::format("{}: {}", name(), response.error().message),
                                   .status = api::status_of(keys::Code::answer_too_large)});
  }
  if (!response) return end_with(Exit::no_answer, fmt::format("{}: {}", name(), response.error().message));
  if (response->status == kOk) return std::move(response->body);
  const auto status = status_in(response->body);
  if (response->status == kNotFound && !(status && status->text.starts_with("etcdserver:"))) {
    return end_with(
        Exit::refused,
        fmt::format("{} is etcd {}, but has no JSON API below /v3. Either this is a peer port, or etcd is older than "
                    "3.4, or its gateway is off: start one member with --enable-grpc-gateway=true",
                    name(), version_));
  }
  if (status) return std::unexpected(failure_of(*status));
  if (response->body.contains("CommonName")) {
    return end_with(Exit::refused, name() +
                                       ": with authentication enabled, the JSON API of etcd accepts only client "
                                       "certificates without a common name");
  }
  return end_with(Exit::failed, fmt::format("{}: status {}: {}", name(), response->status, first_line(response->body)));
}

Failure Store::failure_of(const api::Status& status) const {
  constexpr auto kDeadlineExceeded = static_cast<api::StatusCode>(4);
  Failure failure{.message = fmt::format("{}: {}", name(), status.text), .status = status};
  if (status.code == api::StatusCode::unavailable || status.code == kDeadlineExceeded ||
      status == api::status_of(api::Trouble::too_many_requests)) {
    failure.exit = Exit::no_answer;
  }
  if (status == api::status_of(keys::Code::not_open) && is_cell_) {
    failure.message +=
        " (the etcd v3 API becomes available once all members of the cell run a release that supports it)";
  } else if (options_.user.empty() && (status == api::status_of(keys::Code::no_user_given) ||
                                       status.code == api::StatusCode::permission_denied)) {
    failure.exit = Exit::refused;
    failure.message = fmt::format("{} has authentication enabled: give {}user root", name(), options_.option_prefix);
  } else if (status == api::status_of(api::Trouble::authentication_failed)) {
    failure.exit = Exit::refused;
  } else if (status == api::status_of(keys::Code::permission_denied)) {
    failure.message += fmt::format(" for the user given with {}user", options_.option_prefix);
  }
  return failure;
}

}  // namespace conclave::cli::etcd_import
