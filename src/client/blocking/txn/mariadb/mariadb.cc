#include "client/blocking/txn/mariadb/mariadb.h"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <mysqld_error.h>
#include <set>
#include <thread>
#include <utility>

#include "client/blocking/txn/mariadb/connection.h"
#include "client/blocking/txn/socket.h"

namespace conclave::txn {
namespace {

constexpr auto kClosing = std::chrono::milliseconds(50);  // of a connection that is killed

Error error_of(SqlError error) {
  const ErrorKind kind = error.connection_lost() ? ErrorKind::unavailable : ErrorKind::invalid_argument;
  return {.kind = kind, .message = std::move(error.message)};
}

// As long as the connection is open nobody else can end the branch. So it takes a user lock of the branch's name: by
// that others find out which connection it is.
class MariadbParticipant final : public Participant {
 public:
  explicit MariadbParticipant(MYSQL* connection) : connection_(connection) {}

  Result<std::string> begin(const Branch& branch) override {
    branch_ = branch;
    auto facts = ask_server(connection_, name_of(branch));
    if (!facts) {
      release_lock();
      return std::unexpected(std::move(facts.error()));
    }
    if (auto started = ask(connection_, "XA START " + xid_of(branch)); !started) {
      release_lock();
      return std::unexpected(error_of(std::move(started.error())));
    }
    socket_.keep(static_cast<int>(mysql_get_socket(connection_)));
    // After an automatic reconnect, the program's statements would run outside the transaction.
    mysql_get_optionv(connection_, MYSQL_OPT_RECONNECT, &reconnects_);
    set_reconnect(0);
    run_ = std::move(facts->run);
    return std::move(facts->name);
  }
  std::string run() const override { return run_; }

  Result<> prepare() override {
    if (auto ended = end_work(); !ended) return ended;
    auto prepared = ask(connection_, "XA PREPARE " + xid_of(branch_));
    may_be_prepared_ = prepared || prepared.error().connection_lost();
    if (!prepared) return std::unexpected(error_of(std::move(prepared.error())));
    return {};
  }

  Result<> end(Decision decision) override {
    const bool commits = decision == Decision::committed;
    if (!commits) (void)end_work();  // whatever it says: a deadlock may have ended the work before
    auto ended = ask(connection_, (commits ? "XA COMMIT " : "XA ROLLBACK ") + xid_of(branch_));
    if (ended) release_lock();
    set_reconnect(reconnects_);
    if (ended) return {};
    // What was not prepared ends with its connection, or has been rolled back already.
    const bool gone = ended.error().connection_lost() || ended.error().number == ER_XAER_NOTA;
    if (!commits && !may_be_prepared_ && gone) return {};
    return std::unexpected(error_of(std::move(ended.error())));
  }

  void let_go() override {
    socket_.cut();
    set_reconnect(reconnects_);
  }
  void interrupt() override { socket_.cut(); }

 private:
  // No statement of the program is a part of the branch after this.
  Result<> end_work() {
    if (std::exchange(work_ended_, true)) return {};
    auto ended = ask(connection_, "XA END " + xid_of(branch_));
    if (!ended) return std::unexpected(error_of(std::move(ended.error())));
    return {};
  }
  void release_lock() { (void)ask(connection_, fmt::format("DO RELEASE_LOCK('{}')", name_of(branch_))); }
  void set_reconnect(my_bool on) { mysql_optionsv(connection_, MYSQL_OPT_RECONNECT, &on); }

  MYSQL* const connection_;
  my_bool reconnects_ = 0;  // as the program has set it
  std::string run_;
  Branch branch_;
  bool work_ended_ = false;
  bool may_be_prepared_ = false;
  Socket socket_;
};

class MariadbDatabase final : public Database {
 public:
  explicit MariadbDatabase(std::map<std::string, std::string> words) : words_(std::move(words)) {}

  Result<std::string> name() override {
    if (connection_ != nullptr && mysql_ping(connection_.get()) != 0) connection_.reset();
    if (connection_ == nullptr) {
      auto connected = connect(words_);
      if (!connected) return std::unexpected(std::move(connected.error()));
      connection_ = *std::move(connected);
    }
    auto facts = ask_server(connection_.get());
    if (!facts) return std::unexpected(std::move(facts.error()));
    if (auto checked = check_primary(connection_.get(), facts->name); !checked) {
      return std::unexpected(std::move(checked.error()));
    }
    run_ = std::move(facts->run);
    return std::move(facts->name);
  }
  std::string run() const override { return run_; }

