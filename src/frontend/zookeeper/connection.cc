#include "frontend/zookeeper/connection.h"

#include <algorithm>

#include "base/crypto/secret.h"
#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/work/prefetch.h"
#include "frontend/zookeeper/authentication.h"
#include "frontend/zookeeper/requests/record.h"
#include "frontend/zookeeper/requests/throttle.h"

namespace conclave::frontend::zookeeper {
namespace {

// For a frame that has begun: 10 kB/s are enough.
constexpr Duration kPatiencePerByte{100};
// For a client that has had this replica removed, to read on before it must go elsewhere.
constexpr Duration kPartingTime = Duration::millis(500);

std::string hex(uint64_t value) {
  char text[20];
  std::snprintf(text, sizeof(text), "0x%llx", static_cast<unsigned long long>(value));
  return text;
}

}  // namespace

Connection::Connection(Hub* hub, ConnectionHost* host, WatcherId number, std::unique_ptr<env::Stream> stream,
                       const state::Identities& proved)
    : hub_(hub),
      host_(host),
      stream_(hub->buffers.track(std::move(stream), *this)),
      self_(std::make_shared<Connection*>(this)),
      frames_(hub->settings.limits.first_frame_bytes_max) {
  client_.number = number;
  client_.identities.push_back({.scheme = "ip", .id = ip_id(stream_->peer().host)});
  client_.identities.insert(client_.identities.end(), proved.begin(), proved.end());
  statistics_.established_ms = hub_->clock.wall_ms();
}

Connection::~Connection() {
  *self_ = nullptr;
}

void Connection::start() {
  deadline_ = hub_->clock.now() + hub_->settings.limits.connect_timeout;
  watch_deadline();
  stream_->set_handler(this);
}

// --- bytes in

void Connection::on_data(BytesView bytes) {
  if (is_closed()) return;
  now_ = hub_->clock.now();
  hub_->statistics.received_bytes += bytes.size();
  check_memory();
  in_on_data_ = true;
  const auto partial_since = partial_since_;
  const auto fed = frames_.feed(bytes, [this](BytesView message) { return on_frame(message); });
  if (!fed && !is_closed()) on_fault(fed.error(), bytes);
  in_on_data_ = false;
  if (is_closed()) return;
  if (partial_since && partial_since_ == partial_since) {  // a long frame over a slow line
    partial_since_ = std::min(now_, *partial_since + kPatiencePerByte * static_cast<int64_t>(bytes.size()));
  }
  if (state_ == State::established) touch_session(now_);
  settle_reading();
  flush();
}

void Connection::touch_session(Instant now) {
  if (is_in_doubt(now)) watch_deadline();
  heartbeats_.add(hub_->replica.touch(client_.session), now);
  if (client_.local) hub_->local_sessions.touch(client_.session, now);
}

bool Connection::is_in_doubt(Instant now) {
  if (!std::ranges::binary_search(hub_->unconfirmed_sessions, client_.session)) {
    heartbeats_.confirm_up_to(hub_->confirmed_batch);
  }
  return !heartbeats_.is_fresh(now) && is_established() && !client_.local && !client_.read_only &&
         !CONCLAVE_PLANT(cut_off_replica_keeps_clients);
}

bool Connection::withholds_output(Instant now) {
  if (!is_in_doubt(now)) return false;
  watch_deadline();
  if (heartbeats_.may_send(now)) return false;
  hub_->replica.expedite_touches(heartbeats_.newest_batch());
  host_->awaits_confirmation(this);
  return true;
}

bool Connection::on_frame(BytesView message) {
  if (!catches_up()) [[unlikely]] {
    delayed_frame_.emplace(message);
    frames_held_ = true;
    return false;
  }
  any_frame_ = true;
  partial_since_.reset();
  ++statistics_.received;
  ++hub_->statistics.received;
  if (state_ == State::greeting) {
    on_connect_request(message);
  } else if (throttle_ != nullptr) {
    throttle_->on_request(message, now_);
  } else {
    pipeline_->on_request(message, now_);
  }
  // A closed connection holds its frames back for ever.
  frames_held_ = !takes_requests() || long_ != nullptr || output_.size() > unsent_max_;
  return !frames_held_;
}

bool Connection::takes_requests() const {
  return is_established() && !pipeline_->closing() && !pipeline_->full() &&
         (throttle_ == nullptr || !throttle_->full());
}

void Connection::on_fault(const FrameFault& fault, BytesView bytes) {
  if (!any_frame_) {
    const int32_t raw = big_endian(fault.length);
    const std::string_view word(reinterpret_cast<const char*>(&raw), sizeof(raw));
    ++statistics_.received;
    ++hub_->statistics.received;
    const BytesView argument = bytes.starts_with(word) ? bytes.substr(word.size()) : BytesView();
    if (auto answer = host_->four_letter_word(word, argument, *this)) {
      ++hub_->statistics.sent;
      answered_by(std::move(answer));
      return finish("the server has answered the client's four-letter command");
    }
  }
  close_now(fault.message(), log::Level::info);
}

void Connection::pass_waiting() {
  const auto has_room = [this] {
    return is_established() && !pipeline_->closing() && !pipeline_->full() && !is_congested() && catches_up();
  };
  now_ = hub_->clock.now();
  const bool nested = std::exchange(in_on_data_, true);
  while (has_room() && throttle_->pass_next(now_)) {
    if (throttle_->full()) touch_session(now_);  // its pings are not read
  }
  in_on_data_ = nested;
  if (throttle_->any_waiting() && !has_room()) frames_held_ = true;  // until there is
}

void Connection::resume_frames() {
  if (throttle_ != nullptr && throttle_->any_waiting()) {
    pass_waiting();
    if (throttle_->any_waiting() && is_congested()) return;
  }
  if (!frames_held_ || !takes_requests() || is_congested() || !catches_up()) return;
  frames_held_ = false;
  now_ = hub_->clock.now();
  if (!heartbeats_.has_recent(now_)) touch_session(now_);  // its pings were not read
  const bool nested = std::exchange(in_on_data_, true);
  if (!delayed_frame_ || on_frame(*std::exchange(delayed_frame_, std::nullopt))) {
    const auto fed = frames_.resume([this](BytesView message) {
      hub_->jobs.charge(cost::kUpdate);
      return on_frame(message);
    });
    if (!fed && !is_closed()) on_fault(fed.error(), {});
  }
  in_on_data_ = nested;
  stream_->recount();
}

void Connection::settle_reading() {
  if (is_closed()) return;
  const bool too_much_unsent = is_congested();
  const bool pause = state_ == State::waiting || too_much_unsent || frames_held_ ||
                     (pipeline_ != nullptr && (pipeline_->full() || pipeline_->closing()));
  if (pause != paused_) {
    paused_ = pause;
    if (pause) {
      stream_->pause_reading();
    } else {
      stream_->resume_reading();
    }
  }
  // A frame that has begun has a deadline, unless it is we who do not read.
  if (pause || !frames_.partial()) {
    partial_since_.reset();
  } else if (!partial_since_) {
    partial_since_ = now_;
    watch_deadline();
  }
  if (stream_->waits_for_memory()) watch_deadline();
  if (!pause || pipeline_ == nullptr) return;
  const bool held_for_room = frames_held_ && !pipeline_->full() && !pipeline_->closing();
  if (too_much_unsent || held_for_room || pipeline_->is_reading()) start_work();
}

// --- the handshake

void Connection::on_connect_request(BytesView message) {
  wire::Reader in(message);
  const wire::ConnectRequest request = decode_connect_request(&in);
  if (!in.ok()) return close_now("malformed connect request", log::Level::info);
  if (request.password != wire::kOperatorPassword && !host_->admits_application(*this)) {
    return close_now("too many connections");
  }
  stream_->keep();
  add_certified(stream_->certified_subject(), hub_->settings.login, &client_.identities);
  client_read_only_ = request.read_only;
  client_.read_only = host_->read_only_mode();
  if (!hub_->replica.serving() && !client_.read_only) {
    return close_now("refused a client: no master is known, or this replica has failed", log::Level::info);
  }
  if (client_.read_only && !request.read_only.value_or(false)) {
    return close_now("refused a client that does not accept read-only mode", log::Level::info);
  }
  const Zxid ours = hub_->replica.state().last_zxid();
  if (request.last_zxid_seen > ours && !CONCLAVE_PLANT(client_ahead_admitted)) {
    if (const auto left_out = hub_->refusals.admit(Refusal::client_ahead, hub_->clock.now())) {
      CONCLAVE_PROBE("zookeeper.client-is-ahead");
      log::info("zookeeper",
                "refused a client that has seen a later transaction (zxid) than this replica; the client must try "
                "another replica",
                {{"client", to_string(peer())},
                 {"seen", hex(request.last_zxid_seen.value)},
                 {"ours", hex(ours.value)},
                 {"left_out", *left_out}});
    }
    return close_now("the client has seen a later transaction than this replica");
  }
  timeout_ms_ = std::clamp<int64_t>(request.timeout_ms, hub_->settings.session_timeout_min_ms,
                                    hub_->settings.session_timeout_max_ms);
  state_ = State::waiting;
  asked_at_ = now_;
  ++hub_->statistics.connect_requests;
  if (request.session == SessionId()) return create_session(request);
  resume_session(request);
}

void Connection::create_session(const wire::ConnectRequest&) {
  client_.session = hub_->replica.new_session_id();
  const auto& password = hub_->settings.session_password;
  client_.password = password ? password(client_.session) : hub_->entropy.bytes(wire::kPasswordBytes);
  const bool local = hub_->settings.local_sessions_enabled && !hub_->replica.alone();
  if (local || client_.read_only) {
    client_.local = true;
    hub_->local_sessions.add(client_.session, client_.password, timeout_ms_, now_);
    return establish(timeout_ms_);
  }
  hub_->replica.submit(state::Request{.session = client_.session,
                                      .identities = {},
                                      .body = state::CreateSessionRequest{.id = client_.session,
                                                                          .password = client_.password,
                                                                          .timeout_ms = timeout_ms_}},
                       [self = std::weak_ptr(self_)](replica::Reply reply) {
                         const auto alive = self.lock();
                         if (!alive || (*alive)->is_closed()) return;
                         Connection& connection = **alive;
                         if (reply.outcome.code != state::Code::ok) {
                           return connection.close_now("the session could not be created", log::Level::info);
                         }
                         connection.establish(connection.timeout_ms_);
                       });
}

void Connection::resume_session(const wire::ConnectRequest& request) {
  ++hub_->statistics.sessions_resumed;
  resumed_ = true;
  client_.session = request.session;
  client_.password = Bytes(request.password);
  const auto* local = hub_->local_sessions.find(request.session);
  if (local != nullptr && !client_.read_only && !hub_->settings.local_sessions_enabled) {
    hub_->local_sessions.remove(
        request.session);  // begun in read-only mode, which is over: nothing of it is in the log
    return refuse_expired();
  }
  if (local != nullptr) {
    client_.local = same_secret(local->password, request.password);
    if (!client_.local) return refuse_expired();
    hub_->local_sessions.add(client_.session, client_.password, timeout_ms_, now_);
    return client_.read_only ? establish(timeout_ms_) : resume_local();
  }
  const auto known = hub_->replica.state().session(request.session);
  const bool right = known && same_secret(known->password, request.password);
  // No master to ask: what this replica knows must do. It may not have heard of the session yet (C4 of the client).
  if (client_.read_only && !known) return close_now("this replica does not know the session", log::Level::info);
  if (client_.read_only) return establish_or_refuse(right, right ? known->timeout_ms : 0);
  if (right) host_->holds_session(this);  // C4
  if (!hub_->leads) ++hub_->statistics.sessions_confirmed;
  hub_->replica.submit(state::Request{.session = request.session,
                                      .identities = {},
                                      .body = state::ResumeSessionRequest{client_.password, timeout_ms_}},
                       [self = std::weak_ptr(self_)](const replica::Reply& reply) {
                         const auto alive = self.lock();
                         if (alive && !(*alive)->is_closed()) (*alive)->on_resumed(reply.outcome.code);
                       });
}

// The master does not know the session, and says so. But it may hold what the client has left behind, and gives that
// up.
void Connection::resume_local() {
  host_->holds_session(this);
  state::Request request{.session = SessionId(), .identities = {}, .body = state::ResumeSessionRequest{}};
  name_local_session(client_.session, &request.identities);
  hub_->replica.submit(std::move(request), [self = std::weak_ptr(self_)](const replica::Reply& reply) {
    const auto alive = self.lock();
    if (!alive || (*alive)->is_closed()) return;
    if (reply.outcome.code != state::Code::connection_loss) return (*alive)->establish((*alive)->timeout_ms_);
    (*alive)->close_now("the session could not be resumed", log::Level::info);
  });
}

void Connection::on_resumed(state::Code code) {
  if (code == state::Code::session_expired) return refuse_expired();
  if (code != state::Code::ok) return close_now("the session could not be resumed", log::Level::info);
  const auto session = hub_->replica.state().session(client_.session);
  if (!session) return refuse_expired();
  if (session->owner != hub_->replica.id()) return close_now("the session moved to another replica");
  establish(session->timeout_ms);
}

void Connection::establish_or_refuse(bool known, int64_t timeout_ms) {
  if (!known) return refuse_expired();
  establish(timeout_ms);
}

void Connection::establish(int64_t timeout_ms) {
  timeout_ms_ = timeout_ms;
  const Instant now = hub_->clock.now();
  client_.master_timeout = Duration::millis(timeout_ms) / 3;
  heartbeats_ = Heartbeats(Duration::millis(timeout_ms), asked_at_);
  if (!client_.local && !client_.read_only && heartbeats_.must_close(now)) {
    return close_now("the master took nearly the whole session timeout to grant the session", log::Level::info);
  }
  state_ = State::established;
  if (is_in_doubt(now)) touch_session(now);
  record(hub_->settings.audit_log, audit::Operation::open_session, {client_.session, client_.identities}, {});
  frames_.set_frame_bytes_max(hub_->settings.limits.frame_bytes_max);
  pipeline_ = std::make_unique<Pipeline>(hub_, &client_, &statistics_, static_cast<PipelineHost*>(this));
  for (const BytesView memory : {memory_of(*this), memory_of(*pipeline_), memory_of(client_.identities.front())}) {
    stream_->prefetch_before_input(memory);
  }
  if (hub_->settings.tenants != nullptr) {
    throttle_ = std::make_unique<Throttle>(hub_, &client_, pipeline_.get(), resumed_, [this] { progressed(); });
  }
  send_connect_response({.timeout_ms = static_cast<int32_t>(timeout_ms),
                         .session = client_.session,
                         .password = client_.password,
                         .read_only = client_.read_only});
  statistics_.last_operation = "SESS";
  host_->holds_session(this);
  progressed();
}

void Connection::refuse_expired() {
  const Bytes zeroes(wire::kPasswordBytes, '\0');
  record(hub_->settings.audit_log, audit::Operation::open_session, {client_.session, client_.identities},
         wire::ErrorCode::session_expired);
  if (const auto left_out = hub_->refusals.admit(Refusal::session, hub_->clock.now())) {
    CONCLAVE_PROBE("zookeeper.session-refused");
    log::info("zookeeper", "refused a session that is expired or whose password is wrong",
              {{"session", hex(static_cast<uint64_t>(client_.session.value))},
               {"client", to_string(peer())},
               {"left_out", *left_out}});
  }
  send_connect_response({.timeout_ms = 0, .session = SessionId(), .password = zeroes, .read_only = client_.read_only});
  finish("the session is expired");
}

void Connection::send_connect_response(const wire::ConnectResponse& response) {
  const auto result = response.timeout_ms > 0 ? wire::ErrorCode::ok : wire::ErrorCode::session_expired;
  hub_->calls.record(wire::OpCode::create_session, result, hub_->clock.now() - asked_at_);
  wire::ConnectResponse sent = response;
  if (!client_read_only_) sent.read_only.reset();
  FrameWriter frame(&output_);
  wire::Writer writer(&output_);
  encode(sent, &writer);
  frame.finish();
  ++statistics_.sent;
  ++hub_->statistics.sent;
}

// --- the end

void Connection::watch_deadline() {
  if (!std::exchange(deadline_watched_, true)) host_->has_deadline(this);
}

bool Connection::check_deadlines(Instant now) {
  const Limits& limits = hub_->settings.limits;
  const bool waits = !is_closed() && stream_->waits_for_memory();
  if (waits) {  // C6
    deadline_ = now + limits.connect_timeout;
    if (partial_since_) partial_since_ = now;
    if (is_established()) touch_session(now);
  }
  const bool lacks_master = is_established() && !client_.read_only && !parts_at_ && hub_->replica.waiting_for_master();
  if (state_ == State::greeting && now >= deadline_) {
    close_now("timed out waiting for the connect request", log::Level::info);
  } else if (partial_since_ && now - *partial_since_ >= limits.partial_frame_timeout) {
    close_now("timed out waiting for the rest of a request", log::Level::info);
  } else if (parts_at_ && now >= *parts_at_) {
    finish("this replica has left the cell");
  } else if (is_in_doubt(now) && heartbeats_.must_close(now)) {
    close_now("the session may expire soon: the master has confirmed no recent heartbeat of this client",
              log::Level::info);
  } else if (lacks_master && !waits_for_master()) {
    close_now("this replica has had no master for a third of the session timeout", log::Level::info);
  }
  deadline_watched_ = state_ == State::greeting ||
                      (!is_closed() && (partial_since_ || parts_at_ || waits || lacks_master || is_in_doubt(now)));
  return deadline_watched_;
}

bool Connection::waits_for_master() {
  const auto waited = hub_->replica.waiting_for_master();
  if (!waited || *waited >= client_.master_timeout || !is_established() || client_.read_only) return false;
  watch_deadline();
  return true;
}

void Connection::finish(std::string_view reason) {
  if (is_closed()) return;
  log::debug("zookeeper", "closing a connection", {{"client", to_string(peer())}, {"reason", reason}});
  hub_->delivery.catch_up(client_.number);
  flush(/*is_last=*/true);
  if (is_closed()) return;
  leave(State::closing);
  if (long_ == nullptr) return stream_->close_after_writes();  // it gives up by itself if nothing moves
  stream_->pause_reading();
  start_work();
}

void Connection::part() {
  parts_at_ = hub_->clock.now() + kPartingTime;
  watch_deadline();
}

void Connection::drop(std::string_view reason) {
  close_now(reason, log::Level::info);
}

void Connection::close_now(std::string_view reason, log::Level level) {
  if (state_ == State::gone) return;
  if (state_ == State::silenced) state_ = before_silence_;
  const bool wanted = level != log::Level::debug || log::enabled(level);
  const auto left_out = level == log::Level::debug ? std::optional<uint64_t>(0)
                                                   : hub_->refusals.admit(Refusal::connection, hub_->clock.now());
  if (wanted && left_out) {
    log::write(level, "zookeeper", "closed a connection",
               {{"client", to_string(peer())},
                {"session", hex(static_cast<uint64_t>(client_.session.value))},
                {"reason", reason},
                {"left_out", *left_out}});
  }
  if (level != log::Level::debug) ++hub_->statistics.connections_dropped;
  tell_end(reason);
  leave(State::gone);
  hub_->jobs.charge(2 * cost::kUpdate);
  long_.reset();
  host_->gone(this);
}

void Connection::silence() {
  before_silence_ = std::exchange(state_, State::silenced);
  if (pipeline_ != nullptr) pipeline_->abandon();
}

void Connection::on_closed(const Error& reason) {
  const bool is_dropped = reason.kind == ErrorKind::limit && state_ != State::greeting;
  close_now(reason.message, is_dropped ? log::Level::info : log::Level::debug);
}

void Connection::tell_end(std::string_view why) const {
  if (state_ != State::established || is_closing_session() || !hub_->settings.connection_ended) return;
  hub_->settings.connection_ended(client_.session, to_string(peer()), why);
}

void Connection::leave(State next) {
  state_ = next;
  partial_since_.reset();
  if (pipeline_ != nullptr) pipeline_->abandon();
  if (throttle_ != nullptr) throttle_->abandon();
  hub_->delivery.forget(client_.number);
  hub_->followers.remove(client_.number);
}

}  // namespace conclave::frontend::zookeeper
