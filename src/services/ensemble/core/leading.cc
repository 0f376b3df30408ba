#include "services/ensemble/core/leading.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/log.h"
#include "frontend/zookeeper/requests/translate.h"
#include "wire/apache/session.h"
#include "wire/apache/transaction.h"

namespace conclave::ensemble {

namespace apache = wire::apache;
using apache::OpCode;

namespace {

constexpr Duration kFarewellMax = Duration::millis(200);
constexpr Duration kTreePause = Duration::millis(2);
constexpr size_t kTreeBytesUnsent = 4 << 20;  // no more pieces while so much waits for the learner

state::EvaluatorSettings evaluator_settings(const MemberSettings& settings) {
  state::EvaluatorSettings evaluation = settings.evaluation;
  evaluation.transaction_bytes_max = std::min(evaluation.transaction_bytes_max, settings.buffer_bytes_max);
  evaluation.closing_bytes_max = state::EvaluatorSettings::kNoLimit;  // one request, one transaction
  return evaluation;
}

// What the client of a learner asked for. Error: what it is told. `parts` gets Write::ops, if the learner's release
// knows create2 in a multi.
std::expected<state::RequestBody, state::Code> body_of(const apache::ForwardedRequest& asked,
                                                       const wire::zookeeper::Release& release,
                                                       std::vector<OpCode>* parts) {
  wire::zookeeper::Reader in(asked.body);
  if (asked.op == OpCode::create_session) {
    return state::CreateSessionRequest{
        .id = asked.session, .password = apache::session_password(asked.session), .timeout_ms = in.get<int32_t>()};
  }
  if (asked.op == OpCode::close_session) return state::CloseSessionRequest{};
  if (asked.op == OpCode::reconfig) {
    auto change = frontend::zookeeper::read_reconfig(&in);
    if (!change) return std::unexpected(static_cast<state::Code>(change.error().code));
    return *std::move(change);
  }
  if (asked.op == OpCode::check) return std::unexpected(state::Code::unimplemented);  // it belongs into a multi
  auto write = frontend::zookeeper::read_write(asked.op, release, &in);
  if (!write) return std::unexpected(static_cast<state::Code>(write.error()));
  if (wire::zookeeper::multi_has_create2(release)) *parts = std::move(write->ops);
  return std::move(write->body);
}

}  // namespace

class Leading::Connection final : public env::StreamHandler {
 public:
  Connection(Leading& role, LinkId link, std::unique_ptr<env::Stream> stream)
      : role_(role), link_(link), stream_(std::move(stream)) {}
  void begin() { stream_->set_handler(this); }
  void end() { over_ = true; }
  void write(Bytes bytes) { stream_->write(std::move(bytes)); }
  size_t unsent_bytes() const { return stream_->unsent_bytes(); }
  void on_data(BytesView bytes) override {
    if (over_ || role_.over_) return;
    heard = role_.world_.clock.now();
    stream_->keep();
    role_.on_data(link_, bytes);
  }
  void on_closed(const Error& reason) override {
    if (!over_ && !role_.over_) role_.close(link_, reason.message);
  }

  Instant heard;
  Zxid acknowledged;  // when we last looked
  Instant advanced;   // when it was another one, or nothing was missing

