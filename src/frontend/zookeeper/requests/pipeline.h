// The requests of one established session on one connection: what is waiting, and the order in which replies leave.
// Loop thread only.
//
// Invariants:
//   P1  Replies leave in the order of requests (ZK-12); only auth and sasl are answered at once, as in ZooKeeper, and
//       pings while a tenant's requests wait (throttle.h). While a Kerberos ticket is being read, all later requests of
//       the client wait.
//   P2  A write goes to the replica when it arrives; the replica keeps a session's order. A read runs when everything
//       before it has completed: it sees the session's own earlier writes and, since the replica completes a write
//       before it applies the next one, none of its later ones. A sync completes independently of later writes: these
//       are held here until the sync and the reads after it are answered.
//   P3  A watch event reaches the output before the reply that shows the change (ZK-07): both are appended to the same
//       output, the replica reports a change before it completes the write, and PipelineHost::output() first delivers
//       the events that still wait.
//   P4  The zxid of reply headers never goes back.
//   P5  A long read (long_read.h) is prepared in slices only if no request is queued after it, and none is taken until
//       it is answered. The pipeline is full while the queued ones weigh more than a turn can do at once.
//   P6  A long multi is decoded in slices, and no request is taken meanwhile. Its reply is written in slices too.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/codec/frame.h"
#include "base/time.h"
#include "frontend/zookeeper/authentication.h"
#include "frontend/zookeeper/hub.h"
#include "frontend/zookeeper/requests/backup.h"
#include "frontend/zookeeper/requests/long_read.h"
#include "frontend/zookeeper/requests/pending_requests.h"
#include "frontend/zookeeper/requests/reads.h"
#include "frontend/zookeeper/requests/translate.h"

namespace conclave::tenants {
class Tenancy;
}

namespace conclave::frontend::zookeeper {

// The client that sends the requests.
struct Client {
  WatcherId number = 0;  // of the connection
  SessionId session;
  Bytes password;
  Duration master_timeout;        // for which the connection and its requests wait for a master
  bool local = false;             // known to this replica only
  bool read_only = false;         // connected in read-only mode
  bool marks_ephemerals = false;  // see wire::kMarkEphemerals
  state::Identities identities;
  tenants::Tenancy* tenancy = nullptr;  // null: the server has no tenants
};

// What the pipeline asks of its connection. None of these destroys the pipeline before the call into it returns.
class PipelineHost {
 public:
  virtual ~PipelineHost() = default;
  // Where replies are appended, after all watch events so far.
  virtual Bytes* output() = 0;
  // How many more bytes the output should take. `recheck`: memory may have become short since the last input.
  virtual size_t room(bool recheck) = 0;
  // Memory was short at the last input, or at the last recheck.
  virtual bool lacks_memory() const = 0;
  // The output ends with the head of an answer, and this is the rest.
  virtual void answered_by(std::unique_ptr<LongAnswer> rest) = 0;
  // Something was appended, or room was made, outside on_request.
  virtual void progressed() = 0;
  // This replica has left the cell: the client may read for a moment, then send what is in the output and close.
  virtual void part() = 0;
  // Send what is in the output, then close.
  virtual void finish(std::string_view reason) = 0;
  // Close without sending more.
  virtual void drop(std::string_view reason) = 0;
};

class Pipeline final : private WatchPort {
 public:
  Pipeline(Hub* hub, Client* client, ConnectionStatistics* statistics, PipelineHost* host);
  ~Pipeline() override;
  Pipeline(const Pipeline&) = delete;
  Pipeline& operator=(const Pipeline&) = delete;

  // One frame of the client. Unless `refused` is ok, that is the answer.
  void on_request(BytesView message, Instant received, wire::ErrorCode refused = wire::ErrorCode::ok);
  // Answers a ping ahead of all other requests.
  void answer_ping_now() {
    put_reply(wire::OpCode::ping, hub_->clock.now(), {.xid = wire::kXidPing, .zxid = reply_zxid(Zxid())});
  }
  // The connection takes no more requests until this is false again.
  bool full() const;
  // The client asked to close its session: what comes after is not looked at.
  bool closing() const { return closing_; }
  // The connection is closed: submits and answers nothing more.
  void abandon() {
    closed_ = true;
    take_reading();
    take_decoding();
  }
  // A long read is being prepared or a long multi decoded, and continue_read() must be called until that is done.
  bool is_reading() const { return reading_ != nullptr || decoding_ != nullptr; }
  env::Progress continue_read(Budget& budget);
  size_t outstanding() const { return pending_.size(); }
  size_t queued_bytes() const { return pending_.bytes(); }

 private:
  // Keeps completions that outlive the pipeline from touching it (pipeline_link.h).
  struct Link;
  class LinkRef;
  struct Reading {
    PendingRequest request;
    std::unique_ptr<LongRead> read;
  };
  struct Decoding {
    wire::RequestHeader header;
    Instant received;
    Bytes body;
    wire::Reader counting{body};  // A first pass counts the operations, since a large vector takes long to grow.
    size_t operations = 0;
    bool is_counted = false;
    wire::Reader in{body};
    Write write{.body = state::MultiRequest()};
  };
  static constexpr size_t kLongMultiBytes = 64 << 10;
  static constexpr size_t kLongMultiResults = 1000;

