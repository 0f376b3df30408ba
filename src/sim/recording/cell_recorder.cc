#include "sim/recording/cell_recorder.h"

#include <algorithm>
#include <fmt/format.h>

#include "env/channel.h"
#include "frontend/chubby/server.h"
#include "replica/replica.h"
#include "sim/recording/engine_words.h"
#include "wire/peer/engine_message.h"

namespace conclave::sim {
namespace {

bool is_replica(uint64_t host) {
  return host < World::kFirstClient;
}

}  // namespace

// One replica, over all its lives.
class CellRecorder::Seat final : public replica::EngineObserver, public replica::ReplicaObserver {
 public:
  Seat(CellRecorder& recorder, ReplicaId id) : recorder_(recorder), id_(id), name_(to_string(id)) {}

  void begin_life() { applied_ = Index(); }
  void attach(const replica::ReplicaPort& port) {
    port_ = &port;
    recorder_.locks_.changed(now(), port.state());
  }

  void on_replayed(const consensus::Entry& entry) override { applied_ = entry.index; }
  // What is left of the log; a power cut may have taken some of it.
  void on_recovered(const consensus::Recovered& log, Index /*snapshot*/) override {
    const Index last = log.entries.empty() ? log.snapshot_index : log.entries.back().index;
    if (last < last_) out().cut_log(now(), name_, last.next().value);
    last_ = last;
    applied_ = std::max(applied_, log.snapshot_index);
    if (applied_ != Index()) out().applied(now(), name_, applied_.value);
    recorder_.places_.becomes(now(), id_.value, {.is = "follower"});
  }
  void on_snapshot(Index) override {}

  void on_step(const consensus::Event& event, const consensus::Output& output) override {
    if (const auto* received = std::get_if<consensus::MessageReceived>(&event.body)) {
      recorder_.engine_messages_->taken(now(), received->from, id_, received->message);
    } else if (const auto* persisted = std::get_if<consensus::Persisted>(&event.body)) {
      out().durable(now(), name_, persisted->persist);
    } else if (const auto* installed = std::get_if<consensus::SnapshotInstalled>(&event.body)) {
      out().applied(now(), name_, installed->index.value);
    }
    if (output.persist.number != 0) write(output.persist);
    if (!output.committed.empty()) out().applied(now(), name_, output.committed.back().index.value);
    if (output.role) recorder_.places_.becomes(now(), id_.value, state_of(recorder_.engine_, *output.role));
  }

  void on_applied(const state::Applied&) override { recorder_.locks_.changed(now(), port_->state()); }
  void on_state_replaced() override { recorder_.locks_.changed(now(), port_->state()); }
  void on_serving_changed(bool) override {}

 private:
  recording::Recording& out() { return recorder_.out_; }
  Instant now() const { return recorder_.world_->now(); }

  void write(const consensus::Persist& persist) {
    if (persist.truncate_from) {
      out().cut_log(now(), name_, persist.truncate_from->value);
      last_ = std::min(last_, persist.truncate_from->prev());
    }
    for (const consensus::Entry& entry : persist.entries) {
      out().entry(now(), name_, entry.index.value, entry.ballot ? to_string(entry.ballot) : "", entry_text(entry));
      last_ = std::max(last_, entry.index);
    }
    out().writes(now(), name_, persist.number);
  }

