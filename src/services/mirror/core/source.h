// The source of a mirror: keeps its subtree in memory, and reports each exact state of it. After a lost connection it
// reads everything again, on a new session: a server that is behind what a session has seen would refuse that one for
// ever. Loop thread only.
#pragma once

#include <functional>
#include <memory>

#include "client/subtree/nodes.h"
#include "services/mirror/core/acl/readers.h"
#include "services/mirror/core/changes.h"
#include "services/mirror/core/options.h"
#include "services/mirror/core/record.h"

namespace conclave::mirror {

class Source {
 public:
  // None of these may destroy the source.
  struct Listener {
    std::function<void(Changed changed)> on_state;
    std::function<void()> on_gap;           // what changes until the next state is not reported
    std::function<void(Error)> on_failure;  // it has stopped for good
  };

  Source(const World& world, const Options& options, Listener listener);
  ~Source();
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

  // Call it about once a second.
  void tick();
  // Ends the session, and reports nothing more.
  void close(Task done);
  // Until resume() or a gap, no state is reported, and nodes(), groups() and zxid() stay valid and unchanged.
  // REQUIRES: exact().
  void pause();
  void resume();

  // nodes() is a state that the source had.
  bool exact() const;
  // REQUIRES for these four: exact().
  const subtree::TreeNodes& nodes() const;
  const GroupMembers& groups() const;  // that may read these nodes
  Zxid zxid() const;
  // Origins, cell and zxid of that state. REQUIRES also: it has the top node.
  Record position() const;
  // Why no state has come for a while.
  const Trouble& trouble() const { return trouble_; }

 private:
  struct Connection;

  void connect();
  void on_session(client::SessionState state);
  void read_upstream(const client::Outcome<client::Children>& mirrors);
  void read();
  void on_read();
  void on_groups();
  void on_exact();
  void on_refused(client::ErrorCode error, const std::string& if_denied);
  void reconnect(Duration pause);

  const World world_;
  const Options& options_;
  const Listener listener_;
  std::unique_ptr<Connection> connection_;  // null: between two
  std::unique_ptr<Connection> closing_;
  bool by_watch_;
  Duration pause_;    // after the next refusal
  Instant exact_at_;  // when it last was
  Trouble trouble_;
  env::TimerId timer_ = 0;
};

}  // namespace conclave::mirror
