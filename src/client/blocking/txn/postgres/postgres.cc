#include "client/blocking/txn/postgres/postgres.h"

#include <array>
#include <chrono>
#include <expected>
#include <fmt/format.h>
#include <libpq-fe.h>
#include <map>
#include <memory>
#include <optional>
#include <poll.h>
#include <string_view>
#include <thread>
#include <utility>

#include "client/blocking/txn/socket.h"

namespace conclave::txn {
namespace {

// Appendix A of PostgreSQL's manual; LockGXact() in src/backend/access/transam/twophase.c says when.
constexpr std::string_view kUndefinedObject = "42704";  // no such prepared transaction
constexpr std::string_view kNotInState = "55000";       // somebody else is ending it
constexpr std::string_view kDenied = "42501";           // another role has prepared it

// Behind a branch's name, and before the process that has prepared it.
constexpr char kBackend = '@';

constexpr int kBusyTries = 100;
constexpr auto kBusyPause = std::chrono::milliseconds(10);
// Of recovery, with an answer. No statement_timeout: behind a pooler that stays for other programs, and of a COMMIT
// PREPARED that waits for a standby it would make one that the standby does not have.
constexpr std::chrono::seconds kPatience{10};
constexpr int kVersionOfChain = 120'000;  // ROLLBACK AND CHAIN

// The cast fails if the marker of the branch is gone, because the program has ended the transaction and begun another.
// A session that does not wait for synchronous standbys must still wait for them when it prepares.
constexpr std::string_view kBeforePrepare =
    "SELECT CAST(CASE pg_catalog.current_setting('conclave.branch', true) WHEN '{}' THEN '0' "
    "ELSE 'the enlisted transaction ran COMMIT, ROLLBACK or RESET ALL' END AS int), "
    "CASE WHEN pg_catalog.current_setting('synchronous_commit') IN ('off', 'local') "
    "THEN pg_catalog.set_config('synchronous_commit', 'on', true) END";

struct Clear {
  void operator()(PGresult* result) const { PQclear(result); }
  void operator()(PGconn* connection) const { PQfinish(connection); }
};
using Answer = std::unique_ptr<PGresult, Clear>;

struct Failure {
  std::string state;  // SQLSTATE; empty: the connection is lost
  std::string message;
};

std::string one_line(std::string_view text) {
  while (text.ends_with('\n')) text.remove_suffix(1);
  std::string line(text);
  for (char& c : line) {
    if (c == '\n') c = ' ';
  }
  return line;
}

Failure failure_of(PGconn* connection, const PGresult* answer) {
  const char* const state = PQresultErrorField(answer, PG_DIAG_SQLSTATE);
  const char* const primary = PQresultErrorField(answer, PG_DIAG_MESSAGE_PRIMARY);
  const char* const hint = PQresultErrorField(answer, PG_DIAG_MESSAGE_HINT);  // names the setting, say
  std::string message = one_line(primary != nullptr ? primary : PQerrorMessage(connection));
  if (hint != nullptr) message += ". " + one_line(hint);
  return {.state = state != nullptr ? state : "", .message = std::move(message)};
}

using Clock = std::chrono::steady_clock;

// Whether the next answer, or the end of the connection, is there by then.
bool is_answered(PGconn* connection, Clock::time_point until) {
  while (PQisBusy(connection) != 0) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now());
    pollfd socket = {.fd = PQsocket(connection), .events = POLLIN, .revents = 0};
    if (left.count() <= 0 || ::poll(&socket, 1, static_cast<int>(left.count())) == 0) return false;
    if (PQconsumeInput(connection) == 0) return true;
  }
  return true;
}

// Statements with semicolons between them; gives the rows of the last one that has any, else what the last one says.
// After `at_most` the connection is of no use any more.
std::expected<Answer, Failure> ask(PGconn* connection, const std::string& sql,
                                   std::optional<Clock::duration> at_most = {}) {
  const auto until = Clock::now() + at_most.value_or(Clock::duration());
  if (PQsendQuery(connection, sql.c_str()) == 0) return std::unexpected(failure_of(connection, nullptr));
  Answer answer;
  std::optional<Failure> failure;
  for (;;) {
    if (at_most && !is_answered(connection, until)) {
      return std::unexpected(Failure{.state = "", .message = "the database server does not answer"});
    }
    Answer next(PQgetResult(connection));
    if (next == nullptr) break;
    const ExecStatusType status = PQresultStatus(next.get());
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) {
      if (!failure) failure = failure_of(connection, next.get());
    } else if (answer == nullptr || status == PGRES_TUPLES_OK || PQresultStatus(answer.get()) != PGRES_TUPLES_OK) {
      answer = std::move(next);
    }
  }
  if (failure) return std::unexpected(*std::move(failure));
  return answer;
}