  CellRecorder& recorder_;
  const ReplicaId id_;
  const std::string name_;
  const replica::ReplicaPort* port_ = nullptr;
  Index last_;  // that its log holds
  Index applied_;
};

CellRecorder::CellRecorder(recording::Recording& out)
    : out_(out),
      places_(out),
      locks_(out, places_),
      program_messages_(out, places_,
                        [this](uint32_t program, SessionId session) { locks_.has_session(program, session); }) {}
CellRecorder::~CellRecorder() = default;

void CellRecorder::watch(Cell& cell) {
  if (std::exchange(world_, &cell.world()) == nullptr) listen();
  cells_.push_back(&cell);
  engine_ = static_cast<consensus::EngineKind>(cell.plan().engine);
  name_engine(engine_, out_);
  out_.set("seed", std::to_string(cell.plan().seed));
  engine_messages_.emplace(out_, engine_);
  for (const ReplicaId id : cell.replicas()) {
    places_.add_replica(id);
    if (auto& seat = seats_[id]; seat == nullptr) seat = std::make_unique<Seat>(*this, id);
  }
  cell.set_observer(*this);
}

void CellRecorder::listen() {
  world_->listen_to_peers([this](ReplicaId from, ReplicaId to, BytesView frame) {
    if (cells_.empty() || env::channel_of(frame) != env::Channel::engine) return;
    if (const auto message = wire::peer::decode_engine_message(frame)) {
      engine_messages_->sent(world_->now(), from, to, *message);
    }
  });
  world_->listen_to_connections([this](HostId from, HostId to, uint64_t channel, BytesView bytes) {
    if (!cells_.empty()) program_messages_.sent(world_->now(), from.value, to.value, channel, bytes);
  });
  world_->trace().listen([this](Instant now, std::string_view what, uint64_t a, uint64_t b, uint64_t c) {
    if (!cells_.empty()) on_trace(now, what, a, b, c);
  });
}

void CellRecorder::add_program(uint32_t host, recording::Place place, ProgramMessages::Protocol protocol) {
  places_.add_program(host, std::move(place));
  program_messages_.add(host, protocol);
}

void CellRecorder::finish() {
  out_.set("hash", fmt::format("{:016x}", world_->trace_hash()));
  cells_.clear();
}

replica::EngineObserver& CellRecorder::begin_life(ReplicaId replica) {
  Seat& seat = *seats_.at(replica);
  seat.begin_life();
  return seat;
}

replica::ReplicaObserver& CellRecorder::recovered(ReplicaId replica, const replica::ReplicaPort& port) {
  Seat& seat = *seats_.at(replica);
  seat.attach(port);
  return seat;
}

void CellRecorder::on_trace(Instant now, std::string_view what, uint64_t a, uint64_t b, uint64_t c) {
  if (what == "message") {
    program_messages_.arrived(now, static_cast<uint32_t>(a >> 32), b);
    for (Cell* const cell : cells_) look_at_waiters(*cell);
  } else if (what == "channel broke" || what == "channel ended") {
    program_messages_.ended(now, what == "channel broke" ? b : c);
  } else if (what == "boot") {
    places_.starts(now, static_cast<uint32_t>(a), b > 1);
  } else if (what == "kill" || what == "power cut") {
    places_.ends(now, static_cast<uint32_t>(a), what == "kill" ? "" : "power cut");
    if (is_replica(a)) engine_messages_->lose_all(now, ReplicaId(static_cast<uint8_t>(a)));
    if (queue_host_ == a) locks_.waiting(now, {});
  } else if (what == "paused" || what == "resumed") {
    places_.stands_still(now, static_cast<uint32_t>(a), what == "paused");
  } else if (what == "link cut" || what == "link healed") {
    const std::string* const from = places_.name(static_cast<uint32_t>(a));
    const std::string* const to = places_.name(static_cast<uint32_t>(b));
    if (from != nullptr && to != nullptr) out_.link(now, *from, *to, what == "link cut");
  }
}

// They are in no replicated state. A message arrives outside of all processes: none is in the middle of a change.
void CellRecorder::look_at_waiters(Cell& cell) {
  if (!cell.plan().has_lock_service()) return;
  const auto id = cell.master();
  const auto* const service = id ? cell.lock_service(*id) : nullptr;
  const auto* const master = service == nullptr ? nullptr : service->master();
  if (master == nullptr || !master->ready()) return;
  queue_host_ = id->value;
  locks_.waiting(world_->now(), master->lock_queue().lines());
}

}  // namespace conclave::sim
