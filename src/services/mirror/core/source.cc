#include "services/mirror/core/source.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "base/log.h"
#include "client/subtree/reader.h"
#include "services/mirror/core/acl/groups.h"
#include "services/mirror/core/session.h"

namespace conclave::mirror {
namespace {

constexpr Duration kReconnectPause = Duration::millis(50);
constexpr Duration kRefusedPauseMin = Duration::seconds(1);
constexpr Duration kRefusedPauseMax = Duration::seconds(16);
// A watch does not report new access lists, and nothing reports a right that is lost with a change of a group's file.
constexpr Duration kWatchLife = Duration::seconds(600);
constexpr Duration kFollowLife = Duration::seconds(3600);
// A copy that has had no state of the source for this long does not count as following, whatever the cause.
constexpr Duration kStaleAfter = Duration::seconds(30);

}  // namespace

struct Source::Connection {
  std::unique_ptr<client::Client> client;
  std::unique_ptr<subtree::Reader> reader;  // null: the records of the source's own mirrors are being read
  std::unique_ptr<Groups> groups;           // is set together with `reader`
  std::vector<Origin> upstream;
  size_t records_missing = 0;
  std::optional<Instant> since;  // connected
  Alive alive;
};

Source::Source(const World& world, const Options& options, Listener listener)
    : world_(world),
      options_(options),
      listener_(std::move(listener)),
      by_watch_(options.by_watch),
      pause_(kRefusedPauseMin),
      exact_at_(world.clock.now()) {
  connect();
}

Source::~Source() {
  world_.executor.cancel(timer_);
}

void Source::connect() {
  if (closing_ != nullptr) closing_->reader.reset();  // frees its nodes before they are read again
  connection_ = std::make_unique<Connection>();
  connection_->client = make_client(world_, world_.to_source, options_.source, options_.session_timeout);
  connection_->client->start(connection_->alive.guard([this](client::SessionState state) { on_session(state); }));
}

void Source::on_session(client::SessionState state) {
  if (state == client::SessionState::auth_failed) {
    return listener_.on_failure({.message = "the source cell refused the credentials given with --from-auth"});
  }
  if (state != client::SessionState::connected) {
    by_watch_ = options_.by_watch;  // the next server may know `follow`
    log::info("mirror", "disconnected from the source cell", {{"reason", connection_->client->last_failure()}});
    return reconnect(kReconnectPause);
  }
  connection_->since = world_.clock.now();
  connection_->client->children(
      kDirectory, nullptr,
      connection_->alive.guard([this](const client::Outcome<client::Children>& names) { read_upstream(names); }));
}

// The subtree may itself be a copy.
void Source::read_upstream(const client::Outcome<client::Children>& mirrors) {
  if (!mirrors && mirrors.error() == client::ErrorCode::session_closed_require_sasl_auth) {
    return listener_.on_failure({.message = "the source cell requires a login: give credentials with --from-auth"});
  }
  Connection& connection = *connection_;
  for (const std::string& name : mirrors ? mirrors->names : std::vector<std::string>()) {
    if (!overlap(into_of(name), options_.path)) continue;
    ++connection.records_missing;
    connection.client->get(fmt::format("{}/{}", kDirectory, name), nullptr,
                           connection.alive.guard([this, &connection](const client::Outcome<client::NodeData>& node) {
                             if (const auto record = parse_record(node ? node->data : "")) {
                               std::ranges::copy(record->origins, std::back_inserter(connection.upstream));
                             }
                             if (--connection.records_missing == 0) read();
                           }));
  }
  if (connection.records_missing == 0) read();
}

void Source::read() {
  connection_->groups =
      std::make_unique<Groups>(*connection_->client, connection_->alive.guard([this] { on_groups(); }));
  connection_->reader = std::make_unique<subtree::Reader>(*connection_->client, world_.executor,
                                                          connection_->alive.guard([this] { on_read(); }));
  connection_->reader->start(
      {.subtrees = {options_.path},
       .left_out = options_.left_out,
       .follow = by_watch_ ? subtree::Follow::by_watch : subtree::Follow::by_opcode,
       .on_acl = connection_->alive.guard([this](const client::Acl& acl) { connection_->groups->require(acl); })});
}

void Source::on_read() {
  const subtree::Reader& reader = *connection_->reader;
  if (!reader.failure()) return on_exact();
  on_refused(*reader.failure(), fmt::format("no permission to read {} in the source cell: give credentials with "
                                            "--from-auth, or exclude the node with --except",
                                            reader.refused()));
}

void Source::on_groups() {
  if (const auto failure = connection_->groups->failure()) {
    return on_refused(failure->error,
                      fmt::format("no permission to read the ACL group {} in the source cell: give credentials with "
                                  "--from-auth, or exclude the nodes that use the group with --except",
                                  failure->path));
  }
  if (connection_->reader->exact()) on_exact();
}

// A state is reported once the groups that it names are known. New members of a group must not be paired with nodes
// that are older than they are, so queued changes are applied first.
void Source::on_exact() {
  subtree::Reader& reader = *connection_->reader;
  Groups& groups = *connection_->groups;
  if (reader.is_paused() || !groups.ready() || (groups.has_changed() && reader.has_queued_changes())) return;
  exact_at_ = world_.clock.now();
  pause_ = kRefusedPauseMin;
  trouble_ = {};
  listener_.on_state({.paths = reader.take_changed(), .groups = groups.take_changed()});
}

void Source::on_refused(client::ErrorCode error, const std::string& if_denied) {
  using enum client::ErrorCode;
  if (subtree::is_lost(error)) return on_session(client::SessionState::connecting);
  if (error == unimplemented && !std::exchange(by_watch_, true)) {
    log::info("mirror", "the source cell does not support transaction streaming; falling back to a recursive watch");
    return reconnect(Duration());
  }
  trouble_ =
      Trouble::waiting(error == unimplemented
                           ? "the source cluster does not support recursive watches: ZooKeeper 3.6 or later is required"
                       : error == no_auth ? if_denied
                                          : fmt::format("the source cell returned an error: {}", to_string(error)));
  reconnect(std::exchange(pause_, std::min(pause_ * 2, kRefusedPauseMax)));
}

void Source::reconnect(Duration pause) {
  if (exact()) exact_at_ = world_.clock.now();
  closing_ = std::move(connection_);
  closing_->alive.end();
  closing_->client->close(kCloseTimeout, [] {});
  timer_ = world_.executor.schedule(pause, [this] { connect(); });
  listener_.on_gap();
}

void Source::tick() {
  const Instant now = world_.clock.now();
  if (!exact() && now - exact_at_ > kStaleAfter && trouble_.kind == Trouble::Kind::none) {
    trouble_ = Trouble::waiting(fmt::format("still reading the source subtree after {} s", kStaleAfter.ms() / 1000));
  }
  if (connection_ == nullptr) return;
  const Connection& connection = *connection_;
  if (exact()) {
    exact_at_ = now;
    if (now - *connection.since > (by_watch_ ? kWatchLife : kFollowLife)) reconnect(Duration());
  } else if (!connection.since) {
    const std::string& why = connection.client->last_failure();
    if (now - exact_at_ < kQuietOutage || why.empty() || trouble_.kind != Trouble::Kind::none) return;
    trouble_ = Trouble::waiting("cannot reach the source cell: " + why);
  } else if (by_watch_ && connection.reader != nullptr && connection.reader->nodes_waiting() == 0 &&
             now - std::max(exact_at_, *connection.since) > subtree::Reader::kPatience) {
    trouble_ = Trouble::waiting("cannot get a consistent copy using watches: the source subtree changes too often");
  }
}

void Source::close(Task done) {
  world_.executor.cancel(timer_);
  if (connection_ == nullptr) return world_.executor.post(std::move(done));
  closing_ = std::move(connection_);
  closing_->alive.end();
  closing_->client->close(kCloseTimeout, std::move(done));
}

void Source::pause() {
  connection_->reader->pause();
}

void Source::resume() {
  if (connection_ != nullptr && connection_->reader != nullptr) connection_->reader->resume();
}

bool Source::exact() const {
  return connection_ != nullptr && connection_->reader != nullptr && connection_->reader->exact() &&
         connection_->groups->ready() && !connection_->groups->has_changed();
}

const GroupMembers& Source::groups() const {
  return connection_->groups->members();
}

const subtree::TreeNodes& Source::nodes() const {
  return connection_->reader->nodes();
}

Zxid Source::zxid() const {
  return connection_->reader->last();
}

Record Source::position() const {
  const subtree::TreeNode& top = nodes().at(options_.path);
  Record record{.origins = {{.path = options_.path, .created = top.created, .created_ms = top.created_ms}},
                .cell = connection_->reader->cell().id,
                .cell_uid = connection_->reader->cell().uid,
                .zxid = zxid()};
  std::ranges::copy(connection_->upstream, std::back_inserter(record.origins));
  return record;
}

}  // namespace conclave::mirror
