#include "client/subtree/reader.h"

#include <algorithm>
#include <utility>

#include "client/chubby/cells/marker.h"
#include "state/tree/path.h"
#include "wire/zookeeper/follow.h"

namespace conclave::subtree {
namespace {

constexpr size_t kRequestsMin = 16;
constexpr size_t kRequestsMax = 1000;
constexpr size_t kBytesUnderWay = 16 << 20;

// How many children were ever made here. Clients are told 2 * that - children, in 32 bits.
int64_t next_number(const client::Stat& stat) {
  return (static_cast<uint32_t>(stat.cversion) + static_cast<uint32_t>(stat.num_children)) / 2;
}

void take_stat(const client::Stat& stat, TreeNode* node) {
  node->next_number = next_number(stat);
  node->version = stat.version;
  node->created = stat.czxid;
  node->created_ms = stat.ctime_ms;
  node->written = stat.mzxid;
  node->children_changed = stat.pzxid;
  node->ephemeral = stat.ephemeral_owner != 0;
}

size_t bytes_of(const client::Changes& changes) {
  size_t bytes = sizeof changes;
  for (const client::NodeChange& change : changes.nodes) {
    bytes += sizeof change + change.path.size() + change.data.size() + change.acl.size() * sizeof(client::AclEntry);
  }
  return bytes;
}

}  // namespace

bool is_lost(client::ErrorCode error) {
  using enum client::ErrorCode;
  return error == connection_loss || error == session_expired || error == session_moved || error == operation_timeout;
}

Reader::Reader(client::Client& client, env::Executor& executor, std::function<void()> done)
    : client_(client),
      executor_(executor),
      done_(std::move(done)),
      catch_up_(executor, "applying changes of a subtree", [this](Budget& budget) { return catch_up(budget); }) {}

void Reader::start(const ReadOrder& order) {
  for (const std::string& path : order.nodes) waiting_.push_back({.path = path});
  for (const std::string& path : order.subtrees) waiting_.push_back({.path = path, .with_children = true});
  compared_ = order.compared;
  on_acl_ = order.on_acl;
  left_out_ = order.left_out;
  follow_ = order.follow;
  if (waiting_.empty()) return finish();
  if (follow_ != Follow::no) followed_ = order.subtrees.front();
  if (follow_ != Follow::by_opcode) {
    begin();
    return go_on();
  }
  // Alone: ZooKeeper refuses it at once, ahead of the answers to earlier requests.
  client_.follow(followed_, alive_.guard([this](client::Changes changes) { on_changes(std::move(changes)); }),
                 answer<client::FollowedCell>([this](const client::Outcome<client::FollowedCell>& cell) {
                   if (!cell) return finish(cell.error());
                   cell_ = *cell;
                   begin();
                 }));
}

// Requests take effect in their order. So all is there that was acknowledged before, and no change is missed.
void Reader::begin() {
  const auto answers_count_from_now = [this] { first_ = Zxid(); };
  std::string path = waiting_.front().path == state::kRootPath ? "" : waiting_.front().path;
  path += wire::zookeeper::kMarkEphemerals;
  client_.sync(path, answer<void>([=](const client::Outcome<void>&) { answers_count_from_now(); }));
  if (follow_ == Follow::no || follow_ == Follow::by_opcode) return;
  // Servers before 3.6 do not offer it.
  client_.add_watch(followed_, client::AddWatchMode::persistent_recursive,
                    alive_.guard([this](const client::WatchEvent& event) { on_event(event); }),
                    answer<void>([=, this](const client::Outcome<void>& set) {
                      if (!set && goes_on()) return finish(set.error());
                      following_ = set.has_value();
                      answers_count_from_now();
                    }));
}

bool Reader::is_left_out(std::string_view path) const {
  return (followed_ == state::kRootPath && state::within(path, state::kZooKeeperPath)) ||
         std::ranges::any_of(left_out_, [&](const std::string& top) { return state::within(path, top); });
}

// A server keeps its answers until they are taken: only a few under way, then more, if they are short.
size_t Reader::requests_max() const {
  return std::min({kRequestsMax, kRequestsMin + answers_, kRequestsMin + kBytesUnderWay * answers_ / (bytes_ + 1)});
}

void Reader::go_on() {
  if (finished_ || is_paused_) return;
  exact_ = false;
  while (under_way_ < requests_max() && !waiting_.empty()) {
    const Wanted next = std::move(waiting_.front());
    waiting_.pop_front();
    if (missing_.contains(state::parent_path(next.path))) {
      missing_.insert(next.path);
    } else {
      ask(next);
    }
  }
  if (!waiting_.empty()) return;
  if (timer_ == 0 && !goes_on()) timer_ = executor_.schedule(kPatience, [this] { patient_ = false; });
  // The children of a node that was made meanwhile are told by events of their own.
  while (under_way_ < requests_max() && patient_ && !stale_.empty()) {
    ask({.path = std::move(stale_.extract(stale_.begin()).value())});
  }
  if (under_way_ > 0) return;
  if (!goes_on()) return finish();
  missing_.clear();
  exact_ = true;
  done_();
}

void Reader::ask(const Wanted& wanted) {
  client_.get(wanted.path, nullptr, answer<client::NodeData>([this, wanted](client::Outcome<client::NodeData> data) {
                on_data(wanted, std::move(data));
              }));
  client_.get_acl(wanted.path,
                  answer<client::NodeAcl>([this, path = wanted.path](client::Outcome<client::NodeAcl> acl) {
                    on_acl(path, std::move(acl));
                  }));
}

void Reader::on_data(const Wanted& wanted, client::Outcome<client::NodeData> outcome) {
  if (!outcome && outcome.error() == client::ErrorCode::no_node) {
    erase(wanted.path);
    missing_.insert(wanted.path);
    return;
  }
  if (!outcome) return hide(wanted.path);
  TreeNode& node = nodes_[wanted.path];
  bytes_ += outcome->data.size();
  node.is_marker = chubby::is_marker(outcome->data);
  if (compared_ == nullptr) {
    node.data = std::move(outcome->data);
  } else if (const auto other = compared_->find(wanted.path); other != compared_->end()) {
    node.same_data = outcome->data == other->second.data;
  }
  take_stat(outcome->stat, &node);
  if (!wanted.with_children || outcome->stat.num_children == 0) return;
  client_.children(
      wanted.path, nullptr,
      answer<client::Children>([this, path = wanted.path](const client::Outcome<client::Children>& children) {
        on_children(path, children);
      }));
}

void Reader::on_acl(const std::string& path, client::Outcome<client::NodeAcl> outcome) {
  const auto node = nodes_.find(path);
  if (node == nodes_.end()) return;  // if it was made since its data was asked for, an event says so
  if (outcome && compared_ == nullptr) {
    set_acl(std::move(outcome->acl), &node->second);
  } else if (outcome) {
    const auto other = compared_->find(path);
    node->second.same_acl = other != compared_->end() && outcome->acl == other->second.acl;
  } else if (outcome.error() == client::ErrorCode::no_node) {
    erase(path);
  } else {
    hide(path);
  }
}

void Reader::on_children(const std::string& path, const client::Outcome<client::Children>& outcome) {
  if (!outcome && outcome.error() == client::ErrorCode::no_node) return;
  if (!outcome) return hide(path);
  const std::string above = path == state::kRootPath ? "" : path;
  for (const std::string& name : outcome->names) {
    std::string child = above + "/";
    child += name;
    if (name.empty() || name.contains('/') || !state::valid_path(child))
      return finish(client::ErrorCode::marshalling_error);
    if (child == state::kZooKeeperPath || is_left_out(child)) continue;
    waiting_.push_back({.path = std::move(child), .with_children = true});
  }
}

void Reader::on_event(const client::WatchEvent& event) {
  if (event.type == client::EventType::none || is_left_out(event.path)) return;
  stale_.insert(event.path);
  if (goes_on()) {
    changed_.insert(event.path);
  } else if (event.type == client::EventType::node_created && event.path != followed_) {
    stale_.emplace(state::parent_path(event.path));  // it has given out a number, of which no event tells
  }
  go_on();
}

void Reader::on_changes(client::Changes changes) {
  if (finished_) return;
  if (!is_paused_ && queued_.empty()) return apply(std::move(changes));
  queued_bytes_ += bytes_of(changes);
  queued_.push_back(std::move(changes));
  if (queued_bytes_ > kQueuedBytesMax) finish(client::ErrorCode::connection_loss);
}

void Reader::resume() {
  if (std::exchange(is_paused_, false)) catch_up_.wake();
}

env::Progress Reader::catch_up(Budget& budget) {
  if (queued_.empty()) go_on();
  while (!queued_.empty() && !is_paused_ && !finished_) {
    if (budget.is_spent()) return env::Progress::more;
    client::Changes changes = std::move(queued_.front());
    queued_.pop_front();
    queued_bytes_ -= bytes_of(changes);
    budget.spend(changes.nodes.size() * cost::kUpdate);
    apply(std::move(changes));
  }
  return env::Progress::done;
}

void Reader::apply(client::Changes changes) {
  last_ = changes.zxid;
  for (client::NodeChange& change : changes.nodes) {
    if (!state::valid_path(change.path) || !state::within(change.path, followed_)) {
      return finish(client::ErrorCode::marshalling_error);
    }
    if (is_left_out(change.path)) continue;
    changed_.insert(change.path);
    if (change.state == client::ErrorCode::no_node) {
      erase(change.path);
      continue;
    }
    if (change.state != client::ErrorCode::ok) return hide(change.path);
    TreeNode& node = nodes_[change.path];
    node.is_marker = chubby::is_marker(change.data);
    node.data = std::move(change.data);
    set_acl(std::move(change.acl), &node);
    take_stat(change.stat, &node);
  }
  go_on();
}

void Reader::set_acl(client::Acl acl, TreeNode* node) {
  node->acl = acls_.share(std::move(acl));
  if (on_acl_) on_acl_(*node->acl);
}

void Reader::erase(const std::string& path) {
  nodes_.erase(path);
  if (const auto parent = nodes_.find(state::parent_path(path)); parent != nodes_.end()) {
    parent->second.children_changed = last_;
  }
}

// For good: its children are not known, even if the node can be read again later.
void Reader::hide(const std::string& path) {
  nodes_[path].hidden = true;
  if (!goes_on()) return;
  refused_ = path;
  finish(client::ErrorCode::no_auth);
}

template <class T, class Then>
client::Completion<T> Reader::answer(Then then) {
  ++under_way_;
  return alive_.guard([this, then = std::move(then)](client::Outcome<T> outcome) mutable {
    if (finished_) return;
    --under_way_;
    ++answers_;
    using enum client::ErrorCode;
    const bool answered =
        outcome || outcome.error() == no_node || outcome.error() == no_auth || outcome.error() == unimplemented;
    if (!answered) return finish(outcome.error());
    last_ = client_.reply_zxid();
    if (first_ == Zxid()) first_ = last_;
    then(std::move(outcome));
    go_on();
  });
}

void Reader::finish(std::optional<client::ErrorCode> failure) {
  finished_ = true;
  failure_ = failure;
  exact_ = !goes_on() && (first_ == last_ || (following_ && stale_.empty()));
  done_();
}

}  // namespace conclave::subtree
