#include "admin/backup/recover.h"

#include <fmt/format.h>

#include "admin/backup/new_cell.h"
#include "admin/backup/source/source.h"
#include "cli/command/output.h"
#include "consensus/factory/factory.h"
#include "os/log/log_line.h"
#include "state/keys/keyspace.h"

namespace conclave::cli {
namespace {

void print_findings(const Source& source, const backup::HeldState& held, bool committed_only) {
  const state::Service& service = *held.service;
  print_note("{} has the state of replica {} ({})\n", source.directory(), source.number(held.replica),
             consensus::title_of(held.engine));
  print_note("  last transaction  {:#x} of {}, at index {}\n", held.at.zxid.value,
             os::format_utc(service.last_time_ms()), held.at.index.value);
  print_note("  nodes             {}\n", service.node_count());
  if (const keys::Keyspace& keyspace = service.keyspace(); keyspace.is_open()) {
    print_note("  keys              {}, at revision {}\n", keyspace.key_count(), keyspace.revision());
  }
  print_note("  sessions          {}, which will end, along with their ephemeral nodes and locks\n\n",
             service.session_count());

  print_note("What may be missing:\n");
  print_note(
      "  - Writes that a majority acknowledged without this replica, which may have been lagging.\n"
      "    If another replica has a later transaction, recover from that replica instead.\n");
  if (!held.whole) {
    print_note("  - The log from index {} on, which is damaged or missing{}.\n", held.at.index.next().value,
               held.left_out == 0 ? "" : fmt::format("; {} later log entries cannot be applied", held.left_out));
  }
  if (committed_only) {
    print_note("  - All entries after index {}: this replica did not know whether they were committed.\n",
               held.committed.value);
  } else if (held.at.index > held.committed) {
    print_note(
        "What is kept but may be uncommitted:\n"
        "  - {} entries from index {} on. This replica did not know whether they were committed, so their clients\n"
        "    may have received an error or no reply (--committed-only discards them).\n",
        held.at.index - held.committed, held.committed.next().value);
  }
}

bool confirmed() {
  print_note(
      "\nContinue only if the other replicas are permanently lost: they will not be members of the new cell.\n"
      "Create the new cell? [y/N] ");
  return answered_yes();
}

Result<> recover(const RecoverOptions& options) {
  if (auto fine = check_founders(options.founders); !fine) return fine;
  auto source = Source::open(options.from, options.journal);
  if (!source) return std::unexpected(source.error());
  if (source->in_use()) {
    const char* const user = backup::is_data_directory(source->journal()) ? "a replica" : "conclave backup archive";
    return fail(ErrorKind::unavailable,
                fmt::format("{}: {} is using this directory. Stop that process first", options.from, user));
  }
  const auto held = source->read({.undecided = !options.committed_only});
  if (!held) return std::unexpected(held.error());
  if (held->at.index == Index()) {
    return fail(ErrorKind::not_found,
                options.from +
                    (held->whole ? ": this replica has no data to recover"
                                 : ": there is no readable snapshot, and the log cannot be read from its beginning"));
  }
  print_findings(*source, *held, options.committed_only);
  if (!options.yes && !confirmed()) return fail(ErrorKind::closed, "cancelled: nothing was created");
  print_note("\n");
  const std::vector<int64_t> itself = {source->number(held->replica)};
  return make_cell({.directory = options.data,
                    .founders = options.founders.empty() ? itself : options.founders,
                    .engine = held->engine},
                   *held->service, held->at, held->promised);
}

}  // namespace

int run_recover(const RecoverOptions& options) {
  return exit_status(recover(options));
}

}  // namespace conclave::cli
