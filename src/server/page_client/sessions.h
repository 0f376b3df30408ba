// The page as a client of this server: those who have logged in at it, and the sessions by which it reads and changes
// the tree for them, or for somebody who has proved nothing. Loop thread only.
//
// There are at most kLoginsMax logins. Each ends after kSilence without a question, and so does the session of those
// who have none. A login also ends with its user's password, and is valid only from the address at which it was made.
// When all places are taken, a new login replaces the least recently used one of the same user, or of a user who has
// several. Anybody can make a digest login, so it yields to a verified login and never replaces one.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/zookeeper/client.h"
#include "env/world.h"
#include "server/page_client/inner_network.h"
#include "server/page_client/logins.h"

namespace conclave::server {

class PageSessions {
 public:
  static constexpr size_t kLoginsMax = 16;
  static constexpr Duration kSilence = Duration::seconds(600);

  // Takes the front end's side of a connection, and what its client has proved.
  using Accept = std::function<void(std::unique_ptr<env::Stream>, state::Identities)>;

  PageSessions(env::Clock& clock, env::Executor& executor, env::Entropy& entropy, PageLogins::Rules rules,
               Accept accept);
  ~PageSessions();
  PageSessions(const PageSessions&) = delete;
  PageSessions& operator=(const PageSessions&) = delete;

  struct LoggedIn {
    std::string token, user;
  };
  // `done` is called once, now or later: with the login, or with why there is none.
  void log_in(const PageLogins::Attempt& attempt, std::function<void(std::expected<LoggedIn, HttpAnswer>)> done);
  void log_out(std::string_view token);
  // `from`: where the question comes from. Refused: the login has ended, or one is needed.
  std::expected<Viewer, HttpAnswer> identify(std::string_view token, const env::Address& from);

  // One who asks. Valid until the loop turns.
  struct Asker {
    client::Client& client;
    state::Identities who;
    const std::string& user;  // "sasl:alice"; empty: nobody has logged in
  };
  // As identify(), and with a session at the cell.
  std::expected<Asker, HttpAnswer> find(std::string_view token, const env::Address& from);

  // Ends all sessions at the cell, if it can be told soon.
  void leave();

 private:
  struct Session {
    std::string token;  // empty: of those without a login
    std::string user;
    state::Identities who;
    Instant used;
    std::function<bool()> holds = nullptr;  // as PageLogins::Proved
    std::string host = {};                  // where the user logged in
    std::unique_ptr<InnerNetwork> network = nullptr;
    std::unique_ptr<client::Client> client = nullptr;  // null: it has not asked for anything
  };
  using Sessions = std::vector<std::unique_ptr<Session>>;

  bool make_room(const PageLogins::Proved& newcomer);
  Session& add(Session session);
  Sessions::iterator place_of(std::string_view token);
  void open(Session& session, const env::Address& from);
  void end(Sessions::iterator session);
  void sweep();

  env::Clock& clock_;
  env::Executor& executor_;
  env::Entropy& entropy_;
  PageLogins logins_;
  const Accept accept_;
  Sessions sessions_;
  Sessions ending_;  // until the cell has been told
  env::TimerId timer_ = 0;
};

}  // namespace conclave::server
