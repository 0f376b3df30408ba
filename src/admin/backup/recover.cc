#include "admin/backup/recover.h"

#include <fmt/format.h>
#include <iostream>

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
  print_note("  sessions          {}, which end, with their ephemeral nodes and locks\n\n", service.session_count());

  print_note("What may be missing:\n");
  print_note(
      "  - Writes that the other replicas acknowledged without this one. A majority suffices for that, so this\n"
      "    one may have been behind when it was last heard. If another one has a later transaction, take that.\n");
  if (!held.whole) {
    print_note("  - Everything from index {} on, which is damaged or not there{}.\n", held.at.index.next().value,
               held.left_out == 0 ? "" : fmt::format("; {} entries behind it are of no use without it", held.left_out));
  }
  if (committed_only) {
    print_note("  - Whatever follows index {}: this replica did not know yet that it was decided.\n",
               held.committed.value);
  } else if (held.at.index > held.committed) {
    print_note(
        "What may be too much:\n"
        "  - {} entries from index {} on. This replica did not know yet that they were decided, so a client may\n"
        "    have been told nothing of them, or that they failed (--committed-only leaves them out).\n",
        held.at.index - held.committed, held.committed.next().value);
  }
}

bool confirmed() {
  print_note(
      "\nGo on only if the other replicas cannot be brought back: the new cell knows nothing of them.\n"
      "Make it? [y/N] ");
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "y" || answer == "yes";
}

Result<> recover(const RecoverOptions& options) {
  if (auto fine = check_founders(options.founders); !fine) return fine;
  auto source = Source::open(options.from, options.journal);
  if (!source) return std::unexpected(source.error());
  if (source->in_use()) {
    const char* const user = backup::is_data_directory(source->journal()) ? "a replica" : "conclave backup archive";
    return fail(ErrorKind::unavailable, fmt::format("{}: {} runs on it. Stop it first", options.from, user));
  }
  const auto held = source->read({.undecided = !options.committed_only});
  if (!held) return std::unexpected(held.error());
  if (held->at.index == Index()) {
    return fail(ErrorKind::not_found,
                options.from + (held->whole ? ": this replica never had any state"
                                            : ": no snapshot can be read, nor the log from its beginning"));
  }
  print_findings(*source, *held, options.committed_only);
  if (!options.yes && !confirmed()) return fail(ErrorKind::closed, "nothing was made");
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
