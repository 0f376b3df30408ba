// One client connection: splits the stream into frames, makes or resumes the session, then passes requests to the
// pipeline. Also limits a connection's cost: deadlines, pausing, unsent bytes. Loop thread only.
//
// Invariants:
//   C1  Before the session is established, only four-letter words are answered.
//   C2  Bytes appended to the output during one turn of the loop leave in one write.
//   C3  After close nothing of this connection is reachable: watches, session entry, completions.
//   C4  Before a session is resumed, an older connection that has it here is closed: all of its requests were submitted
//       before the request to resume.
//   C5  Answers are sent completely, however long; while the client has much left to read, no more requests are
//       accepted. Long answers are made while the client reads them; later replies and events wait behind them.
//   C6  A client that waits for memory keeps its session, and no deadline runs for it.
//   C7  Output waits, and the connection closes, before the session can expire at the master (heartbeats.h).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "absl/container/btree_map.h"
#include "base/codec/frame.h"
#include "base/log.h"
#include "env/clients/client_stream.h"
#include "env/jobs.h"
#include "frontend/zookeeper/answers/send_queue.h"
#include "frontend/zookeeper/frame_ends.h"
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

class Connection final : public env::StreamHandler, private PipelineHost, private env::ClientHoldings {
 public:
  // `number` is its watcher id. `proved`: by its client, besides its address. Call start afterwards.
  Connection(Hub* hub, ConnectionHost* host, WatcherId number, std::unique_ptr<env::Stream> stream,
             const state::Identities& proved);
  ~Connection() override;

