#include "client/blocking/txn/mariadb/connection.h"

#include <algorithm>
#include <errmsg.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <mysqld_error.h>

#include "base/codec/text.h"

namespace conclave::txn {
namespace {

constexpr unsigned long kVersionMin = 100'502;  // 10.5.2, MDEV-742: prepared branches outlive their connection

const std::string& text_of(const std::optional<std::string>& value) {
  static const std::string none;
  return value ? *value : none;
}

}  // namespace

bool SqlError::connection_lost() const {
  return number >= CR_MIN_ERROR && number <= CR_MAX_ERROR;
}

std::expected<Rows, SqlError> ask(MYSQL* connection, const std::string& sql) {
  const auto error = [&] {
    return std::unexpected(SqlError{.number = mysql_errno(connection), .message = mysql_error(connection)});
  };
  if (mysql_real_query(connection, sql.data(), sql.size()) != 0) return error();
  const auto release = [](MYSQL_RES* rows) { mysql_free_result(rows); };
  const std::unique_ptr<MYSQL_RES, decltype(release)> result(mysql_store_result(connection), release);
  Rows rows;
  if (result == nullptr) return mysql_errno(connection) == 0 ? std::expected<Rows, SqlError>(rows) : error();
  while (char** const row = mysql_fetch_row(result.get())) {
    const unsigned long* const sizes = mysql_fetch_lengths(result.get());
    auto& values = rows.emplace_back(mysql_num_fields(result.get()));
    for (size_t i = 0; i < values.size(); ++i) {
      if (row[i] != nullptr) values[i] = std::string(row[i], sizes[i]);
    }
  }
  return rows;
}

std::string xid_of(const Branch& branch) {
  return fmt::format("'{}','{}'", common_name(branch), branch.number);
}

// The end of a UUID() is drawn when the server starts (mysys/my_uuid.c, my_uuid_init()).
Result<ServerFacts> ask_server(MYSQL* connection, const std::string& lock) {
  const std::string version = mysql_get_server_info(connection);
  if (!version.contains("MariaDB") || mysql_get_server_version(connection) < kVersionMin) {
    return fail(
        ErrorKind::unsupported,
        fmt::format(
            "the database server has version {}, but transactions over several databases need MariaDB 10.5 or later",
            version));
  }
  const std::string locking = lock.empty() ? "0" : fmt::format("GET_LOCK('{}', 0)", lock);
  const auto rows = ask(connection, "SELECT " + locking +
                                        ", @@GLOBAL.innodb_flush_log_at_trx_commit, CONCAT(@@hostname, ':', @@port), "
                                        "LEFT(SHA1(CONCAT(@@datadir, @@server_uid)), 12), RIGHT(UUID(), 17)");
  if (!rows && rows.error().number == ER_UNKNOWN_SYSTEM_VARIABLE) {
    return fail(ErrorKind::unsupported, fmt::format("MariaDB {} has no server_uid, which is needed to identify the "
                                                    "server: upgrade to a later release of the same series",
                                                    version));
  }
  if (!rows) return fail(ErrorKind::unavailable, rows.error().message);
  const auto& row = rows->front();
  const std::string where = text_of(row[2]);
  if (text_of(row[1]) != "1" && text_of(row[1]) != "3") {  // 3: one sync more
    return fail(ErrorKind::unsupported,
                fmt::format("MariaDB at {} cannot join the transaction: a crash could undo its commits, because "
                            "innodb_flush_log_at_trx_commit is {}; set it to 1",
                            where, text_of(row[1])));
  }
  return ServerFacts{.name = fmt::format("mariadb {}/{}", where, text_of(row[3])), .run = text_of(row[4])};
}

// A replica holds what its primary has prepared, without the user locks, and stops if somebody else ends that. Whoever
// may not ask whether the server is one takes what it has written last: something of its own, or another one's.
Result<> check_primary(MYSQL* connection, const std::string& name) {
  const auto rows = ask(connection,
                        "SELECT @@GLOBAL.read_only, VARIABLE_VALUE, @@GLOBAL.gtid_slave_pos <> '' AND "
                        "@@GLOBAL.gtid_slave_pos = @@GLOBAL.gtid_current_pos FROM information_schema.GLOBAL_STATUS "
                        "WHERE VARIABLE_NAME = 'SLAVES_RUNNING'");
  if (!rows || rows->empty())
    return fail(ErrorKind::unavailable,
                rows ? "the MariaDB server did not report its replication status" : rows.error().message);
  const auto replicated = ask(connection, "SHOW ALL SLAVES STATUS");
  const auto& row = rows->front();
  const bool follows = replicated ? !replicated->empty() : text_of(row[1]) != "0" || text_of(row[2]) != "0";
  if (follows) {
    return fail(
        ErrorKind::unsupported,
        fmt::format("{} is a replica, and prepared transactions must be finished on its primary: specify the primary{}",
                    name,
                    replicated ? ""
                               : "; if the server is no longer a replica, grant the SLAVE MONITOR privilege so that "
                                 "its status can be checked"));
  }
  if (text_of(row[0]) != "0" && text_of(row[0]) != "OFF") {
    return fail(ErrorKind::unavailable,
                fmt::format("{} is read-only, so its prepared transactions cannot be committed or rolled back", name));
  }
  return {};
}

Result<std::map<std::string, std::string>> parse_words(std::string_view text,
                                                       const std::vector<std::string_view>& known) {
  std::map<std::string, std::string> words;
  size_t at = 0;
  while ((at = text.find_first_not_of(" \t\r\n", at)) != std::string_view::npos) {
    const size_t equals = std::min(text.find_first_of("= \t\r\n", at), text.size());
    const std::string key(text.substr(at, equals - at));
    if (equals == text.size() || text[equals] != '=' || std::ranges::find(known, key) == known.end()) {
      return fail(
          ErrorKind::invalid_argument,
          fmt::format("unknown connection parameter \"{}\": expected one of {}=...", key, fmt::join(known, "=..., ")));
    }
    at = equals + 1;
    std::string& value = words[key];
    value.clear();
    const bool quoted = at < text.size() && text[at] == '\'';
    if (quoted) ++at;
    while (at < text.size() && (quoted ? text[at] != '\'' : !std::string_view(" \t\r\n").contains(text[at]))) {
      if (quoted && text[at] == '\\' && at + 1 < text.size()) ++at;
      value += text[at++];
    }
    if (quoted && at++ == text.size()) {
      return fail(ErrorKind::invalid_argument, fmt::format("the value of {} has no closing quote", key));
    }
  }
  return words;
}

Result<Connection> connect(const std::map<std::string, std::string>& words) {
  const auto value = [&](const char* key) -> const char* {
    const auto found = words.find(key);
    return found == words.end() || found->second.empty() ? nullptr : found->second.c_str();
  };
  unsigned port = 0;
  if (const char* const text = value("port")) {
    const auto number = parse_number<uint16_t>(text);
    if (!number) return fail(ErrorKind::invalid_argument, fmt::format("port: \"{}\" is not a valid port number", text));
    port = *number;
  }
  // Before 3.4 the client library encrypts only if it is told to, and then takes no server without TLS.
  for (const bool encrypted : {true, false}) {
    Connection connection(mysql_init(nullptr));
    const unsigned connect_s = 5, answer_s = 10;
    mysql_optionsv(connection.get(), MYSQL_OPT_CONNECT_TIMEOUT, &connect_s);
    mysql_optionsv(connection.get(), MYSQL_OPT_READ_TIMEOUT, &answer_s);
    mysql_optionsv(connection.get(), MYSQL_OPT_WRITE_TIMEOUT, &answer_s);
    if (const char* const file = value("defaults")) {
      mysql_optionsv(connection.get(), MYSQL_READ_DEFAULT_FILE, file);
      mysql_optionsv(connection.get(), MYSQL_READ_DEFAULT_GROUP, "client");
    }
    const char enforce = 1;
    if (encrypted) mysql_optionsv(connection.get(), MYSQL_OPT_SSL_ENFORCE, &enforce);
    if (mysql_real_connect(connection.get(), value("host"), value("user"), value("password"), nullptr, port,
                           value("socket"), 0) != nullptr) {
      return connection;
    }
    char verifies = 0;
    mysql_get_optionv(connection.get(), MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies);
    if (encrypted && verifies == 0 && mysql_errno(connection.get()) == CR_SSL_CONNECTION_ERROR) continue;
    return fail(ErrorKind::unavailable, mysql_error(connection.get()));
  }
  return fail(ErrorKind::unavailable, "the database server does not answer");
}

}  // namespace conclave::txn