std::unexpected<Error> failed(Failure failure) {
  const ErrorKind kind = failure.state.empty() ? ErrorKind::unavailable : ErrorKind::invalid_argument;
  return fail(kind, std::move(failure.message));
}

// What a connection has to do with.
struct Facts {
  std::string name;     // of the database
  std::string run;      // of the server
  std::string backend;  // the process that serves the connection
  std::string role;     // that its session has taken; "none"
};

// The cluster's identifier stays the same on a standby that takes over. A database that has something prepared cannot
// be renamed (src/backend/commands/dbcommands.c, RenameDatabase()). Nor can copies be told from each other by what is
// in them: only by when each was started. `before`, `after`: further statements.
Result<Facts> ask_server(PGconn* connection, const std::string& before = {}, const std::string& after = {},
                         std::optional<Clock::duration> at_most = {}) {
  const auto answer =
      ask(connection,
          before +
              "SELECT (SELECT system_identifier FROM pg_catalog.pg_control_system()), pg_catalog.current_database(), "
              "pg_catalog.pg_backend_pid(), pg_catalog.current_setting('max_prepared_transactions'), "
              "(pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()) * 1000000)::bigint, "
              "pg_catalog.current_setting('role')" +
              after,
          at_most);
  if (!answer) return failed(answer.error());
  const auto value = [&](int column) { return std::string(PQgetvalue(answer->get(), 0, column)); };
  if (value(3) == "0") {
    return fail(
        ErrorKind::unsupported,
        fmt::format("PostgreSQL database {} cannot join the transaction: max_prepared_transactions is 0; set it to at "
                    "least max_connections in postgresql.conf, on the standbys first, and restart each server",
                    value(1)));
  }
  return Facts{.name = fmt::format("postgres {}/{}", value(0), value(1)),
               .run = value(4),
               .backend = value(2),
               .role = value(5)};
}

// True: it is not prepared any more. False: somebody else is ending it.
std::expected<bool, Failure> end_prepared(PGconn* connection, const std::string& name, Decision decision,
                                          std::optional<Clock::duration> at_most = {}) {
  const char* const how = decision == Decision::committed ? "COMMIT" : "ROLLBACK";
  auto answer = ask(connection, fmt::format("{} PREPARED '{}'", how, name), at_most);
  if (answer || answer.error().state == kUndefinedObject) return true;
  if (answer.error().state == kNotInState) return false;
  return std::unexpected(std::move(answer.error()));
}

// As SQL takes it.
std::string quoted(PGconn* connection, const std::string& text) {
  const auto release = [](char* literal) { PQfreemem(literal); };
  const std::unique_ptr<char, decltype(release)> literal(PQescapeLiteral(connection, text.data(), text.size()),
                                                         release);
  return literal == nullptr ? "''" : literal.get();
}

class PostgresParticipant final : public Participant {
 public:
  explicit PostgresParticipant(PGconn* connection) : connection_(connection) {}

  Result<std::string> begin(const Branch& branch) override {
    const PGTransactionStatusType status = PQtransactionStatus(connection_);
    if (status == PQTRANS_INERROR) {
      return fail(ErrorKind::invalid_argument, "a statement of the connection's transaction has failed: roll it back");
    }
    if (status != PQTRANS_IDLE && status != PQTRANS_INTRANS) {
      return fail(ErrorKind::unavailable, "the connection is not open, or is still running a statement");
    }
    // The transaction begins anew behind the question, so that it may still SET TRANSACTION.
    const bool idle = status == PQTRANS_IDLE;
    if (!idle) {
      const auto marker = ask(connection_, "SELECT pg_catalog.current_setting('conclave.branch', true)");
      if (!marker) return failed(marker.error());
      if (PQgetlength(marker->get(), 0, 0) > 0) {
        return fail(ErrorKind::invalid_argument, "the connection is already enlisted in a transaction");
      }
    }
    const bool anew = idle && PQserverVersion(connection_) >= kVersionOfChain;
    marker_ = name_of(branch);
    auto facts =
        ask_server(connection_, idle ? "BEGIN; " : "",
                   fmt::format("{}; SET LOCAL conclave.branch = '{}'", anew ? "; ROLLBACK AND CHAIN" : "", marker_));
    if (!facts) {
      if (idle) (void)ask(connection_, "ROLLBACK");
      return std::unexpected(std::move(facts.error()));
    }
    socket_.keep(PQsocket(connection_));
    prepared_name_ = name_of(branch) + kBackend + facts->backend;
    run_ = std::move(facts->run);
    role_ = std::move(facts->role);
    return std::move(facts->name);
  }

