#include "services/gateway/core/gateway.h"

#include <fmt/format.h>

#include "base/codec/text.h"
#include "base/crypto/secret.h"
#include "base/log.h"
#include "group/record.h"

namespace conclave::gateway {
namespace {

// A client's silence is noticed at most this much later.
constexpr Duration kSweepInterval = Duration::millis(100);
// A sweep that is late by more than this shows that the process stood still.
constexpr Duration kStoodStill = Duration::millis(300);
constexpr size_t kSecretBytes = 16;
// For leaving a group on behalf of a lost client. Time without a cell does not count.
constexpr Duration kLeavePatience = Duration::seconds(5);

void close_stream(ClientStream& stream, const Failure& why) {
  stream.closed = true;
  stream.close(&why);
}

void send_ended(ClientStream& stream, const Failure& why) {
  api::SessionReply reply;
  reply.mutable_ended()->set_reason(why.code);
  reply.mutable_ended()->set_message(why.message);
  stream.send(std::move(reply));
  stream.closed = true;
  stream.close(nullptr);
}

}  // namespace

Gateway::Gateway(const env::Clock& clock, env::Executor& executor, env::Entropy& entropy, OpenCellSession open_cell,
                 const Settings& settings)
    : clock_(clock),
      executor_(executor),
      entropy_(entropy),
      open_cell_(std::move(open_cell)),
      settings_(settings),
      swept_(clock.now()) {
  arm_sweep();
}

Gateway::~Gateway() {
  executor_.cancel(sweep_timer_);
}

// --- calls

Session* Gateway::find(const std::string& token) {
  std::string_view rest = token;
  const auto at = sessions_.find(parse_number<uint64_t>(take_until('.', &rest)).value_or(0));
  if (at == sessions_.end() || !same_secret(at->second->token(), token)) return nullptr;
  return at->second.get();
}

CallRef Gateway::begin(const api::Call& header, CallOptions options, StartOnSession start_call, Done done) {
  Session* const session = find(header.session());
  if (session == nullptr || !session->opened) {
    done(std::unexpected(Failure{.code = api::NO_SESSION, .message = "no such session"}));
    return {};
  }
  session->calls().acknowledge(header.answered_below());
  options.number = header.number();
  const WaiterId waiter = session->calls().call(
      options, [&](CallTable::Finish finish) { return start_call(*session, std::move(finish)); }, std::move(done));
  return {.session = session->number(), .waiter = waiter};
}

void Gateway::abandon(const CallRef& call) {
  const auto at = sessions_.find(call.session);
  if (at != sessions_.end()) at->second->calls().abandon(call.waiter);
}

// --- streams

void Gateway::on_request(ClientStream& stream, const api::SessionRequest& request) {
  if (stream.closed) return;
  if (stream.session == 0) {
    if (request.has_begin()) return on_begin(stream, request.begin());
    return close_stream(
        stream, {.code = api::BAD_STREAM, .message = "the session's gRPC stream did not start with a Begin message"});
  }
  Session& session = *sessions_.at(stream.session);
  if (request.has_keep_alive()) return on_keep_alive(stream, session, request.keep_alive());
  if (request.has_end()) return on_end(session);
  session.attach(nullptr);
  stream.session = 0;
  close_stream(stream, {.code = api::BAD_STREAM, .message = "expected a KeepAlive or End message"});
}

void Gateway::on_stream_lost(ClientStream& stream) {
  stream.closed = true;
  const auto at = sessions_.find(std::exchange(stream.session, 0));
  if (at == sessions_.end()) return;
  at->second->attach(nullptr);
  // Nobody knows its token yet.
  if (!at->second->opened) sessions_.erase(at);
}

void Gateway::on_begin(ClientStream& stream, const api::Begin& begin) {
  if (stopping_) return close_stream(stream, {.code = api::STOPPING, .message = "the gateway is shutting down"});
  if (begin.session().empty()) return open_session(stream, begin);
  Session* const session = find(begin.session());
  if (session == nullptr || !session->opened) {
    return close_stream(stream, {.code = api::NO_SESSION, .message = "no such session"});
  }
  resume(stream, *session);
}

void Gateway::open_session(ClientStream& stream, const api::Begin& begin) {
  if (sessions_.size() + ending_.size() >= settings_.sessions_max) {
    log::warning("gateway", "too many sessions: the gateway has reached the limit set by --sessions",
                 {{"max", settings_.sessions_max}});
    return close_stream(stream,
                        {.code = api::TOO_MANY_SESSIONS,
                         .message = fmt::format("too many sessions: the gateway's limit is {} (set by --sessions)",
                                                settings_.sessions_max)});
  }
  std::vector<chubby::Credential> credentials;
  for (const api::Credential& credential : begin.credentials()) {
    credentials.push_back({.scheme = credential.scheme(), .secret = credential.secret()});
  }
  const uint64_t number = ++last_session_;
  const Duration ttl = Duration::millis(begin.ttl_ms());
  auto& session = sessions_[number];
  session =
      std::make_unique<Session>(number, to_hex(entropy_.bytes(kSecretBytes)), open_cell_(credentials, ttl), settings_);
  session->ttl = ttl;
  session->credentials = std::move(credentials);
  session->heard(clock_.now());
  session->attach(&stream);
  stream.session = number;
  session->service().on_session([this, number](chubby::SessionEvent event) {
    if (event != chubby::SessionEvent::expired) return;  // the client sees the rest by its lease
    let_go(number, {.code = api::SESSION_EXPIRED, .message = "the cell has ended the session"});
  });
  // Any call opens it; this one needs no right.
  session->service().check_sequencer("", [this, number](const chubby::Outcome<bool>& outcome) {
    const auto at = sessions_.find(number);
    if (at == sessions_.end()) return;
    if (!outcome) {
      let_go(number, {.code = at->second->cell().was_refused() ? api::PERMISSION_DENIED : api::CELL_UNREACHABLE,
                      .message = outcome.error().message});
      return;
    }
    at->second->opened = true;
    at->second->greet(false);
    log::info("gateway", "session opened", {{"session", number}, {"sessions", sessions_.size()}});
  });
}

void Gateway::resume(ClientStream& stream, Session& session) {
  if (ClientStream* const former = session.stream()) {
    former->session = 0;
    close_stream(*former, {.code = api::TAKEN_OVER, .message = "the session was resumed on another gRPC stream"});
  }
  stream.session = session.number();
  session.attach(&stream);
  session.heard(clock_.now());
  session.greet(true);
}

void Gateway::on_keep_alive(ClientStream& stream, Session& session, const api::KeepAlive& request) {
  if (!session.opened) {
    on_stream_lost(stream);
    return close_stream(stream,
                        {.code = api::BAD_STREAM, .message = "the client sent KeepAlive before its session was open"});
  }
  const Instant now = clock_.now();
  session.heard(now);
  session.acknowledge_events(request.acknowledged_event());
  api::SessionReply reply;
  reply.mutable_lease()->set_number(request.number());
  reply.mutable_lease()->set_lease_us(static_cast<uint64_t>(session.lease(now).us));
  stream.send(std::move(reply));
}

void Gateway::on_end(Session& session) {
  const uint64_t number = session.number();
  end_groups(number, {.code = api::SESSION_EXPIRED, .message = "the session was ended"});
  std::unique_ptr<Session> ended = std::move(sessions_.at(number));
  sessions_.erase(number);
  ended->calls().fail_all({.code = api::SESSION_EXPIRED, .message = "the session was ended"});
  ClientStream* const stream = ended->stream();
  stream->session = 0;
  send_ended(*stream, {});
  ended->attach(nullptr);
  CellSession& cell = ended->cell();
  cell.service().on_session(nullptr);
  ending_[number] = std::move(ended);
  cell.end([this, number] { ending_.erase(number); });
  log::info("gateway", "session ended by its client", {{"session", number}});
}

void Gateway::let_go(uint64_t number, const Failure& why) {
  const auto at = sessions_.find(number);
  if (at == sessions_.end()) return;
  std::unique_ptr<Session> session = std::move(at->second);
  sessions_.erase(at);
  log::info("gateway", "session dropped", {{"session", number}, {"reason", why.message}});
  Failure answer = why;
  if (session->opened) answer.code = api::SESSION_EXPIRED;
  session->calls().fail_all(answer);
  if (ClientStream* const stream = session->stream()) {
    stream->session = 0;
    if (session->opened) {
      send_ended(*stream, why);
    } else {
      close_stream(*stream, why);
    }
  }
}

// --- process groups

void Gateway::offer_groups(env::Network& network, std::string host, uint64_t machine) {
  machine_ = machine;
  group_network_ = &network;
  group_host_ = std::move(host);
}

void Gateway::on_group_request(GroupStream& stream, const api::GroupRequest& request) {
  if (const auto at = groups_.find(&stream); at != groups_.end()) return at->second.client->on_request(request);
  if (request.has_join()) return join_group(stream, request.join());
  const Failure failure{.code = api::BAD_STREAM,
                        .message = "the gRPC stream for a process group did not start with a join request"};
  stream.close(&failure);
}

void Gateway::join_group(GroupStream& stream, const api::GroupJoin& join) {
  const auto refuse = [&](api::Code code, std::string why) {
    const Failure failure{.code = code, .message = std::move(why)};
    stream.close(&failure);
  };
  Session* const session = find(join.session());
  if (session == nullptr || !session->opened) return refuse(api::NO_SESSION, "no such session");
  if (group_network_ == nullptr)
    return refuse(api::BAD_ARGUMENT, "process groups are not enabled on this gateway: see --groups");
  const std::string path = group::path_of(join.group());
  if (!group::is_record(path)) {
    return refuse(api::BAD_ARGUMENT, "a group name must have the form /groups/NAME or NAME: '" + path + "'");
  }
  if (join.name().size() > group::kNameMax)
    return refuse(api::BAD_ARGUMENT, "cannot join the process group: the member name is too long");
  if (groups_.size() + leaving_.size() >= settings_.sessions_max) {
    return refuse(api::TOO_MANY_SESSIONS,
                  fmt::format("too many process group clients: the gateway's limit is {} (set by --sessions)",
                              settings_.sessions_max));
  }
  stream.session = session->number();
  std::unique_ptr<CellSession> cell = open_cell_(session->credentials, session->ttl);
  auto client = std::make_unique<GroupClient>(group::Participant::World{.service = cell->service(),
                                                                        .network = *group_network_,
                                                                        .executor = executor_,
                                                                        .clock = clock_,
                                                                        .entropy = entropy_},
                                              group::Participant::Settings{.path = path,
                                                                           .name = join.name(),
                                                                           .address = {.host = group_host_, .port = 0},
                                                                           .listens = join.listens(),
                                                                           .machine = machine_},
                                              stream);
  if (auto begun = client->begin(); !begun) return refuse(api::BAD_ARGUMENT, begun.error().message);
  groups_.emplace(&stream, Membership{.cell = std::move(cell), .client = std::move(client), .until = {}});
  stream.read_on();
}

void Gateway::on_group_done(GroupStream& stream) {
  if (groups_.contains(&stream)) leave_group(stream);
}

// A member that merely vanished would stay in the view, and if it was the last one, block all later ones.
void Gateway::leave_group(GroupStream& stream) {
  Membership& membership = leaving_.emplace_back(std::move(groups_.extract(&stream).mapped()));
  membership.until = clock_.now() + kLeavePatience;
  membership.client->lose_client();
}

void Gateway::end_groups(std::optional<uint64_t> session, const Failure& why) {
  for (auto it = groups_.begin(); it != groups_.end();) {
    GroupStream& stream = *(it++)->first;
    if (session && stream.session != *session) continue;
    leave_group(stream);
    stream.close(&why);
  }
}

void Gateway::sweep_groups(Instant now) {
  for (auto next = leaving_.begin(); next != leaving_.end();) {
    const auto it = next++;
    if (it->client == nullptr) continue;
    if (it->cell->service().session_state() != chubby::SessionState::safe) it->until = now + kLeavePatience;
    if (!it->client->has_left() && now < it->until) continue;
    it->client.reset();
    it->cell->end([this, it] { leaving_.erase(it); });
  }
}

// --- time

void Gateway::arm_sweep() {
  sweep_timer_ = executor_.schedule(kSweepInterval, [this] { sweep(); });
}

void Gateway::sweep() {
  const Instant now = clock_.now();
  const Duration late = now - swept_ - kSweepInterval;
  swept_ = now;
  sweep_groups(now);
  for (auto at = sessions_.begin(); at != sessions_.end();) {
    Session& session = *(at++)->second;
    if (late > kStoodStill) session.forgive(late);
    // One that is being opened ends by the patience of the client library.
    if (!session.opened || !session.silent(now)) continue;
    const Failure why{.code = api::SESSION_EXPIRED, .message = "no heartbeat from the client within the timeout"};
    // Without a cell the client gets no lease, and stops asking for one after its grace period.
    if (session.lease(now) > Duration()) end_groups(session.number(), why);
    let_go(session.number(), why);
  }
  arm_sweep();
}

void Gateway::stop() {
  stopping_ = true;
  end_groups(std::nullopt, {.code = api::SESSION_EXPIRED, .message = "the gateway is shutting down"});
  while (!sessions_.empty()) {
    let_go(sessions_.begin()->first, {.code = api::STOPPING, .message = "the gateway is shutting down"});
  }
}

}  // namespace conclave::gateway
