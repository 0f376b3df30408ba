#include "frontend/zookeeper/connection.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "base/work/prefetch.h"
#include "frontend/zookeeper/authentication.h"
#include "frontend/zookeeper/requests/record.h"
#include "frontend/zookeeper/requests/throttle.h"

namespace conclave::frontend::zookeeper {
namespace {

// For a client that has had this replica removed, to read on before it must go elsewhere.
constexpr Duration kPartingTime = Duration::millis(500);
// For a client that does not read the long answer with which its connection ends.
constexpr Duration kLinger = Duration::seconds(10);

}  // namespace

Connection::Connection(Hub* hub, ConnectionHost* host, WatcherId number, std::unique_ptr<env::Stream> stream,
                       const state::Identities& proved)
    : hub_(hub), host_(host), stream_(hub->buffers.track(std::move(stream), *this)) {
  client_.number = number;
  client_.identities.push_back({.scheme = "ip", .id = ip_id(stream_->peer().host)});
  client_.identities.insert(client_.identities.end(), proved.begin(), proved.end());
  statistics_.established_ms = hub_->clock.wall_ms();
}

Connection::~Connection() = default;

void Connection::start() {
  handshake_.restart_deadline(hub_->clock.now());
  watch_deadline();
  stream_->set_handler(this);
}

// --- input

void Connection::on_data(BytesView bytes) {
  if (is_closed()) return;
  const Instant now = hub_->clock.now();
  hub_->statistics.received_bytes += bytes.size();
  output_.check_memory();
  input_.handle(now, [&] {
    const auto fed = input_.feed(bytes, [this, now](BytesView message) { return on_frame(message, now); });
    if (!fed && !is_closed()) on_fault(fed.error(), bytes);
  });
  if (is_closed()) return;
  if (is_established()) touch_session(now);
  settle_reading();
  flush();
}

Input::Taken Connection::on_frame(BytesView message, Instant now) {
  CONCLAVE_ASSERT(is_established() || is_greeting());
  if (!catches_up()) [[unlikely]]
    return Input::Taken::not_yet;
  ++statistics_.received;
  ++hub_->statistics.received;
  if (state_ == State::connecting) {
    handshake_.on_request(message, now);
  } else if (throttle_ != nullptr) {
    throttle_->on_request(message, now);
  } else {
    pipeline_->on_request(message, now);
  }
  return takes_requests() && !output_.is_full() ? Input::Taken::wants_more : Input::Taken::wants_no_more;
}

bool Connection::takes_requests() const {
  return pipeline_has_room() && (throttle_ == nullptr || !throttle_->full());
}

void Connection::on_fault(const FrameFault& fault, BytesView bytes) {
  if (is_greeting()) {
    const int32_t raw = big_endian(fault.length);
    const std::string_view word(reinterpret_cast<const char*>(&raw), sizeof(raw));
    ++statistics_.received;
    ++hub_->statistics.received;
    const BytesView argument = bytes.starts_with(word) ? bytes.substr(word.size()) : BytesView();
    if (auto answer = host_->four_letter_word(word, argument, *this)) {
      ++hub_->statistics.sent;
      output_.add_long_answer(std::move(answer));
      return finish("the server has answered the client's four-letter command");
    }
  }
  close_now(fault.message(), log::Level::info);
}

void Connection::pass_waiting() {
  const auto has_room = [this] { return pipeline_has_room() && !output_.is_congested() && catches_up(); };
  const Instant now = hub_->clock.now();
  input_.handle(now, [&] {
    while (has_room() && throttle_->pass_next(now)) {
      if (throttle_->full()) touch_session(now);  // Its pings are not read.
    }
  });
  if (throttle_->any_waiting() && !has_room()) input_.hold();
}

void Connection::resume_frames() {
  if (throttle_ != nullptr && throttle_->any_waiting()) {
    pass_waiting();
    if (throttle_->any_waiting() && output_.is_congested()) return;
  }
  if (!input_.is_held() || !takes_requests() || output_.is_congested() || !catches_up()) return;
  const Instant now = hub_->clock.now();
  if (!heartbeats_.has_recent(now)) touch_session(now);  // Its pings were not read.
  input_.handle(now, [&] {
    const auto take = [this, now](BytesView message) { return on_frame(message, now); };
    const auto fed = input_.resume(take, [&](BytesView message) {
      hub_->jobs.charge(cost::kUpdate);
      return take(message);
    });
    if (!fed && !is_closed()) on_fault(fed.error(), {});
  });
  stream_->recount();
}

void Connection::settle_reading() {
  if (is_closed()) return;
  const bool is_congested = output_.is_congested();
  const bool pauses = is_congested || input_.is_held() || !(is_greeting() || pipeline_has_room());
  const bool starts_deadline = input_.set_paused(pauses);
  if (starts_deadline || stream_->waits_for_memory()) watch_deadline();
  if (!pauses || !is_established()) return;
  if (is_congested || (input_.is_held() && pipeline_has_room()) || pipeline_->is_reading()) start_work();
}

void Connection::progressed() {
  if (input_.is_handling()) return;  // All this is done afterwards.
  resume_frames();
  if (is_closed()) return;
  settle_reading();
  if (!output_.buffered().empty()) ask_for_flush();
}

// --- the end of the handshake

void Connection::on_granted() {
  const Instant now = hub_->clock.now();
  heartbeats_ = Heartbeats(Duration::millis(timeout_ms()), handshake_.asked_at());
  if (!client_.local && !client_.read_only && heartbeats_.must_close(now)) {
    return close_now("the master took nearly the whole session timeout to grant the session", log::Level::info);
  }
  enter(State::established);
  if (is_in_doubt(now)) touch_session(now);
  record(hub_->settings.audit_log, audit::Operation::open_session, {client_.session, client_.identities}, {});
  input_.set_frame_bytes_max(hub_->settings.limits.frame_bytes_max);
  pipeline_ = std::make_unique<Pipeline>(hub_, &client_, &statistics_, static_cast<PipelineHost*>(this));
  for (const BytesView memory : {memory_of(*this), memory_of(*pipeline_), memory_of(client_.identities.front())}) {
    stream_->prefetch_before_input(memory);
  }
  if (hub_->settings.tenants != nullptr) {
    throttle_ =
        std::make_unique<Throttle>(hub_, &client_, pipeline_.get(), handshake_.resumes(), [this] { progressed(); });
  }
  respond(/*is_granted=*/true);
  statistics_.last_operation = "SESS";
  host_->holds_session(this);
  progressed();
}

void Connection::on_expired() {
  respond(/*is_granted=*/false);
  finish("the session is expired");
}

void Connection::respond(bool is_granted) {
  CONCLAVE_ASSERT(output_.queued_bytes() == 0);  // C1
  handshake_.respond(is_granted, output_.buffer());
  ++statistics_.sent;
  ++hub_->statistics.sent;
}

// --- output

void Connection::send_event(BytesView frame) {
  output_.add_event(frame);
  ask_for_flush();
}

bool Connection::gather_event(BytesView frame) {
  const size_t before = output_.buffered().size();
  output_.add_event(frame);
  if (before + frame.size() <= Output::kShortBytes) return before == 0;
  ask_for_flush();
  return false;
}

void Connection::ask_for_flush() {
  if (!std::exchange(flush_asked_, true)) host_->needs_flush(this);
}

size_t Connection::flush_as_asked() {
  flush_asked_ = false;
  const size_t bytes = output_.has_long_answer() ? 0 : output_.buffered().size();
  flush();
  return bytes;
}

// Each step follows pointers that the step before has loaded.
void Connection::prefetch_for_flush(const Connection& next, const Connection& soon, const Connection& later) {
  prefetch(memory_of(later));
  prefetch(memory_of(*soon.stream_));
  prefetch(soon.output_.buffered());
  if (soon.pipeline_ != nullptr) prefetch(memory_of(*soon.pipeline_));
  next.stream_->prefetch_for_write();
}

size_t Connection::queued_bytes() const {
  return output_.queued_bytes() + (throttle_ ? throttle_->waiting_bytes() : 0);
}

size_t Connection::room(bool recheck) {
  if (recheck) output_.check_memory();
  return output_.room();
}

void Connection::flush(bool is_last) {
  if (is_closed() || output_.buffered().empty()) return;
  if (output_.check_overrun()) {
    return close_now("the client is not reading: its pending events exceed clients.unsent_bytes_max", log::Level::info);
  }
  output_.flush(!output_.has_long_answer() && (is_last || !withholds_output(hub_->clock.now())));
  if (is_established()) settle_reading();
}

void Connection::start_work() {
  if (std::exchange(is_working_, true)) return;
  if (!job_)
    job_.emplace(hub_->executor, "answering a ZooKeeper client", [this](Budget& budget) { return work(budget); });
  job_->wake();
}

env::Progress Connection::work(Budget& budget) {
  if (state_ > State::closing) return env::Progress::done;
  // While much waits for the client, its pings are not read, so its reading counts as a heartbeat.
  if (output_.note_reading(budget) && is_established()) touch_session(hub_->clock.now());
  output_.check_memory();
  env::Progress progress = env::Progress::blocked;
  if (output_.has_long_answer()) {
    progress = send_long_answers(budget);
  } else if (is_established() && pipeline_->is_reading() && !output_.is_congested()) {
    progress = pipeline_->continue_read(budget);
  }
  if (is_closed()) return state_ == State::closing && output_.has_long_answer() ? progress : env::Progress::done;
  resume_frames();
  flush();
  if (is_closed()) return env::done_if(!output_.has_long_answer());
  settle_reading();
  is_working_ = output_.is_congested() || (input_.is_held() && pipeline_has_room()) || pipeline_->is_reading();
  if (!is_working_) return env::Progress::done;
  return progress == env::Progress::done ? env::Progress::more : progress;
}

env::Progress Connection::send_long_answers(Budget& budget) {
  const Instant now = hub_->clock.now();
  if (output_.is_stream_full()) {
    output_.recount(budget);
    if (state_ == State::closing && output_.stalled_for(now) > kLinger) {
      close_now("the client did not read the server's last response");
    } else if (now < hub_->long_reads.wanted_until && output_.stalled_for(now) > env::ClientLimits().stall_timeout) {
      close_now("the client has stopped reading, and the server needs the memory that the unsent responses occupy",
                log::Level::info);
    }
    return env::Progress::blocked;
  }
  if (withholds_output(now)) return env::Progress::blocked;
  if (output_.send_piece(budget) == LongAnswer::Left::lost) {
    close_now("the replica loaded a snapshot while this response was being sent");
  }
  return env::done_if(!output_.has_long_answer());
}

// --- heartbeats and deadlines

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

void Connection::watch_deadline() {
  if (!std::exchange(deadline_watched_, true)) host_->has_deadline(this);
}

bool Connection::check_deadlines(Instant now) {
  const bool waits = !is_closed() && stream_->waits_for_memory();
  if (waits) {  // C6
    handshake_.restart_deadline(now);
    input_.restart_deadline(now);
    if (is_established()) touch_session(now);
  }
  const bool lacks_master = is_established() && !client_.read_only && !parts_at_ && hub_->replica.waiting_for_master();
  if (is_greeting() && handshake_.has_timed_out(now)) {
    close_now("timed out waiting for the connect request", log::Level::info);
  } else if (input_.has_timed_out(now, hub_->settings.limits.partial_frame_timeout)) {
    close_now("timed out waiting for the rest of a request", log::Level::info);
  } else if (parts_at_ && now >= *parts_at_) {
    finish("this replica has left the cell");
  } else if (is_in_doubt(now) && heartbeats_.must_close(now)) {
    close_now("the session may expire soon: the master has confirmed no recent heartbeat of this client",
              log::Level::info);
  } else if (lacks_master && !waits_for_master()) {
    close_now("this replica has had no master for a third of the session timeout", log::Level::info);
  }
  deadline_watched_ = !is_closed() && (is_greeting() || input_.has_deadline() || parts_at_ || waits || lacks_master ||
                                       is_in_doubt(now));
  return deadline_watched_;
}

bool Connection::waits_for_master() {
  const auto waited = hub_->replica.waiting_for_master();
  if (!waited || *waited >= client_.master_timeout || !is_established() || client_.read_only) return false;
  watch_deadline();
  return true;
}

void Connection::part() {
  parts_at_ = hub_->clock.now() + kPartingTime;
  watch_deadline();
}

// --- the end

void Connection::finish(std::string_view reason) {
  if (is_closed()) return;
  log::debug("zookeeper", "closing a connection", {{"client", to_string(peer())}, {"reason", reason}});
  hub_->delivery.catch_up(client_.number);
  flush(/*is_last=*/true);
  if (is_closed()) return;
  leave(State::closing);
  output_.close_after_writes();
  if (!output_.has_long_answer()) return;
  stream_->pause_reading();
  start_work();
}

void Connection::close_now(std::string_view reason, log::Level level) {
  if (state_ == State::gone) return;
  const bool wanted = level != log::Level::debug || log::enabled(level);
  const auto left_out = level == log::Level::debug ? std::optional<uint64_t>(0)
                                                   : hub_->refusals.admit(Refusal::connection, hub_->clock.now());
  if (wanted && left_out) {
    log::write(level, "zookeeper", "closed a connection",
               {{"client", to_string(peer())},
                {"session", fmt::format("{:#x}", static_cast<uint64_t>(client_.session.value))},
                {"reason", reason},
                {"left_out", *left_out}});
  }
  if (level != log::Level::debug) ++hub_->statistics.connections_dropped;
  tell_end(reason);
  leave(State::gone);
  hub_->jobs.charge(2 * cost::kUpdate);
  output_.discard();
  host_->gone(this);
}

void Connection::silence() {
  CONCLAVE_ASSERT(!is_closed());
  enter(is_established() ? State::silenced_session : State::silenced);
  handshake_.abandon();
  if (pipeline_ != nullptr) pipeline_->abandon();
}

void Connection::on_closed(const Error& reason) {
  const bool is_dropped = reason.kind == ErrorKind::limit && !is_greeting();
  close_now(reason.message, is_dropped ? log::Level::info : log::Level::debug);
}

void Connection::tell_end(std::string_view why) const {
  const bool has_session = is_established() || state_ == State::silenced_session;
  if (!has_session || is_closing_session() || !hub_->settings.connection_ended) return;
  hub_->settings.connection_ended(client_.session, to_string(peer()), why);
}

void Connection::enter(State next) {
  CONCLAVE_ASSERT(next > state_);
  state_ = next;
}

void Connection::leave(State next) {
  enter(next);
  handshake_.abandon();
  input_.cancel_deadline();
  if (pipeline_ != nullptr) pipeline_->abandon();
  if (throttle_ != nullptr) throttle_->abandon();
  hub_->delivery.forget(client_.number);
  hub_->followers.remove(client_.number);
}

}  // namespace conclave::frontend::zookeeper