  std::string run() const override { return run_; }

  // Only the role that prepares may end it (src/backend/access/transam/twophase.c, LockGXact()). One that the
  // transaction has taken for itself is gone by then, so it is given back first, behind what was deferred.
  Result<> prepare() override {
    // The server would roll back what has failed, and report that as a success.
    if (PQtransactionStatus(connection_) != PQTRANS_INTRANS) {
      return fail(ErrorKind::invalid_argument, "an earlier SQL statement failed or ended the transaction");
    }
    may_be_prepared_ = true;
    auto answer =
        ask(connection_, fmt::format("SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL ROLE {}; {}; PREPARE TRANSACTION '{}'",
                                     quoted(connection_, role_), fmt::format(kBeforePrepare, marker_), prepared_name_));
    if (!answer) {
      // What the server refuses is rolled back (PREPARE TRANSACTION(7)).
      may_be_prepared_ = answer.error().state.empty();
      return failed(std::move(answer.error()));
    }
    return {};
  }

  Result<> end(Decision decision) override {
    if (!may_be_prepared_) {
      if (PQtransactionStatus(connection_) == PQTRANS_IDLE) return {};
      auto answer = ask(connection_, "ROLLBACK");
      // Whose connection is lost has lost what was not prepared.
      if (answer || answer.error().state.empty()) return {};
      return failed(std::move(answer.error()));
    }
    for (int i = 0; i < kBusyTries; ++i) {
      auto ended = end_prepared(connection_, prepared_name_, decision);
      if (!ended && ended.error().state == kDenied) ended = end_in_role(decision);
      if (!ended) return failed(std::move(ended.error()));
      if (*ended) return {};
      std::this_thread::sleep_for(kBusyPause);
    }
    return fail(ErrorKind::unavailable, "another connection is committing or rolling back the prepared transaction");
  }

  void let_go() override {}  // what is prepared does not belong to the session (PREPARE TRANSACTION(7))
  void interrupt() override { socket_.cut(); }

 private:
  // The transaction has taken another role for the rest of the session.
  std::expected<bool, Failure> end_in_role(Decision decision) {
    const auto now = ask(connection_, "SELECT pg_catalog.current_setting('role')");
    if (!now) return std::unexpected(now.error());
    const std::string role = quoted(connection_, PQgetvalue(now->get(), 0, 0));
    if (auto set = ask(connection_, "SET ROLE " + quoted(connection_, role_)); !set) {
      return std::unexpected(std::move(set.error()));
    }
    auto ended = end_prepared(connection_, prepared_name_, decision);
    if (auto set = ask(connection_, "SET ROLE " + role); !set) return std::unexpected(std::move(set.error()));
    return ended;
  }

  PGconn* const connection_;
  std::string run_;
  std::string role_;
  std::string marker_;
  std::string prepared_name_;
  bool may_be_prepared_ = false;
  Socket socket_;
};

class PostgresDatabase final : public Database {
 public:
  explicit PostgresDatabase(std::string connection) : text_(std::move(connection)) {}

  Result<std::string> name() override {
    if (connection_ == nullptr || PQstatus(connection_.get()) != CONNECTION_OK) {
      if (auto connected = connect(); !connected) return std::unexpected(std::move(connected.error()));
    }
    auto facts = ask_server(connection_.get(), "", "", kPatience);
    if (!facts) return lost_if(std::move(facts.error()));
    run_ = std::move(facts->run);
    return std::move(facts->name);
  }

  std::string run() const override { return run_; }