  void start();
  void on_data(BytesView bytes) override;
  bool on_data_end() override { return state_ == State::closing && long_ != nullptr; }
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
    tell_end({});
    finish("the session is closed or expired");
  }
  // Tells the client nothing; it finds the connection closed. `reason` is logged if `level` is not debug.
  void close_now(std::string_view reason, log::Level level = log::Level::debug);
  // It takes and sends nothing more, which is cheap enough to do for all connections at once. close_now() must follow.
  void silence();

  WatcherId number() const { return client_.number; }
  SessionId session() const { return client_.session; }
  const state::Identities& identities() const { return client_.identities; }
  bool marks_ephemerals() const { return client_.marks_ephemerals; }
  // Its client has not asked for a session yet.
  bool is_greeting() const { return state_ == State::greeting; }
  bool is_established() const { return state_ == State::established; }
  bool is_closed() const { return state_ >= State::closing; }
  // A long answer is being prepared or sent.
  bool is_answering() const { return long_ != nullptr || (pipeline_ != nullptr && pipeline_->is_reading()); }
  // This replica has left the cell, and the client has a moment to read that.
  bool is_parting() const { return parts_at_.has_value(); }
  bool is_local() const { return client_.local; }
  bool is_read_only() const { return client_.read_only; }
  bool is_encrypted() const { return stream_->encrypted(); }
  std::string certified_subject() const { return stream_->certified_subject(); }
  // The client asked for its session to be closed; the reply is still to come.
  bool is_closing_session() const { return pipeline_ != nullptr && pipeline_->closing(); }
  int64_t timeout_ms() const { return timeout_ms_; }
  size_t outstanding() const { return pipeline_ ? pipeline_->outstanding() : 0; }
  // Bytes of the client that wait: in requests unanswered, or in frames not looked at yet.
  size_t unread_bytes() const { return frames_.pending_bytes() + (pipeline_ ? pipeline_->queued_bytes() : 0); }
  // Bytes for the client that have not left.
  size_t unsent_bytes() const { return output_.size() + (long_ ? long_->bytes() : 0) + stream_->unsent_bytes(); }
  const env::Address& peer() const { return stream_->peer(); }
  const ConnectionStatistics& statistics() const { return statistics_; }
  void reset_statistics() { statistics_.reset(); }

 private:
  enum class State : uint8_t {
    greeting,  // the connect request is still to come
    waiting,   // the replica makes or finds the session
    established,
    closing,  // what was written is still leaving
    silenced,
    gone,
  };

  // PipelineHost
  Bytes* output() override {
    hub_->delivery.catch_up(client_.number);
    if (output_.empty()) output_.reserve(usual_output_);
    return &output_;
  }
  size_t room(bool recheck) override;
  bool lacks_memory() const override { return lacks_memory_; }
  void answered_by(std::unique_ptr<LongAnswer> rest) override;
  void progressed() override;
  void part() override;
  void finish(std::string_view reason) override;
  void drop(std::string_view reason) override;

  // env::ClientHoldings
  size_t held_bytes() const override {
    return is_closed() ? 0 : frames_.pending_bytes() + (delayed_frame_ ? delayed_frame_->size() : 0);
  }
  std::optional<size_t> expected_bytes() const override { return frames_.wanted(); }
  size_t queued_bytes() const override;

  bool on_frame(BytesView message);
  bool catches_up() { return hub_->delivery.try_catch_up(client_.number, lacks_memory_); }
  void on_fault(const FrameFault& fault, BytesView bytes);
  void on_connect_request(BytesView message);
  void create_session(const wire::ConnectRequest& request);
  void resume_session(const wire::ConnectRequest& request);
  void resume_local();
  void on_resumed(state::Code code);
  void establish_or_refuse(bool known, int64_t timeout_ms);
  void establish(int64_t timeout_ms);
  void refuse_expired();
  void send_connect_response(const wire::ConnectResponse& response);
  // Writes the output to the stream; drops the client if events pile up that it does not read.
  void flush(bool is_last = false);
  void give(Bytes bytes);
  void check_memory();
  // The client has much left to read.
  bool is_congested() const { return long_ != nullptr || output_.size() + stream_->unsent_bytes() > unsent_max_; }
  // Has work() called until nothing waits.
  void start_work();
  env::Progress work(Budget& budget);
  env::Progress send_long_answers(Budget& budget);
  void note_reading(Budget& budget);
  void touch_session(Instant now);
  // Returns true if the session depends on the master, which has confirmed no recent heartbeat of it.
  bool is_in_doubt(Instant now);
  // Returns true if output has to wait (C7), and arranges for another flush in that case.
  bool withholds_output(Instant now);
  // Cuts and handles what the reader held back; pauses or resumes the stream.
  void resume_frames();
  // Passes on the requests that have waited for their tenant, as far as there is room.
  void pass_waiting();
  // May the pipeline or the throttle be given another request?
  bool takes_requests() const;
  void settle_reading();
  void leave(State next);
  // Of an established connection, as Settings::connection_ended has it.
  void tell_end(std::string_view why) const;
  void watch_deadline();

  Hub* hub_;
  ConnectionHost* host_;
  std::unique_ptr<env::ClientStream> stream_;
  // Completions of the handshake hold a weak reference and find null when we are gone.
  std::shared_ptr<Connection*> self_;
  Client client_;
  ConnectionStatistics statistics_;
  Heartbeats heartbeats_;
  FrameReader frames_;
  std::optional<Bytes> delayed_frame_;  // it waits for watch events, and comes before those in `frames_`
  std::unique_ptr<Pipeline> pipeline_;
  std::unique_ptr<Throttle> throttle_;  // before the pipeline; null: the server has no tenants
  Bytes output_;
  size_t usual_output_ = 0;          // The responses of one turn tend to be as long as those of the last.
  std::unique_ptr<SendQueue> long_;  // what goes before the output; null: no long answer is on its way
  std::optional<env::Job> job_;
  size_t unsent_max_ = 0;     // how much may wait for the client; little while memory is short
  size_t events_unread_ = 0;  // bytes of watch events since there was last little for the client to read
  FrameEnds frame_ends_;      // in what the stream was given
  uint64_t given_bytes_ = 0;  // to the stream, and how many of them had left when we last looked
  uint64_t left_bytes_ = 0;
  Instant read_at_;  // when more had left
  State state_ = State::greeting;
  State before_silence_ = State::greeting;
  Instant deadline_;  // greeting: for the connect request
  Instant asked_at_;  // when the connect request arrived
  std::optional<Instant> parts_at_;
  std::optional<Instant> partial_since_;
  Instant now_;  // of the current on_data
  int64_t timeout_ms_ = 0;
  std::optional<bool> client_read_only_;  // as asked for; nullopt: a client that does not know the field
  bool resumed_ = false;                  // the client came with its session
  bool any_frame_ = false;
  bool paused_ = false;
  bool lacks_memory_ = false;
  bool frames_held_ = false;  // the frame reader was stopped
  bool in_on_data_ = false;
  bool flush_asked_ = false;
  bool is_working_ = false;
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