 private:
  Leading& role_;
  LinkId link_;
  std::unique_ptr<env::Stream> stream_;
  bool over_ = false;
};

Leading::Leading(const env::World& world, const MemberSettings& settings, OwnState& state, RoleHost& host,
                 std::string config)
    : world_(world),
      settings_(settings),
      state_(state),
      host_(host),
      config_(settings.next_servers ? format_quorum_config(*settings.next_servers) : std::move(config)),
      leader_({.self = settings.self,
               .voters = settings.voters(),
               .config = config_,
               .config_version = settings.config_version(),
               .buffer_bytes_max = settings.buffer_bytes_max},
              state.history),
      sessions_(settings.tick),
      reaped_(world.clock.now()),
      seen_majority_(reaped_) {
  state_.history.open.clear();
  state_.begin_steps(alive_.guard([this](uint64_t durable) {
    if (over_) return;
    leader_.on_disk(durable);
    settle();
  }));
  auto listeners =
      listen_at(world_.network, settings_.quorum_listen, [this](auto stream) { accept(std::move(stream)); });
  if (!listeners) {
    world_.executor.post(alive_.guard([this, why = listeners.error().message] {
      if (!over_) end("cannot open the quorum port: " + why);
    }));
    return;
  }
  listeners_ = *std::move(listeners);
  watch();
  settle_soon();
}

Leading::~Leading() {
  const auto lost = [this](auto& waiting) {
    for (auto& [zxid, done] : std::exchange(waiting, {})) {
      done({.outcome = {.code = state::Code::connection_loss, .ops = {}}, .zxid = state_.tree().last_zxid()});
    }
  };
  lost(own_);
  lost(syncs_);
}

// --- learners

void Leading::accept(std::unique_ptr<env::Stream> stream) {
  if (over_) return;
  const LinkId link = ++last_link_;
  auto& connection = connections_[link] = std::make_unique<Connection>(*this, link, std::move(stream));
  connection->heard = connection->advanced = world_.clock.now();
  leader_.connect(link);
  connection->begin();
}

void Leading::close(LinkId link, const std::string& why) {
  const auto found = connections_.find(link);
  if (found == connections_.end()) return;
  log::info("ensemble", "lost the connection to a follower or observer", {{"reason", why}});
  found->second->end();
  gone_.push_back(std::move(found->second));  // it may be what calls
  if (gone_.size() == 1) world_.executor.post(alive_.guard([this] { gone_.clear(); }));
  connections_.erase(found);
  trees_.erase(link);
  leader_.disconnect(link);
}

void Leading::on_data(LinkId link, BytesView bytes) {
  if (const auto fed = leader_.feed(link, bytes); !fed) close(link, fed.error().message);
  settle();
}

void Leading::settle() {
  if (leader_.surpassed()) return end("giving up leadership: another server has newer data");
  if (auto steps = leader_.take_disk(); !steps.empty()) state_.write(std::move(steps));
  for (auto news = leader_.take_news(); !news.empty(); news = leader_.take_news()) {
    for (const LeaderNews& item : news) {
      const Result<> taken = std::visit([this](const auto& of_kind) { return take(of_kind); }, item);
      if (over_) return;
      if (!taken) return end(taken.error().message, RoleHost::Then::load);  // the tree lacks what the log has
    }
  }
  if (evaluator_ && !leader_.has_resigned()) finisher_.advance(world_.clock.now());
  for (auto& [link, bytes] : leader_.take_bytes()) {
    if (const auto connection = connections_.find(link); connection != connections_.end()) {
      connection->second->write(std::move(bytes));
    }
  }
  if (leader_.wants_disk()) settle_soon();  // by what was just taken
  if (!leader_.has_resigned() || std::exchange(leaving_, true)) return;
  world_.executor.schedule(settings_.tick / 2, alive_.guard([this] {  // by then the others have heard of it
    if (!over_) end("leadership has moved to another server");
  }));
}

void Leading::settle_soon() {
  if (std::exchange(settle_asked_, true)) return;
  world_.executor.post(alive_.guard([this] {
    settle_asked_ = false;
    if (!over_) settle();
  }));
}

void Leading::end(const std::string& why, RoleHost::Then then) {
  over_ = true;
  listeners_.clear();
  // What was proposed in this turn of the loop is open, so the log has to have it.
  if (auto steps = leader_.take_disk(); !steps.empty()) state_.write(std::move(steps));
  if (evaluator_) state_.history.decided = state_.tree().last_zxid();
  state_.history.open = leader_.take_open();
  host_.on_over(why, then);
}

void Leading::watch() {
  world_.executor.schedule(settings_.tick / 2, alive_.guard([this] {
    if (over_ || has_finished_) return;
    close_silent();
    const Instant now = world_.clock.now();
    if (leader_.has_majority()) seen_majority_ = now;
    if (now - seen_majority_ > (evaluator_ ? settings_.tick : settings_.tick * settings_.init_limit)) {
      return end("the leader has no quorum");
    }
    if (evaluator_ && !is_finishing()) {
      expire_sessions();
      if (now - reaped_ >= settings_.reap_every) reap();
      if (evaluator_->epoch_nearly_exhausted())
        return end("the zxid counter is about to overflow; forcing an election");
    }
    leader_.ping();
    settle();
    if (!over_) watch();
  }));
}

// Those that say nothing, and those that do not write what they get.
void Leading::close_silent() {
  const Instant now = world_.clock.now();
  const Duration patience = settings_.tick * settings_.sync_limit;
  std::vector<std::pair<LinkId, std::string>> silent;
  for (const auto& [link, connection] : connections_) {
    const Zxid acknowledged = leader_.acknowledged(link);
    if (acknowledged != std::exchange(connection->acknowledged, acknowledged) ||
        acknowledged >= leader_.last_proposed()) {
      connection->advanced = now;
    }
    const Duration allowed = leader_.is_in_step(link) ? patience : settings_.tick * settings_.init_limit;
    if (now - connection->heard > allowed) {
      silent.emplace_back(link, "timed out waiting for a message from the follower or observer");
    } else if (now - connection->advanced > patience) {
      silent.emplace_back(link, "timed out waiting for an acknowledgement from the follower or observer");
    }
  }
  for (const auto& [link, why] : silent) close(link, why);
}

// As fast as the learners read.
void Leading::send_trees() {
  for (auto tree = trees_.begin(); tree != trees_.end();) {
    const auto& connection = connections_.at(tree->first);
    connection->heard = world_.clock.now();
    if (connection->unsent_bytes() > kTreeBytesUnsent) {
      ++tree;
      continue;
    }
    const Bytes piece = tree->second.pieces.next();
    leader_.send_tree(tree->first, piece, piece.empty());
    tree = piece.empty() ? trees_.erase(tree) : std::next(tree);
  }
  settle();
  if (over_ || trees_.empty()) return;
  world_.executor.schedule(kTreePause, alive_.guard([this] {
    if (!over_) send_trees();
  }));
}

// --- what the leader tells

Result<> Leading::take(const Record& news) {
  if (auto plan = decode_finish_plan(*news.transaction)) {
    has_finished_ = true;
    listeners_.clear();  // The replicas of the cell will connect to this port.
    finish(*std::move(plan), world_.clock.now() + kFarewellMax);
    return {};
  }
  auto done = state_.apply(news);
  if (!done) return std::unexpected(done.error());
  const auto step = evaluator_ ? finish_step_of(done->session, done->number) : std::nullopt;
  if (auto own = step ? host_.on_finish_step(*step) : std::nullopt)
    finisher_.on_report(settings_.self, *std::move(own));
  if (evaluator_) evaluator_->on_applied(news.zxid);
  proposed_.applied(news.zxid);
  if (apache::servers_of(*news.transaction) && evaluator_) {
    host_.on_servers(state_.servers());
    know_servers(state_.servers());
  }
  if (const auto waiting = own_.find(news.zxid); waiting != own_.end()) {
    replica::Completion answer = std::move(waiting->second);
    own_.erase(waiting);
    answer(std::move(done->reply));
  }
  while (!syncs_.empty() && syncs_.begin()->first <= news.zxid) {
    replica::Completion answer = std::move(syncs_.begin()->second);
    syncs_.erase(syncs_.begin());
    answer({.outcome = {.code = state::Code::ok, .ops = {}}, .zxid = news.zxid});
  }
  return {};
}

Result<> Leading::take(const Established& news) {
  if (has_finished_) return {};
  evaluator_ = std::make_unique<state::Evaluator>(state_.tree(), news.epoch, evaluator_settings(settings_));
  for (const state::SessionView& session : state_.tree().sessions()) {
    sessions_.open(session.id, {}, session.timeout_ms, world_.clock.now());
  }
  proposed_.begin(state_.sum());
  decide({}, {.session = {}, .identities = {}, .body = state::EpochStartRequest{}, .guard = {}, .call = {}});
  host_.on_serving(news.epoch, config_);
  know_servers(config_);
  return {};
}

Result<> Leading::take(const NeedsTree& news) {
  state_.read_tree(news.zxid, alive_.guard([this, link = news.link](Result<Disk::State> state) {
    if (over_ || !connections_.contains(link)) return;
    if (!state) return close(link, "cannot read the snapshot to send to a follower: " + state.error().message);
    const bool is_first = trees_.empty();
    trees_.try_emplace(link, *std::move(state));
    if (is_first) send_trees();
  }));
  return {};
}

Result<> Leading::take(const Asked& news) {
  if (is_finishing()) return {};
  const auto message = apache::decode_quorum_message(news.packet);
  if (!message) return std::unexpected(message.error());
  const auto& asked = std::get<apache::ForwardedRequest>(*message);
  if (asked.op == OpCode::sync) {
    leader_.answer_sync(news.link);
    return {};
  }
  if (asked.op == OpCode::finish) {
    take_report(news.link, asked.body);
    return {};
  }
  Asker asker{.link = news.link, .number = asked.xid, .op = asked.op};
  auto body = body_of(asked, settings_.release, &asker.parts);
  if (!body) {
    refuse(asker, asked.session, {.code = body.error(), .ops = {}});
    return {};
  }
  state::Request request{.session = asked.session, .identities = {}, .body = *std::move(body), .guard = {}, .call = {}};
  for (const apache::Id& id : asked.identities.value_or(std::vector<apache::Id>())) {
    request.identities.push_back({std::string(id.scheme), std::string(id.id)});
  }
  if (asker.op == OpCode::reconfig) {
    change_servers(asker, std::move(request));
  } else {
    decide(asker, request);
  }
  return {};
}

Result<> Leading::take(const SignsOfLife& news) {
  for (const auto& [session, timeout_ms] : news.sessions) touch(session, timeout_ms);
  return {};
}

Result<> Leading::take(const AskedAboutSession& news) {
  if (is_finishing()) return {};  // The plan has fixed the owners.
  const auto& [session, timeout_ms] = news.session;
  leader_.answer(news.link,
                 {.session = session, .valid = sessions_.move(session, news.link, timeout_ms, world_.clock.now())});
  return {};
}

}  // namespace conclave::ensemble
