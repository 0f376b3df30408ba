// One client connection. Its Input passes frames to the Handshake and then to the session's Pipeline, and its Output
// sends what these write. This class decides when input and output wait, and when the connection ends. Loop thread
// only.
//
//   C1  Before the session is established, only four-letter words are answered.
//   C3  Once a connection has ended, no watch, session entry or completion leads to it.
//   C6  A client that waits for memory keeps its session, and no deadline runs for it.
//   C7  Output waits, and the connection closes, before the session can expire at the master (heartbeats.h).
//
// Its parts have these invariants: Output C2 and C5, Handshake C4, Input C8 and C9.
//
// A connection ends in one of two ways: finish() first sends what was written, and close_now() does not. Its state only
// moves forward, in the order of State.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "absl/container/btree_map.h"
#include "base/log.h"
#include "env/clients/client_stream.h"
#include "env/jobs.h"
#include "frontend/zookeeper/connection/handshake.h"
#include "frontend/zookeeper/connection/input.h"
#include "frontend/zookeeper/connection/output.h"
#include "frontend/zookeeper/heartbeats.h"
#include "frontend/zookeeper/hub.h"
#include "frontend/zookeeper/requests/pipeline.h"

namespace conclave::frontend::zookeeper {

class Connection;
class Throttle;

// What a connection asks of the server.
class ConnectionHost {
 public:
  virtual ~ConnectionHost() = default;
  // The session's client is on this connection now; another one of this server that had it must go.
  virtual void holds_session(Connection* connection) = 0;
  // flush_as_asked() is to be called soon.
  virtual void needs_flush(Connection* connection) = 0;
  // ask_for_flush() is to be called when the master has confirmed more heartbeats.
  virtual void awaits_confirmation(Connection* connection) = 0;
  // check_deadlines() is to be called now and then, until it returns false.
  virtual void has_deadline(Connection* connection) = 0;
  // Nothing of it is needed any more; destroy it after this turn.
  virtual void gone(Connection* connection) = 0;
  // The answer to a four-letter word; null for an unknown word.
  virtual std::unique_ptr<LongAnswer> four_letter_word(std::string_view word, BytesView argument,
                                                       const Connection& asked) = 0;
  // Returns false if the connection is one of those that are reserved for operators, and counts the refusal.
  virtual bool admits_application(const Connection& connection) = 0;
  // Is this server in read-only mode now?
  virtual bool read_only_mode() const = 0;
};

class Connection final : public env::StreamHandler,
                         private HandshakeHost,
                         private PipelineHost,
                         private env::ClientHoldings {
 public:
  // `number` is its watcher id. `proved`: by its client, besides its address. Call start afterwards.
  Connection(Hub* hub, ConnectionHost* host, WatcherId number, std::unique_ptr<env::Stream> stream,
             const state::Identities& proved);
  ~Connection() override;

  void start();
  void on_data(BytesView bytes) override;
  bool on_data_end() override { return state_ == State::closing && output_.has_long_answer(); }
  void on_closed(const Error& reason) override;

  // Returns the bytes that were waiting.
  size_t flush_as_asked();
  // Prefetches for flush_as_asked() of these three, which get their turns in this order.
  static void prefetch_for_flush(const Connection& next, const Connection& soon, const Connection& later);
  bool has_asked_for_flush() const { return flush_asked_; }
  // Deadlines of connect, of partial frames, of heartbeats, and of clients of a replica that has left the cell. False:
  // there is none at present.
  bool check_deadlines(Instant now);
  // Returns whether the connection stays open although the replica has no master, and sets its deadline if so. It stays
  // for a third of its session timeout, which leaves the client two thirds to find another replica.
  bool waits_for_master();
  // Sends a whole frame that answers no request. REQUIRES: it is established.
  void send_event(BytesView frame);
  // The same if more events may follow in later turns: a few kilobytes leave together. True: ask_for_flush() must
  // follow after the last one.
  [[nodiscard]] bool gather_event(BytesView frame);
  void ask_for_flush();

  // The session is over: what was written still leaves.
  void finish_expired() {
    if (is_established()) tell_end({});
    finish("the session is closed or expired");
  }
  // Tells the client nothing; it finds the connection closed. `reason` is logged if `level` is not debug.
  void close_now(std::string_view reason, log::Level level = log::Level::debug) override;
  // It takes and sends nothing more, which is cheap enough to do for all connections at once. close_now() must follow.
  void silence();

  WatcherId number() const { return client_.number; }
  SessionId session() const { return client_.session; }
  const state::Identities& identities() const { return client_.identities; }
  bool marks_ephemerals() const { return client_.marks_ephemerals; }
  // Its client has not asked for a session yet.
  bool is_greeting() const { return state_ == State::connecting && handshake_.is_greeting(); }
  bool is_established() const { return state_ == State::established; }
  bool is_closed() const { return state_ >= State::closing; }
  // A long answer is being prepared or sent.
  bool is_answering() const { return output_.has_long_answer() || (pipeline_ != nullptr && pipeline_->is_reading()); }
  // This replica has left the cell, and the client has a moment to read that.
  bool is_parting() const { return parts_at_.has_value(); }
  bool is_local() const { return client_.local; }
  bool is_read_only() const { return client_.read_only; }
  bool is_encrypted() const { return stream_->encrypted(); }
  std::string certified_subject() const { return stream_->certified_subject(); }
  // The client asked for its session to be closed; the reply is still to come.
  bool is_closing_session() const { return pipeline_ != nullptr && pipeline_->closing(); }
  int64_t timeout_ms() const { return handshake_.timeout_ms(); }
  size_t outstanding() const { return pipeline_ ? pipeline_->outstanding() : 0; }
  // Bytes of the client that wait: in requests unanswered, or in frames not looked at yet.
  size_t unread_bytes() const { return input_.bytes() + (pipeline_ ? pipeline_->queued_bytes() : 0); }
  // Bytes for the client that have not left.
  size_t unsent_bytes() const { return output_.unsent_bytes(); }
  const env::Address& peer() const { return stream_->peer(); }
  const ConnectionStatistics& statistics() const { return statistics_; }
  void reset_statistics() { statistics_.reset(); }

 private:
  enum class State : uint8_t {
    connecting,
    established,
    closing,           // What was written is still leaving.
    silenced,          // It was connecting, and waits for close_now().
    silenced_session,  // It was established, and waits for close_now().
    gone,
  };

  // HandshakeHost
  bool admits_application() override { return host_->admits_application(*this); }
  bool read_only_mode() const override { return host_->read_only_mode(); }
  void holds_session() override { host_->holds_session(this); }
  void on_granted() override;
  void on_expired() override;

  // PipelineHost
  Bytes* output() override {
    hub_->delivery.catch_up(client_.number);
    return output_.buffer();
  }
  size_t room(bool recheck) override;
  bool lacks_memory() const override { return output_.lacks_memory(); }
  void answered_by(std::unique_ptr<LongAnswer> rest) override { output_.add_long_answer(std::move(rest)); }
  void progressed() override;
  void part() override;
  void finish(std::string_view reason) override;
  void drop(std::string_view reason) override { close_now(reason, log::Level::info); }

  // env::ClientHoldings
  size_t held_bytes() const override { return is_closed() ? 0 : input_.bytes(); }
  std::optional<size_t> expected_bytes() const override { return input_.expected_bytes(); }
  size_t queued_bytes() const override;

  Input::Taken on_frame(BytesView message, Instant now);
  void on_fault(const FrameFault& fault, BytesView bytes);
  void respond(bool is_granted);
  // Appends the watch events that are due. Returns false if some have to wait, and with them the next request.
  bool catches_up() { return hub_->delivery.try_catch_up(client_.number, output_.lacks_memory()); }
  bool pipeline_has_room() const { return is_established() && !pipeline_->closing() && !pipeline_->full(); }
  // May the pipeline or the throttle be given another request?
  bool takes_requests() const;
  // Passes on the requests that have waited for their tenant, as far as there is room.
  void pass_waiting();
  // Handles the frames that were held back, as far as there is room.
  void resume_frames();
  // Pauses or resumes the stream.
  void settle_reading();

  // Writes the output to the stream; drops the client if events pile up that it does not read.
  void flush(bool is_last = false);
  // Has work() called until nothing waits.
  void start_work();
  env::Progress work(Budget& budget);
  env::Progress send_long_answers(Budget& budget);

  void touch_session(Instant now);
  // Returns true if the session depends on the master, which has confirmed no recent heartbeat of it.
  bool is_in_doubt(Instant now);
  // Returns true if output has to wait (C7), and arranges for another flush in that case.
  bool withholds_output(Instant now);
  void watch_deadline();

  void enter(State next);
  // Removes everything that leads to this connection (C3).
  void leave(State next);
  // Of an established connection, as Settings::connection_ended has it.
  void tell_end(std::string_view why) const;

  Hub* hub_;
  ConnectionHost* host_;
  std::unique_ptr<env::ClientStream> stream_;
  Client client_;
  ConnectionStatistics statistics_;
  Heartbeats heartbeats_;
  Handshake handshake_{*hub_, *this, *stream_, client_};
  Input input_{*stream_, hub_->settings.limits.first_frame_bytes_max};
  std::unique_ptr<Pipeline> pipeline_;  // It exists once the session is established.
  std::unique_ptr<Throttle> throttle_;  // It comes before the pipeline, if the server has tenants.
  Output output_{*hub_, *stream_, client_};
  std::optional<env::Job> job_;
  std::optional<Instant> parts_at_;
  State state_ = State::connecting;
  bool is_working_ = false;
  bool flush_asked_ = false;
  bool deadline_watched_ = false;
};

using Connections = absl::btree_map<WatcherId, std::unique_ptr<Connection>>;

// Returns the first connection after `*number` and moves that to it, or returns null.
inline Connection* next_connection(const Connections& all, WatcherId* number) {
  const auto next = all.upper_bound(*number);
  if (next == all.end()) return nullptr;
  *number = next->first;
  return next->second.get();
}

// Returns null if the watcher's connection is closed, and its watches are being removed.
inline Connection* find_watcher(const Connections& all, WatcherId watcher) {
  const auto found = all.find(watcher);
  return found != all.end() && found->second->is_established() ? found->second.get() : nullptr;
}

}  // namespace conclave::frontend::zookeeper
