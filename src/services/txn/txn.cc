#include "services/txn/txn.h"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <memory>
#include <set>
#include <utility>

#include "cli/command/output.h"
#include "cli/command/print_text.h"
#include "cli/options/addresses.h"
#include "client/blocking/client.h"
#include "client/blocking/servers.h"
#include "client/blocking/txn/cell/cell.h"
#include "client/blocking/txn/ledger.h"
#include "client/blocking/txn/mariadb/mariadb.h"
#include "client/blocking/txn/postgres/postgres.h"
#include "client/blocking/txn/recovery.h"
#include "process/periodic.h"
#include "process/process.h"
#include "services/txn/text.h"

namespace conclave::cli {
namespace {

constexpr Duration kPause = Duration::millis(200);  // between the rounds of one that is no service
// A single run fails if a database does not answer its first round, which includes connecting and logging in.
constexpr Duration kSingleRunDatabaseTimeoutMin = Duration::seconds(5);

int complain(const chubby::CallError& error) {
  const bool unreachable =
      error.code == chubby::CallCode::session_expired || error.code == chubby::CallCode::deadline_exceeded;
  return refuse(txn::words(error), unreachable ? kCellUnreachable : kCellRefused);
}

Result<std::unique_ptr<blocking::Client>> make_client(const CellOptions& cell) {
  std::shared_ptr<const chubby::Encryption> encryption;
  if (cell.tls) {
    auto made = blocking::make_encryption(*cell.tls);
    if (!made) return fail(made.error().kind, "TLS: " + made.error().message);
    encryption = *std::move(made);
  }
  return std::make_unique<blocking::Client>(client_options(cell, std::move(encryption)));
}

// The transactions whose names begin so. `strange`: files that are no records.
chubby::Outcome<std::vector<ListedTransaction>> read_transactions(const txn::Ledger& ledger, std::string_view prefix,
                                                                  const blocking::CallOptions& call,
                                                                  std::vector<chubby::CallError>* strange) {
  const auto names = ledger.list(call);
  if (!names) return std::unexpected(names.error());
  std::vector<ListedTransaction> out;
  for (const std::string& name : *names) {
    if (!name.starts_with(prefix)) continue;
    auto entry = ledger.find(name, call);
    if (!entry && entry.error().code == chubby::CallCode::bad_argument) {
      strange->push_back(std::move(entry.error()));
      continue;
    }
    if (!entry) return std::unexpected(std::move(entry.error()));
    if (!*entry) continue;  // it has ended meanwhile
    out.push_back({.name = name, .modified_ms = (*entry)->modified_ms, .record = std::move((*entry)->record)});
  }
  return out;
}

// The one whose name begins so. Returns an exit code.
int find_transaction(const CellOptions& cell, const txn::Ledger& ledger, const std::string& name,
                     ListedTransaction* found) {
  std::vector<chubby::CallError> strange;
  auto transactions = read_transactions(ledger, name, {.timeout = cell.patience}, &strange);
  if (!transactions) return complain(transactions.error());
  if (!strange.empty()) return complain(strange.front());
  if (transactions->empty()) {
    return refuse(fmt::format("transaction {} was not found: it was aborted, or has finished in all databases", name),
                  kCellRefused);
  }
  if (transactions->size() > 1) {
    return refuse(fmt::format("{} transactions match the ambiguous prefix {}", transactions->size(), name),
                  kCellRefused);
  }
  *found = std::move(transactions->front());
  return kCellDone;
}

Result<std::vector<std::unique_ptr<txn::Database>>> databases_of(const TxnRecoverOptions& options) {
  std::vector<std::unique_ptr<txn::Database>> databases;
  databases.reserve(options.postgres.size() + options.mariadb.size());
  for (const std::string& connection : options.postgres) databases.push_back(txn::postgres(connection));
  for (const std::string& words : options.mariadb) {
    auto database = txn::mariadb(words);
    if (!database) return fail(database.error().kind, "--mariadb: " + database.error().message);
    databases.push_back(*std::move(database));
  }
  return databases;
}

// Clients of other cells, with the same user, and the files there.
Result<std::vector<std::unique_ptr<blocking::Client>>> add_cells(
    const CellOptions& cell, const std::vector<std::string>& replicas,
    std::vector<std::unique_ptr<txn::Database>>* databases) {
  std::vector<std::unique_ptr<blocking::Client>> clients;
  for (const std::string& text : replicas) {
    auto servers = blocking::parse_servers(text);
    if (!servers) return fail(servers.error().kind, "--conclave: " + servers.error().message);
    CellOptions other = cell;
    other.servers = *std::move(servers);
    other.cell.clear();
    auto client = make_client(other);
    if (!client) return std::unexpected(std::move(client.error()));
    databases->push_back(txn::cell_database(**client));
    clients.push_back(*std::move(client));
  }
  return clients;
}

// Transactions that a further round may end.
std::set<std::string> unfinished(const txn::RecoveryReport& report) {
  std::set<std::string> names(report.open.begin(), report.open.end());
  for (const auto& branch : report.left) names.insert(branch.transaction);
  return names;
}

}  // namespace

int list_transactions(const CellOptions& cell, const std::string& directory) {
  const auto client = make_client(cell);
  if (!client) return refuse(client.error().message, kCellMisused);
  const txn::Ledger ledger(**client, directory);
  std::vector<chubby::CallError> strange;
  const auto transactions = read_transactions(ledger, "", {.timeout = cell.patience}, &strange);
  if (!transactions) return complain(transactions.error());
  print_text(stdout, cell.json ? transactions_json(*transactions) : transactions_text(*transactions));
  for (const chubby::CallError& error : strange) complain(error);
  return strange.empty() ? kCellDone : kCellRefused;
}

int show_transaction(const CellOptions& cell, const std::string& directory, const std::string& name) {
  const auto client = make_client(cell);
  if (!client) return refuse(client.error().message, kCellMisused);
  ListedTransaction one;
  if (const int code = find_transaction(cell, txn::Ledger(**client, directory), name, &one); code != 0) return code;
  print_text(stdout, cell.json ? transaction_json(one) + '\n' : transaction_text(one));
  return kCellDone;
}

int forget_database(const CellOptions& cell, const std::string& directory, const std::string& name,
                    const std::string& database) {
  const auto client = make_client(cell);
  if (!client) return refuse(client.error().message, kCellMisused);
  const txn::Ledger ledger(**client, directory);
  ListedTransaction one;
  if (const int code = find_transaction(cell, ledger, name, &one); code != 0) return code;
  auto entry = ledger.find(one.name, {.timeout = cell.patience});
  if (!entry) return complain(entry.error());
  if (!*entry || (*entry)->record.state == txn::Decision::open) {
    return refuse(fmt::format("transaction {} is not committed or aborted yet, and `txn forget` applies only to "
                              "decided transactions: run `conclave txn recover`",
                              one.name),
                  kCellRefused);
  }
  bool has_part = false;
  for (txn::Member& member : (*entry)->record.members) {
    if (member.database != database) continue;
    has_part = member.ended = true;
  }
  if (!has_part) {
    return refuse(
        fmt::format("database {} is not a participant of transaction {}: see `conclave txn show`", database, one.name),
        kCellRefused);
  }
  const auto written = ledger.write(**entry, {.timeout = cell.patience});
  return written ? kCellDone : complain(written.error());
}

int recover_transactions(const CellOptions& cell, const TxnRecoverOptions& options) {
  auto databases = databases_of(options);
  if (!databases) return refuse(databases.error().message, kCellMisused);
  process::Process process("txn", options.process);
  if (const auto started = process.start(); !started) return exit_status(started);
  const auto client = make_client(cell);
  if (!client) return refuse(client.error().message, kCellMisused);
  databases->push_back(txn::cell_database(**client));  // its own files may have a part
  const auto others = add_cells(cell, options.cells, &*databases);
  if (!others) return refuse(others.error().message, kCellMisused);
  const bool service = options.every > Duration();
  txn::RecoveryOptions recovery_options{.directory = options.directory, .kept = options.kept};
  const Duration database_timeout = std::max(options.wait, kSingleRunDatabaseTimeoutMin);
  if (!service) recovery_options.answer = database_timeout;
  txn::Recovery recovery(**client, *std::move(databases), std::move(recovery_options));
  RecoveryText text(cell.json);
  const Instant begun = (*client)->core()->now();
  std::set<std::string> waits;  // of those that were there at first
  bool has_seen_all = false;    // Every database has answered or timed out once.
  const auto round = [&]() -> process::Round {
    const auto report = recovery.round({.timeout = cell.patience});
    if (!report) {
      const int code = complain(report.error());
      if (!service) return {.exit_code = code};
      if ((*client)->session_state() == chubby::SessionState::expired) (*client)->restart();
      return {.problem = txn::words(report.error())};
    }
    print_text(stdout, text.lines(*report));
    if (service) return {.problem = report->troubles.empty() ? "" : "the last transaction recovery pass had errors"};
    const std::set<std::string> now = unfinished(*report);
    if (!has_seen_all) waits = now;
    has_seen_all = has_seen_all || !report->is_partial;
    if (report->is_partial && (*client)->core()->now() - begun < database_timeout * 2) return {};
    std::erase_if(waits, [&](const std::string& name) { return !now.contains(name); });
    if (waits.empty()) return {.exit_code = report->troubles.empty() ? kCellDone : kCellRefused};
    if ((*client)->core()->now() - begun < options.wait) return {};
    return {.exit_code =
                refuse(fmt::format("timed out recovering transactions: {}", fmt::join(waits, ", ")), kCellRefused)};
  };
  return run_periodically(process, service ? options.every : kPause, round)
      .value_or(service ? kCellDone : kCellRefused);
}

}  // namespace conclave::cli