  // WatchPort
  bool watch(std::string_view path, WatchTable table) override;
  bool watch_persistent(std::string_view path, PersistentMode mode) override;
  bool watches(std::string_view path, WatchScope scope) const override;
  bool unwatch(std::string_view path, WatchScope scope) override;
  std::optional<CellId> follow(std::string_view path) override;
  void notify(WatchEvent event, std::string_view path) override;

  tenants::Tenant* tenant_of(std::string_view path) const;

  // Ready, and without what only some requests have.
  static PendingRequest pending_of(const wire::RequestHeader& header, BytesView body, Instant received);
  // logins.cc: who is who.
  void authenticate_now(int32_t xid, wire::Reader* in, Instant received);
  void answer_sasl_now(int32_t xid, wire::Reader* in, Instant received);
  void answer_sasl(int32_t xid, Instant received, const Result<sasl::Answer>& answer);
  void refuse_stranger(const wire::RequestHeader& header, Instant received);
  void end_refused_login(std::string_view scheme, std::string_view reason);
  void record_login(wire::ErrorCode code);
  // Answers now if nothing is before it, else queues.
  void answer_or_queue(const wire::RequestHeader& header, wire::ErrorCode refused, BytesView body, Instant received);
  // reconfig.cc: other members, this replica perhaps not among them.
  void start_reconfig(const wire::RequestHeader& header, BytesView body, Instant received);
  void start_cell_change(const wire::RequestHeader& header, BytesView body, Instant received);
  wire::ErrorCode first_fault(wire::ErrorCode refused, BytesView body) const;
  void answer_last(const PendingRequest& pending);
  bool answer_parting(const PendingRequest& pending, BytesView body);
  void start_write(const wire::RequestHeader& header, wire::Reader* in, BytesView body, Instant received);
  void submit_write(const wire::RequestHeader& header, Write* write, BytesView body, Instant received);
  // long_multi.cc
  void start_long_multi(const wire::RequestHeader& header, BytesView body, Instant received);
  env::Progress continue_decoding(Budget& budget);
  std::unique_ptr<Decoding> take_decoding();
  void answer_long_multi(PendingRequest& pending);
  void start_sync(const wire::RequestHeader& header, BytesView body, Instant received);
  void start_backup(const wire::RequestHeader& header, BytesView body, Instant received);
  void start_close(const wire::RequestHeader& header, Instant received);
  wire::ErrorCode prepare_local(const Write& write);
  void upgrade_session();
  // Queues a write and submits it, or holds it if a sync is before it.
  void submit(PendingRequest&& pending, state::Request request);
  // Queues a request that the replica will complete; returns its number.
  uint64_t expect(PendingRequest&& pending);
  void on_complete(uint64_t number, replica::Reply reply);
  void drain();
  void answer(const PendingRequest& pending);
  void answer_read(const PendingRequest& pending, BytesView body);
  // `prepared`: null unless it is a long read.
  void reply_to_read(const PendingRequest& pending, BytesView body, std::unique_ptr<LongRead> prepared);
  ReadContext read_context() {
    return {.state = hub_->replica.state(),
            .identities = client_->identities,
            .who = hub_->rights_of(client_->identities),
            .session = client_->session,
            .room = host_->room(/*recheck=*/false),
            .release = hub_->settings.release,
            .marks_ephemerals = client_->marks_ephemerals,
            .standalone_enabled = hub_->settings.standalone_enabled,
            .watches = *this};
  }
  // long_reads.cc
  void start_long_read(const PendingRequest& pending, BytesView body);
  std::unique_ptr<Reading> take_reading();
  bool drop_if_unknown(const PendingRequest& pending);
  void answer_write(const PendingRequest& pending);
  // `body`: of the answer, if it is known already.
  void send_header(const PendingRequest& pending, wire::ErrorCode error, BytesView body = {});
  // A reply that is no part of the order: its zxid is not the last applied and mntr's latencies omit it.
  template <class... Body>
  void put_reply(wire::OpCode op, Instant received, const wire::ReplyHeader& header, const Body&... body) {
    FrameWriter frame(host_->output());
    wire::Writer writer(host_->output());
    writer.put(header);
    (writer.put(body), ...);
    frame.finish();
    ++hub_->statistics.sent;
    ++statistics_->sent;
    count_call(op, header.error, received);
  }
  // counting.cc
  void replied(const PendingRequest& pending, wire::ErrorCode result, size_t frame_bytes);
  void count_call(wire::OpCode op, wire::ErrorCode result, Instant received);
  void count_unanswered();

  Zxid reply_zxid(Zxid at_least);
  replica::Completion completion(uint64_t number);

  Hub* hub_;
  Client* client_;
  ConnectionStatistics* statistics_;
  PipelineHost* host_;
  Link* link_;
  PendingRequests pending_;
  Backup backup_;
  SaslLogin sasl_;
  bool logging_in_ = false;    // by a token that is not answered yet
  size_t identity_bytes_ = 0;  // of those that auth requests have added
  std::unique_ptr<Reading> reading_;
  std::unique_ptr<Decoding> decoding_;
  struct NewMembers {
    std::string text;
    wire::Stat stat;
  };
  std::unique_ptr<NewMembers> parting_;  // what the client was told last; null: this replica is a member
  Zxid zxid_sent_;
  bool closing_ = false;
  bool closed_ = false;  // finish, drop or abandon was called
};

}  // namespace conclave::frontend::zookeeper
