#include "services/ensemble/core/following.h"

#include <utility>

#include "base/log.h"
#include "services/ensemble/core/facts/requests.h"
#include "state/tree/path.h"
#include "wire/apache/session.h"

namespace conclave::ensemble {

namespace apache = wire::apache;

namespace {

constexpr Duration kConnectPause = Duration::millis(100);
constexpr Duration kFarewell = Duration::millis(10);
constexpr int kConnectAttempts = 5;  // a new leader has as long to open its port

}  // namespace

class Following::Connection final : public env::StreamHandler {
 public:
  Connection(Following& role, std::unique_ptr<env::Stream> stream) : role_(role), stream_(std::move(stream)) {
    stream_->set_handler(this);
  }
  void write(Bytes bytes) { stream_->write(std::move(bytes)); }
  void on_data(BytesView bytes) override {
    if (!role_.over_) role_.on_data(bytes);
  }
  void on_closed(const Error& reason) override {
    if (!role_.over_) role_.end(reason.message);
  }

 private:
  Following& role_;
  std::unique_ptr<env::Stream> stream_;
};

Following::Following(const env::World& world, const MemberSettings& settings, OwnState& state, RoleHost& host,
                     Addresses leader, int64_t leader_number)
    : world_(world),
      settings_(settings),
      state_(state),
      host_(host),
      leader_(std::move(leader)),
      leader_number_(leader_number),
      waiting_(settings.self, world.clock.wall_ms()) {
  connect();
}

Following::~Following() {
  waiting_.fail_all(state_.tree().last_zxid());
}

void Following::connect() {
  ++attempts_;
  const Duration patience = settings_.tick * settings_.init_limit;
  connect_to_any(world_.network, leader_, patience, alive_.guard([this](auto stream) {
    if (over_) return;
    if (stream) return on_connected(*std::move(stream));
    if (attempts_ == kConnectAttempts) return end("cannot connect to the leader: " + stream.error().message);
    world_.executor.schedule(kConnectPause, alive_.guard([this] {
      if (!over_) connect();
    }));
  }));
}

void Following::on_connected(std::unique_ptr<env::Stream> stream) {
  learner_.emplace(Learner::Settings{.self = settings_.self,
                                     .observer = !settings_.is_voter() || !state_.has_disk(),
                                     .has_disk = state_.has_disk(),
                                     .config_version = settings_.config_version(),
                                     .buffer_bytes_max = settings_.buffer_bytes_max},
                   state_.history);
  state_.history.open.clear();
  state_.begin_steps(alive_.guard([this](uint64_t durable) {
    if (over_) return;
    learner_->on_disk(durable);
    settle();
  }));
  connection_ = std::make_unique<Connection>(*this, std::move(stream));
  heard_ = world_.clock.now();
  watch_leader();
  settle();
}

void Following::on_data(BytesView bytes) {
  heard_ = world_.clock.now();
  const Result<> fed = learner_->feed(bytes);
  settle();
  if (fed || over_) return;
  if (fed.error().kind == ErrorKind::corrupt) return stray(fed.error());
  end(fed.error().message, fed.error().kind == ErrorKind::unavailable ? RoleHost::Then::load : RoleHost::Then::look);
}

void Following::settle() {
  if (auto steps = learner_->take_disk(); !steps.empty()) state_.write(std::move(steps));
  for (const News& news : learner_->take_news()) {
    const Result<> taken = std::visit([this](const auto& item) { return take(item); }, news);
    if (over_) return;
    if (!taken) return stray(taken.error());
  }
  if (other_leads_ && !std::exchange(leaving_, true)) {  // whoever of our clients asked for that gets the answer first
    world_.executor.schedule(kFarewell, alive_.guard([this] {
      if (!over_) end("leadership has moved to another server");
    }));
  }
  if (Bytes bytes = learner_->take_bytes(); !bytes.empty()) connection_->write(std::move(bytes));
}

// Once for all that a turn of the loop brings.
void Following::settle_soon() {
  if (std::exchange(settle_asked_, true)) return;
  world_.executor.post(alive_.guard([this] {
    settle_asked_ = false;
    if (!over_) settle();
  }));
}

void Following::end(const std::string& why, RoleHost::Then then) {
  over_ = true;
  if (learner_) {
    if (learner_->is_in_step()) state_.history.decided = state_.tree().last_zxid();
    state_.history.open = learner_->take_open();
  }
  if (plan_) {  // The history lacks it now, but the disk has it.
    then = state_.has_disk() ? RoleHost::Then::load : RoleHost::Then::look;
    state_.history.strayed |= !state_.has_disk();
  }
  host_.on_over(why, then);
}

void Following::finish() {
  over_ = true;
  host_.on_finished(*plan_);
}

void Following::stray(const Error& error) {
  log::warning("ensemble", "the data tree differs from the leader's; requesting a full snapshot",
               {{"reason", error.message}});
  state_.history.strayed = true;
  end(error.message, state_.has_disk() ? RoleHost::Then::load : RoleHost::Then::look);
}

void Following::watch_leader() {
  world_.executor.schedule(settings_.tick / 2, alive_.guard([this] {
    if (over_) return;
    const int64_t ticks = learner_->is_synchronised() ? settings_.sync_limit : settings_.init_limit;
    if (world_.clock.now() - heard_ > settings_.tick * ticks) return end("timed out waiting for the leader");
    expedite_touches(last_touched_batch_);
    watch_leader();
  }));
}

// --- what the learner tells

Result<> Following::take(const NewState& news) {
  return state_.replace(*news.state, news.config);
}

Result<> Following::take(const Record& news) {
  if (auto plan = decode_finish_plan(*news.transaction)) {
    plan_ = std::move(plan);
    if (is_serving_) finish();
    return {};
  }
  auto done = state_.apply(news);
  if (!done) return std::unexpected(done.error());
  const auto step = is_serving_ ? finish_step_of(done->session, done->number) : std::nullopt;
  if (const auto readiness = step ? host_.on_finish_step(*step) : std::nullopt) {
    learner_->request({.session = {}, .op = apache::OpCode::finish, .body = encode(*readiness), .identities = {}});
  }
  waiting_.applied(done->session, done->number, std::move(done->reply));
  return {};
}

Result<> Following::take(const InStep& news) {
  is_serving_ = true;
  plan_ ? finish() : host_.on_serving(news.epoch, news.config);
  return {};
}

Result<> Following::take(const Synced&) {
  waiting_.synced({.outcome = {.code = state::Code::ok, .ops = {}}, .zxid = state_.tree().last_zxid()});
  return {};
}

Result<> Following::take(const Revalidated& news) {
  if (news.session == SessionId()) {
    is_confirming_ = false;
    for (replica::ReplicaObserver* observer : state_.observers()) observer->on_touches_confirmed(next_batch_ - 1, {});
    return {};
  }
  const auto code = news.valid ? state::Code::ok : state::Code::session_expired;
  waiting_.revalidated(news.session, {.outcome = {.code = code, .ops = {}}, .zxid = state_.tree().last_zxid()});
  return {};
}

Result<> Following::take(const NextServers& news) {
  host_.on_next_servers(news.config);
  return {};
}

Result<> Following::take(const NewServers& news) {
  host_.on_servers(state_.servers());
  other_leads_ = news.leader != leader_number_;
  return {};
}

// --- clients

void Following::submit(state::Request request, replica::Completion done) {
  const auto refuse = [&](state::Code code) {
    world_.executor.post([done = std::move(done), code, zxid = state_.tree().last_zxid()]() mutable {
      done({.outcome = {.code = code, .ops = {}}, .zxid = zxid});
    });
  };
  if (const auto* resume = std::get_if<state::ResumeSessionRequest>(&request.body)) {
    if (request.session == SessionId() || resume->password != apache::session_password(request.session)) {
      return refuse(state::Code::session_expired);
    }
    waiting_.add_revalidation(request.session, std::move(done));
    learner_->revalidate(request.session, static_cast<int32_t>(resume->timeout_ms));
    return settle_soon();
  }
  const auto worded = to_wire(request.body);
  if (!worded) return refuse(worded.error());
  apache::ForwardedRequest forwarded{
      .session = request.session, .op = worded->op, .body = worded->body, .identities = {}};
  if (worded->op != apache::OpCode::create_session) {
    forwarded.identities.emplace();
    for (const state::Identity& identity : request.identities) {
      forwarded.identities->push_back({identity.scheme, identity.id});
    }
  }
  forwarded.xid = waiting_.add(request.session, std::move(done));
  learner_->request(forwarded);
  settle_soon();
}

void Following::sync(replica::Completion done) {
  waiting_.add_sync(std::move(done));
  Bytes body;
  wire::zookeeper::Writer(&body).put(state::kRootPath);
  learner_->request({.session = last_touched_, .op = apache::OpCode::sync, .body = body, .identities = {}});
  settle_soon();
}

uint64_t Following::touch(SessionId session, int32_t timeout_ms) {
  last_touched_ = session;
  learner_->touch(session, timeout_ms);
  last_touched_batch_ = next_batch_;
  return next_batch_;
}

// ZooKeeper's leader does not acknowledge heartbeats, but it handles a learner's packets in order. So its answer to a
// revalidation of session 0, which never exists, confirms the heartbeats before it.
void Following::expedite_touches(uint64_t batch) {
  if (over_ || is_confirming_ || batch != next_batch_) return;
  is_confirming_ = true;
  ++next_batch_;
  learner_->report_touches(state_.tree().last_zxid());
  learner_->revalidate(SessionId(), 0);
  settle_soon();
}

}  // namespace conclave::ensemble