  // A slot stands for a standby that is disconnected at the moment. Logical replication has no failover.
  std::string replication_risk() override {
    const auto answer = ask(connection_.get(),
                            "SELECT pg_catalog.current_setting('synchronous_standby_names') = '' AND (EXISTS (SELECT "
                            "FROM pg_catalog.pg_replication_slots WHERE slot_type = 'physical') OR EXISTS (SELECT FROM "
                            "pg_catalog.pg_stat_replication WHERE NOT EXISTS (SELECT FROM "
                            "pg_catalog.pg_replication_slots WHERE active_pid = pid)))",
                            kPatience);
    if (!answer || *PQgetvalue(answer->get(), 0, 0) != 't') return {};
    return "replication is asynchronous, so a failover can lose this database's half of a committed transaction: set "
           "synchronous_standby_names";
  }

  Result<std::vector<std::string>> prepared() override {
    auto answer = ask(connection_.get(),
                      "SELECT gid, pg_catalog.array_position(ARRAY(SELECT pid::text FROM pg_catalog.pg_stat_activity), "
                      "pg_catalog.substring(gid, '@([0-9]+)$')) IS NULL FROM pg_catalog.pg_prepared_xacts "
                      "WHERE database = pg_catalog.current_database() ORDER BY prepared",
                      kPatience);
    if (!answer) return lost_if(failed(std::move(answer.error())).error());
    ours_.clear();
    std::vector<std::string> names;
    for (int row = 0; row < PQntuples(answer->get()); ++row) {
      std::string name = PQgetvalue(answer->get(), row, 0);
      std::string ours = name.substr(0, name.rfind(kBackend));
      if (parse_branch(ours)) {
        const bool abandoned = ours != name && *PQgetvalue(answer->get(), row, 1) == 't';
        ours_[ours] = {.name = std::move(name), .abandoned = abandoned};
        name = std::move(ours);
      }
      names.push_back(std::move(name));
    }
    return names;
  }

  bool abandoned(const Branch& branch) override {
    const auto found = ours_.find(name_of(branch));
    return found != ours_.end() && found->second.abandoned;
  }

  Result<bool> end(const Branch& branch, Decision decision, bool /*by_force*/) override {
    if (!ours_.contains(name_of(branch))) {  // it may have been prepared since
      if (auto looked = prepared(); !looked) return std::unexpected(std::move(looked.error()));
    }
    const auto found = ours_.find(name_of(branch));
    if (found == ours_.end()) return true;
    auto ended = end_prepared(connection_.get(), found->second.name, decision, kPatience);
    if (!ended) return lost_if(failed(std::move(ended.error())).error());
    return *ended;
  }

 private:
  // The one server that was named, as src/interfaces/libpq/fe-connect.c has it (CONNECTION_CHECK_TARGET).
  static bool is_standby(std::string_view why) {
    constexpr std::string_view kServer = "connection to server";
    return why.contains("server is in hot standby mode") && why.find(kServer) == why.rfind(kServer);
  }
  // A connection that does not answer is of no use.
  std::unexpected<Error> lost_if(Error error) {
    if (error.kind == ErrorKind::unavailable) connection_.reset();
    return std::unexpected(std::move(error));
  }

  // What comes before `dbname` is for the user to change. The last is not: a standby tells of nothing that is prepared
  // (pg_prepared_xact() in src/backend/access/transam/twophase.c), as if all had ended.
  Result<> connect() {
    constexpr std::array<const char*, 7> kKeys = {"connect_timeout",
                                                  "client_encoding",
                                                  "fallback_application_name",
                                                  "tcp_user_timeout",
                                                  "dbname",
                                                  "target_session_attrs",
                                                  nullptr};
    const std::array<const char*, 7> values = {"5", "UTF8", "conclave txn", "10000", text_.c_str(), "primary", nullptr};
    connection_.reset(PQconnectdbParams(kKeys.data(), values.data(), 1));
    if (PQstatus(connection_.get()) == CONNECTION_OK) return {};
    std::string why = one_line(PQerrorMessage(connection_.get()));
    return fail(is_standby(why) ? ErrorKind::unsupported : ErrorKind::unavailable, std::move(why));
  }

  struct Ours {
    std::string name;  // as it was prepared
    bool abandoned = false;
  };

  const std::string text_;
  std::string run_;
  std::unique_ptr<PGconn, Clear> connection_;
  std::map<std::string, Ours> ours_;  // what prepared() has told, by names of branches
};

}  // namespace

std::unique_ptr<Participant> postgres(PGconn* connection) {
  return std::make_unique<PostgresParticipant>(connection);
}

std::unique_ptr<Database> postgres(std::string connection) {
  return std::make_unique<PostgresDatabase>(std::move(connection));
}

}  // namespace conclave::txn