  // Semi-synchronous replication becomes asynchronous after its timeout, which is 10 s by default. With the default
  // wait point, XA PREPARE does not wait for a replica at all.
  std::string replication_risk() override {
    const auto rows = ask(connection_.get(),
                          "SELECT @@GLOBAL.rpl_semi_sync_master_enabled OR SUM(VARIABLE_NAME = 'SLAVES_CONNECTED' AND "
                          "VARIABLE_VALUE <> '0'), SUM(VARIABLE_VALUE = 'ON') AND "
                          "@@GLOBAL.rpl_semi_sync_master_wait_point = 'AFTER_SYNC' AND "
                          "@@GLOBAL.rpl_semi_sync_master_wait_no_slave AND @@GLOBAL.rpl_semi_sync_master_timeout >= "
                          "86400000 FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME IN ('SLAVES_CONNECTED', "
                          "'RPL_SEMI_SYNC_MASTER_STATUS')");
    if (!rows || rows->front()[0] != "1" || rows->front()[1] == "1") return {};
    return "replication is asynchronous or can become so, and a failover can then lose this database's half of a "
           "committed transaction: set rpl_semi_sync_master_enabled=ON, rpl_semi_sync_master_wait_point=AFTER_SYNC, "
           "rpl_semi_sync_master_wait_no_slave=ON and rpl_semi_sync_master_timeout=86400000";
  }

  // FORMAT='SQL' gives 'GLOBAL','BRANCH' as XA statements take them; ours need no hexadecimal digits.
  Result<std::vector<std::string>> prepared() override {
    auto rows = ask(connection_.get(), "XA RECOVER FORMAT='SQL'");
    if (!rows) return std::unexpected(error_of(std::move(rows.error())));
    std::vector<std::string> names;
    for (auto& row : *rows) {
      std::string xid = row.back().value_or("");
      const size_t middle = xid.find("','");
      const bool plain = xid.size() > 2 && xid.front() == '\'' && xid.back() == '\'' && middle != std::string::npos;
      std::string ours = plain ? xid.substr(1, middle - 1) + '-' + xid.substr(middle + 3, xid.size() - middle - 4) : "";
      names.push_back(parse_branch(ours) ? std::move(ours) : std::move(xid));
    }
    if (auto looked = look_for_holders(names); !looked) return std::unexpected(std::move(looked.error()));
    return names;
  }

  bool abandoned(const Branch& branch) override { return abandoned_.contains(name_of(branch)); }

  Result<bool> end(const Branch& branch, Decision decision, bool by_force) override {
    const char* const how = decision == Decision::committed ? "XA COMMIT " : "XA ROLLBACK ";
    auto ended = ask(connection_.get(), how + xid_of(branch));
    // A branch that had changed nothing is rolled back when its connection ends (sql/xa.cc, trans_xa_detach()).
    if (ended || ended.error().number == ER_XA_RBROLLBACK) return true;
    if (ended.error().number != ER_XAER_NOTA) return std::unexpected(error_of(std::move(ended.error())));
    // There is none, or another connection holds it (sql/xa.cc, xid_cache_search()).
    auto left = prepared();
    if (!left) return std::unexpected(std::move(left.error()));
    if (std::ranges::find(*left, name_of(branch)) == left->end()) return true;
    if (!by_force) return false;
    if (auto closed = close_holder(branch); !closed) return std::unexpected(std::move(closed.error()));
    std::this_thread::sleep_for(kClosing);
    return end(branch, decision, /*by_force=*/false);
  }

 private:
  // Whose user lock is free has lost its connection.
  Result<> look_for_holders(const std::vector<std::string>& names) {
    abandoned_.clear();
    std::vector<std::string> ours;
    std::ranges::copy_if(names, std::back_inserter(ours), [](const std::string& name) { return !!parse_branch(name); });
    if (ours.empty()) return {};
    std::string sql = "SELECT";
    for (const std::string& name : ours)
      sql += fmt::format("{} IS_USED_LOCK('{}')", sql.back() == ')' ? "," : "", name);
    auto holders = ask(connection_.get(), sql);
    if (!holders) return std::unexpected(error_of(std::move(holders.error())));
    for (size_t i = 0; i < ours.size(); ++i) {
      if (!holders->front()[i]) abandoned_.insert(std::move(ours[i]));
    }
    return {};
  }
  Result<> close_holder(const Branch& branch) {
    auto holder = ask(connection_.get(), fmt::format("SELECT IS_USED_LOCK('{}')", name_of(branch)));
    if (!holder) return std::unexpected(error_of(std::move(holder.error())));
    const auto& id = holder->front().front();
    if (!id) return {};  // it has just gone
    auto closed = ask(connection_.get(), "KILL CONNECTION " + *id);
    if (closed || closed.error().number == ER_NO_SUCH_THREAD) return {};
    return std::unexpected(error_of(std::move(closed.error())));
  }

  const std::map<std::string, std::string> words_;
  std::string run_;
  Connection connection_;
  std::set<std::string> abandoned_;  // of what prepared() has told
};

}  // namespace

std::unique_ptr<Participant> mariadb(MYSQL* connection) {
  return std::make_unique<MariadbParticipant>(connection);
}

Result<std::unique_ptr<Database>> mariadb(const std::string& connection) {
  auto words = parse_words(connection, {"host", "port", "socket", "user", "password", "defaults"});
  if (!words) return std::unexpected(std::move(words.error()));
  return std::make_unique<MariadbDatabase>(*std::move(words));
}

}  // namespace conclave::txn
