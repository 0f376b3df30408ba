// Checks the C++ participants on real connections, for the case `connections` of txn_test.py. Prints what fails.
//
//   txn_connections POSTGRES_CONNECTION MARIADB_SOCKET
#include <fmt/format.h>
#include <libpq-fe.h>
#include <mysql.h>
#include <string>
#include <string_view>

#include "client/blocking/txn/mariadb/mariadb.h"
#include "client/blocking/txn/postgres/postgres.h"

namespace conclave::transfers {
namespace {

int failures = 0;

void expect(bool holds, std::string_view what) {
  if (holds) return;
  fmt::print("failed: {}\n", what);
  ++failures;
}

txn::Branch branch(uint32_t number) {
  return {.cell = std::string(txn::kCellDigits, '0'),
          .transaction = std::string(txn::kTransactionDigits, '0'),
          .number = number};
}

void check_postgres(const char* text) {
  PGconn* const connection = PQconnectdb(text);
  PQclear(PQexec(connection, "BEGIN"));
  const auto outer = txn::postgres(connection);
  expect(outer->begin(branch(1)).has_value(), "an open transaction can be enlisted");
  expect(!txn::postgres(connection)->begin(branch(2)), "an enlisted connection is refused");
  expect(outer->prepare() && outer->end(txn::Decision::aborted), "the outer transaction is intact");

  const auto ended = txn::postgres(connection);
  expect(ended->begin(branch(3)).has_value(), "the connection can be enlisted again");
  PQclear(PQexec(connection, "ROLLBACK; BEGIN"));
  expect(!ended->prepare(), "another transaction is not prepared in place of the enlisted one");
  expect(ended->end(txn::Decision::aborted).has_value(), "it is rolled back");
  PQfinish(connection);
}

void check_mariadb(const char* socket) {
  MYSQL* const connection = mysql_init(nullptr);
  const my_bool reconnects = 1;
  mysql_optionsv(connection, MYSQL_OPT_RECONNECT, &reconnects);
  expect(mysql_real_connect(connection, nullptr, "bank", nullptr, "bank", 0, socket, 0) != nullptr, "connect");
  // The library reports a lost transaction once, and may reconnect at the next statement.
  const auto answers = [&] { return mysql_query(connection, "DO 1") == 0 || mysql_query(connection, "DO 2") == 0; };
  const auto participant = txn::mariadb(connection);
  expect(participant->begin(branch(1)).has_value(), "MariaDB can be enlisted");
  mysql_query(connection, "KILL CONNECTION CONNECTION_ID()");
  expect(!answers(), "an enlisted connection does not reconnect");
  expect(participant->end(txn::Decision::aborted).has_value(), "its branch has ended with it");
  expect(answers(), "it reconnects afterwards");
  mysql_close(connection);
}

}  // namespace
}  // namespace conclave::transfers

int main(int argc, char** argv) {
  using namespace conclave::transfers;
  if (argc != 3) return 2;
  check_postgres(argv[1]);
  check_mariadb(argv[2]);
  return failures == 0 ? 0 : 1;
}
