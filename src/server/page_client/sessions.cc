#include "server/page_client/sessions.h"

#include <algorithm>
#include <utility>

#include "base/codec/base64.h"
#include "base/crypto/secret.h"
#include "security/login/identities.h"
#include "wire/http/server.h"

namespace conclave::server {
namespace {

constexpr size_t kTokenBytes = 32;
constexpr Duration kSweepEvery = Duration::seconds(10);
constexpr Duration kEndWithin = Duration::millis(500);
constexpr Duration kSessionTimeout = Duration::seconds(10);

bool is_over(client::SessionState state) {
  return state == client::SessionState::expired || state == client::SessionState::auth_failed ||
         state == client::SessionState::closed;
}

bool is_verified(const state::Identities& who) {
  return std::ranges::any_of(who, [](const state::Identity& one) { return one.scheme != "digest"; });
}

// A browser may alternate between the loopback addresses.
std::string place_name(const std::string& host) {
  std::string address = login::ip_id(host);
  return http::is_loopback(address) ? "localhost" : address;
}

}  // namespace

PageSessions::PageSessions(env::Clock& clock, env::Executor& executor, env::Entropy& entropy, PageLogins::Rules rules,
                           Accept accept)
    : clock_(clock),
      executor_(executor),
      entropy_(entropy),
      logins_(clock, executor, entropy, std::move(rules)),
      accept_(std::move(accept)) {}

PageSessions::~PageSessions() {
  executor_.cancel(timer_);
}

void PageSessions::log_in(const PageLogins::Attempt& attempt,
                          std::function<void(std::expected<LoggedIn, HttpAnswer>)> done) {
  logins_.prove(attempt, [this, host = place_name(attempt.host),
                          done = std::move(done)](std::expected<PageLogins::Proved, HttpAnswer> proved) {
    if (!proved) return done(std::unexpected(std::move(proved.error())));
    if (!make_room(*proved)) {
      return done(std::unexpected(refusal(
          429, "too many console logins on this server: wait until a user logs out or has been idle for ten minutes")));
    }
    const Session& made = add({.token = base64_encode(entropy_.bytes(kTokenBytes)),
                               .user = std::move(proved->name),
                               .who = std::move(proved->who),
                               .used = clock_.now(),
                               .holds = std::move(proved->holds),
                               .host = host});
    done(LoggedIn{.token = made.token, .user = made.user});
  });
}

void PageSessions::log_out(std::string_view token) {
  if (const auto found = place_of(token); !token.empty() && found != sessions_.end()) end(found);
}

std::expected<Viewer, HttpAnswer> PageSessions::identify(std::string_view token, const env::Address& from) {
  Viewer viewer;
  if (!token.empty()) {
    const auto found = place_of(token);
    if (found == sessions_.end()) return std::unexpected(refusal(401, "your console session has ended: log in again"));
    if (!(*found)->holds()) {
      end(found);
      return std::unexpected(refusal(401, "your user was removed or has a new password: log in again"));
    }
    if ((*found)->host != place_name(from.host)) {
      return std::unexpected(refusal(401, "your address has changed: log in again"));
    }
    viewer = {.user = (*found)->user, .who = (*found)->who, .is_verified = is_verified((*found)->who)};
  }
  if (!logins_.lets_in(viewer.who)) {
    return std::unexpected(refusal(401, "this cell requires a login (login.schemes)"));
  }
  viewer.who.push_back({.scheme = "ip", .id = login::ip_id(from.host)});
  return viewer;
}

std::expected<PageSessions::Asker, HttpAnswer> PageSessions::find(std::string_view token, const env::Address& from) {
  auto viewer = identify(token, from);
  if (!viewer) return std::unexpected(std::move(viewer.error()));
  const auto found = place_of(token);
  Session& session =
      found == sessions_.end() ? add({.token = {}, .user = {}, .who = {}, .used = clock_.now()}) : **found;
  session.used = clock_.now();
  if (session.client == nullptr || is_over(session.client->state())) open(session, from);
  return Asker{.client = *session.client, .who = std::move(viewer->who), .user = session.user};
}

void PageSessions::leave() {
  while (!sessions_.empty()) end(sessions_.begin());
}

bool PageSessions::make_room(const PageLogins::Proved& newcomer) {
  const auto has_token = [](const auto& session) { return !session->token.empty(); };
  if (std::cmp_less(std::ranges::count_if(sessions_, has_token), kLoginsMax)) return true;
  auto oldest = sessions_.end();
  for (auto at = sessions_.begin(); at != sessions_.end(); ++at) {
    const Session& one = **at;
    const bool has_several = std::ranges::count(sessions_, one.user, &Session::user) > 1;
    const bool may_go =
        is_verified(newcomer.who) ? has_several || !is_verified(one.who) : has_several && !is_verified(one.who);
    const bool yields = has_token(*at) && (one.who == newcomer.who || may_go);
    if (yields && (oldest == sessions_.end() || one.used < (*oldest)->used)) oldest = at;
  }
  if (oldest == sessions_.end()) return false;
  end(oldest);
  return true;
}

PageSessions::Session& PageSessions::add(Session session) {
  if (timer_ == 0) timer_ = executor_.schedule(kSweepEvery, [this] { sweep(); });
  return *sessions_.emplace_back(std::make_unique<Session>(std::move(session)));
}

PageSessions::Sessions::iterator PageSessions::place_of(std::string_view token) {
  return std::ranges::find_if(sessions_, [token](const auto& session) { return same_secret(session->token, token); });
}

void PageSessions::open(Session& session, const env::Address& from) {
  session.client.reset();
  session.network = std::make_unique<InnerNetwork>(
      executor_, from,
      [this, who = session.who](std::unique_ptr<env::Stream> stream) { accept_(std::move(stream), who); });
  session.client = std::make_unique<client::Client>(
      clock_, executor_, *session.network,
      client::Options{.servers = {from}, .session_timeout = kSessionTimeout, .seed = entropy_.u64()});
  session.client->start([](client::SessionState) {});
}

void PageSessions::end(Sessions::iterator session) {
  client::Client* const client = (*session)->client.get();
  if (client != nullptr) {
    ending_.push_back(std::move(*session));
    client->close(kEndWithin, [this, client] {
      std::erase_if(ending_, [client](const auto& one) { return one->client.get() == client; });
    });
  }
  sessions_.erase(session);
}

void PageSessions::sweep() {
  timer_ = 0;
  const Instant old = clock_.now() - kSilence;
  const auto is_silent = [old](const auto& session) { return session->used <= old; };
  for (auto found = sessions_.begin(); (found = std::ranges::find_if(sessions_, is_silent)) != sessions_.end();) {
    end(found);
  }
  if (!sessions_.empty()) timer_ = executor_.schedule(kSweepEvery, [this] { sweep(); });
}

}  // namespace conclave::server
