// Reads nodes of a tree, hundreds at a time. Loop thread.
//
// A tree that others write is no file that can be copied: while the last nodes are read, the first ones change. So the
// reader can have the cell report what changes. With a watch it reads that again, until there is a moment at which
// nothing is left. What it has then is the state of one transaction, since a client hears of a change before any answer
// that knows it (ZK-07); only access lists change without an event. With the opcode `follow` the reports carry the
// nodes, and it has the state of every transaction from its last answer on.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/alive.h"
#include "client/subtree/nodes.h"
#include "client/zookeeper/client.h"
#include "env/executor.h"
#include "env/jobs.h"

namespace conclave::subtree {

enum class Follow : uint8_t {
  no,
  until_exact,  // by a watch; ends with the first exact state, or without one after kPatience
  // These two go on for as long as the connection lasts, and fail at the first node that may not be read.
  by_watch,
  by_opcode,
};

struct ReadOrder {
  std::vector<std::string> nodes;       // these alone; that one is missing is no error
  std::vector<std::string> subtrees;    // these and all below them, but for /zookeeper, unless it is named
  std::vector<std::string> left_out;    // subtrees within those
  Follow follow = Follow::no;           // REQUIRES otherwise: one subtree, and no `nodes`
  const FileNodes* compared = nullptr;  // if there: data and rights are compared with these, and not kept
  std::function<void(const client::Acl&)> on_acl = nullptr;  // is called with each access list that a node gets
};

// Is the connection or the session gone, so that another one may do better?
bool is_lost(client::ErrorCode error);

class Reader {
 public:
  // How long it follows a tree that never rests, once it has read all of it.
  static constexpr Duration kPatience = Duration::seconds(5);
  static constexpr size_t kQueuedBytesMax = 64 << 20;

  // `done` is called from the loop at the end, and by a reader that goes on also at each exact state. It must not
  // destroy the reader.
  Reader(client::Client& client, env::Executor& executor, std::function<void()> done);
  ~Reader() { executor_.cancel(timer_); }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  void start(const ReadOrder& order);
  // Keeps nodes() and last() unchanged, so that the caller can work on them for several turns of the loop. Changes are
  // queued meanwhile; more than kQueuedBytesMax count as a lost connection. REQUIRES: exact().
  void pause() { is_paused_ = true; }
  // Applies the queued changes in later turns. It reports at least one state, even if nothing has changed.
  void resume();
  bool is_paused() const { return is_paused_; }
  bool has_queued_changes() const { return !queued_.empty(); }

  bool finished() const { return finished_; }
  // Why it has ended before its end.
  const std::optional<client::ErrorCode>& failure() const { return failure_; }
  // The node that it may not read, if the failure is no_auth.
  const std::string& refused() const { return refused_; }
  TreeNodes& nodes() { return nodes_; }
  // That it knows of and has not asked for.
  size_t nodes_waiting() const { return waiting_.size(); }
  // All nodes are as they were at the transaction last().
  bool exact() const { return exact_; }
  // The paths that were created, changed or deleted since the last call.
  std::set<std::string> take_changed() { return std::exchange(changed_, {}); }
  // The id of the cell, with Follow::by_opcode.
  client::FollowedCell cell() const { return cell_; }
  // What the first answer knew, and the last one.
  Zxid first() const { return first_; }
  Zxid last() const { return last_; }

 private:
  struct Wanted {
    std::string path;
    bool with_children = false;
  };

  bool goes_on() const { return follow_ == Follow::by_watch || follow_ == Follow::by_opcode; }
  bool is_left_out(std::string_view path) const;
  void begin();
  size_t requests_max() const;
  void go_on();
  void ask(const Wanted& wanted);
  void on_data(const Wanted& wanted, client::Outcome<client::NodeData> outcome);
  void on_acl(const std::string& path, client::Outcome<client::NodeAcl> outcome);
  void on_children(const std::string& path, const client::Outcome<client::Children>& outcome);
  void on_event(const client::WatchEvent& event);
  void on_changes(client::Changes changes);
  env::Progress catch_up(Budget& budget);
  void apply(client::Changes changes);
  void set_acl(client::Acl acl, TreeNode* node);
  void erase(const std::string& path);
  void hide(const std::string& path);
  // What a request is completed with: `then` hears the answer, unless there is none.
  template <class T, class Then>
  client::Completion<T> answer(Then then);
  void finish(std::optional<client::ErrorCode> failure = std::nullopt);

  client::Client& client_;
  env::Executor& executor_;
  std::function<void()> done_;
  std::function<void(const client::Acl&)> on_acl_;
  TreeNodes nodes_;
  RecentAcls acls_;
  std::deque<client::Changes> queued_;
  size_t queued_bytes_ = 0;
  std::deque<Wanted> waiting_;
  std::set<std::string, std::less<>> missing_;
  std::set<std::string> stale_;  // changed since they were read
  std::set<std::string> changed_;
  size_t under_way_ = 0;  // requests
  size_t answers_ = 0;
  size_t bytes_ = 0;      // of data in them
  std::string followed_;  // the subtree
  std::vector<std::string> left_out_;
  Follow follow_ = Follow::no;
  const FileNodes* compared_ = nullptr;
  bool following_ = false;
  bool is_paused_ = false;
  bool patient_ = true;
  bool finished_ = false;
  bool exact_ = false;
  std::optional<client::ErrorCode> failure_;
  std::string refused_;
  client::FollowedCell cell_;
  Zxid first_;
  Zxid last_;
  env::TimerId timer_ = 0;
  env::Job catch_up_;
  Alive alive_;
};

}  // namespace conclave::subtree
