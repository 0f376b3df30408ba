#include "frontend/etcd/server.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "base/log.h"
#include "frontend/etcd/calls/inner_call.h"
#include "frontend/etcd/calls/pages.h"
#include "frontend/etcd/connections/connection.h"

namespace conclave::frontend::etcd {

class Server::Impl final : replica::ReplicaObserver {
 public:
  Impl(Context context, Settings settings) : context_(std::move(context)), settings_(std::move(settings)) {
    if (is_on()) context_.replica.add_observer(this);
    tick();
  }
  ~Impl() override {
    context_.executor.cancel(timer_);
    context_.replica.remove_observer(this);
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  Result<> listen(env::Network& network) {
    for (const env::Address& address : settings_.listen) {
      auto listener =
          network.listen(address, [this](std::unique_ptr<env::Stream> stream) { accept(std::move(stream)); });
      if (!listener) return std::unexpected(std::move(listener.error()));
      listeners_.push_back(*std::move(listener));
    }
    return {};
  }

  void stop() {
    listeners_.clear();
    end_connections();
  }

  void reset_root_password(std::string hash, std::function<void(Result<>)> done) {
    const keys::UsersChange change{.kind = keys::UsersChange::Kind::change_password,
                                   .user = std::string(keys::kRoot),
                                   .password = std::move(hash)};
    cell_.ask(encode(keys::Request{keys::Caller::cell(), change}),
              [this, done = std::move(done)](const Cell::Answer& answer) {
                const api::Status status = status_of(answer);
                if (!status.ok()) {
                  return done(fail(answer ? ErrorKind::invalid_argument : ErrorKind::unavailable, status.text));
                }
                constexpr auto kOperation = audit::Operation::change_users;
                if (context_.audit_log != nullptr && context_.audit_log->wants(kOperation, "")) {
                  context_.audit_log->add(
                      {.operation = kOperation, .result = audit::Result::success, .node = "reset password root"});
                }
                done({});
              });
  }

  void check_password(std::string user, std::string password, std::string address, std::function<void(Result<>)> done) {
    const api::PasswordRequest request{.name = std::move(user), .password = std::move(password), .hashed_password = {}};
    inner_calls_.push_back(std::make_unique<InnerCall>(
        calls_, api::Method::authenticate, api::encode(api::Format::protobuf, request), std::move(address),
        [done = std::move(done)](const api::Status& status) {
          if (status.ok()) return done({});
          done(fail(status == status_of(api::Trouble::authentication_failed) ? ErrorKind::invalid_argument
                    : status == status_of(api::Trouble::too_many_requests)   ? ErrorKind::limit
                                                                             : ErrorKind::unavailable,
                    status.text));
        }));
  }

  void seconds_left(int64_t lease, std::function<void(std::optional<int64_t>)> done) {
    cell_.ask(encode(keys::Request{keys::Caller::cell(), keys::TimeLeftRequest{lease}}),
              [done = std::move(done)](const Cell::Answer& answer) {
                done(status_of(answer).ok() ? std::optional(answer->seconds_left) : std::nullopt);
              });
  }

  std::optional<SeenWatch> watch_after(uint64_t number) const {
    const Watch* const watch = watches_.after(number);
    if (watch == nullptr) return std::nullopt;
    return SeenWatch{.number = watch->number,
                     .key = Bytes(watch->span.key),
                     .range_end = Bytes(watch->span.end),
                     .client = watch->call.start().address,
                     .user = watch->call.caller().user,
                     .is_behind = !watch->is_level};
  }

  std::vector<env::Address> addresses() const {
    std::vector<env::Address> all;
    all.reserve(listeners_.size());
    for (const auto& listener : listeners_) all.push_back(listener->local());
    return all;
  }

  ServerFigures figures() const {
    return {connections_.size(),
            cell_.under_way() + calls_.long_answers(),
            watches_.size(),
            watches_.behind(),
            calls_.requests(),
            calls_.cluster().database_bytes(),
            calls_.cluster().quota_bytes()};
  }
  const CallMetrics& call_metrics() { return cell_.call_metrics(); }
  const Calls& calls() const { return calls_; }

 private:
  static constexpr Duration kTick = Duration::millis(100);
  static constexpr Duration kAnnouncePause = Duration::seconds(1);
  static constexpr Duration kStartWaitMax = Duration::seconds(10);

  void on_applied(const state::Applied& applied) override {
    cell_.compactions().on_applied(/*is_for_client=*/applied.origin.number != 0);
    watches_.on_applied();
  }
  void on_state_replaced() override {
    cell_.compactions().on_state_replaced();
    watches_.on_state_replaced();
  }
  // Many clients never open a watch again, so streams survive an outage unless they require a leader.
  void on_serving_changed(bool serving) override {
    if (serving) return note_readiness();
    if (turns_clients_away()) return end_connections();
    for (const auto& [number, connection] : connections_) {
      connection->visit_calls([](Call& call) {
        const bool waits = waits_for_others(call.method());
        if (call.start().needs_leader && has_many_responses(call.method()) && (waits || is_stream(call.method()))) {
          call.finish(api::Trouble::no_leader);
        }
      });
    }
  }

  // A removed member of etcd exits. Kubernetes and Patroni rely on that: they leave an endpoint when its connections
  // fail, but not when its calls do. The same therefore applies to a replica that has failed.
  bool turns_clients_away() const {
    if (cell_.closure() == keys::Closure::rollback) return true;
    if (context_.replica.serving()) return false;
    const replica::Status status = context_.replica.status();
    return status.is_withdrawn || (status.outside && cell_.keyspace().is_open());
  }

  void end_connections() {
    for (const auto& [number, connection] : connections_) connection->end(status_of(api::Trouble::stopped));
  }

  // A replica that finds no quorum after a restart must still report its status, and save a snapshot.
  void note_readiness() {
    if (!cell_.keyspace().is_open()) return;
    const Instant now = context_.clock.now();
    if (!has_data_since_) has_data_since_ = now;
    if (context_.replica.serving() || now - *has_data_since_ >= kStartWaitMax) cell_.set_ready();
  }

  bool is_on() const { return !settings_.listen.empty(); }

  void accept(std::unique_ptr<env::Stream> stream) {
    if (turns_clients_away()) return;
    const bool are_too_many = connections_.size() >= settings_.limits.connections_max;
    if (are_too_many || !cell_.buffers().has_room_for_connection()) {
      if (!std::exchange(told_of_connections_, true)) {
        log::warning("etcd",
                     are_too_many ? "refusing connections: etcd.connections_max is reached"
                                  : "refusing connections: the memory limit is reached",
                     {{"count", connections_.size()}});
      }
      return;
    }
    const uint64_t number = ++last_connection_;
    connections_[number] =
        std::make_unique<Connection>(calls_, std::move(stream), [this, number] { connections_.erase(number); });
  }

  void tick() {
    timer_ = context_.executor.schedule(is_on() ? kTick : kAnnouncePause, [this] { tick(); });
    const Instant now = context_.clock.now();
    if (cell_.closure() == keys::Closure::rollback) {
      end_connections();
    } else {
      announce(now);
      calls_.members().claim_vote();
    }
    note_readiness();
    watches_.on_tick();
    std::erase_if(inner_calls_, [now](const auto& call) { return !call->on_tick(now); });
    std::erase_if(connections_, [now](const auto& one) { return !one.second->on_tick(now); });
  }

  // The first announcement of a cell opens its keyspace.
  void announce(Instant now) {
    const auto& urls = cell_.keyspace().urls();
    const auto listed = urls.find(context_.replica.id().value);
    std::string url = is_on() ? settings_.url : "";
    if (settings_.member_id != 0) url = member_announcement(settings_.member_id, settings_.name, url);
    const bool is_known =
        (listed == urls.end() ? "" : listed->second) == url && (cell_.keyspace().is_open() || !is_on());
    if (is_known || !context_.replica.serving() || now < next_announcement_) return;
    next_announcement_ = {INT64_MAX};
    const keys::Request request{keys::Caller::cell(), keys::AnnounceRequest{context_.replica.id().value, url}};
    cell_.ask(encode(request), [this, opens = !cell_.keyspace().is_open()](const Cell::Answer& answer) {
      next_announcement_ = context_.clock.now() + kAnnouncePause;
      if (answer) cell_.set_ready();
      if (answer && answer->code == keys::Code::not_open && !std::exchange(told_of_releases_, true)) {
        log::info("etcd",
                  "the etcd API is unavailable until every member of the cell has connected and runs a Conclave "
                  "release that supports the API");
      } else if (answer && answer->code == keys::Code::ok && opens) {
        log::info("etcd",
                  "the etcd keyspace is enabled; releases without the etcd API can no longer read this cell's data");
      }
    });
  }

  const Context context_;
  const Settings settings_;
  Cell cell_{context_, settings_};
  Watches watches_{cell_};
  Calls calls_{cell_, watches_};
  std::map<uint64_t, std::unique_ptr<Connection>> connections_;
  std::vector<std::unique_ptr<InnerCall>> inner_calls_;
  std::vector<std::unique_ptr<env::Listener>> listeners_;
  uint64_t last_connection_ = 0;
  env::TimerId timer_ = 0;
  Instant next_announcement_{INT64_MIN};
  std::optional<Instant> has_data_since_;
  bool told_of_releases_ = false;
  bool told_of_connections_ = false;
};

Server::Server(Context context, Settings settings)
    : impl_(std::make_unique<Impl>(std::move(context), std::move(settings))) {}
Server::~Server() = default;

Result<> Server::listen(env::Network& network) {
  return impl_->listen(network);
}
void Server::stop() {
  impl_->stop();
}
void Server::reset_root_password(std::string hash, std::function<void(Result<>)> done) {
  impl_->reset_root_password(std::move(hash), std::move(done));
}
void Server::check_password(std::string user, std::string password, std::string address,
                            std::function<void(Result<>)> done) {
  impl_->check_password(std::move(user), std::move(password), std::move(address), std::move(done));
}
void Server::seconds_left(int64_t lease, std::function<void(std::optional<int64_t>)> done) {
  impl_->seconds_left(lease, std::move(done));
}
std::optional<SeenWatch> Server::watch_after(uint64_t number) const {
  return impl_->watch_after(number);
}

std::vector<env::Address> Server::addresses() const {
  return impl_->addresses();
}
ServerFigures Server::figures() const {
  return impl_->figures();
}
http::Response Server::page(const http::Request& request) const {
  std::string query;
  for (const auto& [name, value] : request.query) query.append(name).append("=").append(value).append("&");
  Page page = page_at(impl_->calls(), request.method, request.path, query);
  return {.status = page.status, .type = std::string(page.type), .body = std::move(page.body), .allow = {}};
}
const CallMetrics& Server::call_metrics() const {
  return impl_->call_metrics();
}

}  // namespace conclave::frontend::etcd
