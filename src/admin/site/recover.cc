#include "admin/site/recover.h"

#include <algorithm>
#include <fmt/format.h>

#include "admin/backup/contents.h"
#include "admin/backup/new_cell.h"
#include "admin/backup/source/source.h"
#include "admin/site/members.h"
#include "base/server_number.h"
#include "cli/command/output.h"
#include "os/clock.h"
#include "os/log/log_line.h"
#include "os/peers/succession.h"
#include "os/read_file.h"
#include "server/site/marks.h"

namespace conclave::cli {
namespace {

Result<server::Configuration> read_configuration(const SiteRecoverOptions& options) {
  settings::Problems problems;
  server::Configuration configuration = options.config.empty()
                                            ? server::load_zoo_cfg(options.zoo_cfg, os::read_whole_file, &problems)
                                            : server::load_toml(options.config, os::read_whole_file, &problems);
  if (!problems.has_errors()) return configuration;
  std::string text = "the configuration is invalid:";
  for (const settings::Problem& problem : problems.sorted()) text += "\n" + to_string(problem);
  return fail(ErrorKind::invalid_argument, text);
}

Result<backup::HeldState> read_own_state(const Source& source, const server::Configuration& configuration) {
  if (const auto why = server::why_superseded(source.directory())) return fail(ErrorKind::already_exists, *why);
  auto held = source.read({.undecided = true});
  if (!held) return held;
  if (held->at.cell != configuration.cell.id() || held->replica != replica_id_of(configuration.replica.id)) {
    return fail(ErrorKind::invalid_argument, source.directory() +
                                                 " has the data of another cell or replica: the data does not match "
                                                 "the cell and replica ID in the configuration");
  }
  if (held->at.index == Index())
    return fail(ErrorKind::not_found, source.directory() + " has no replica data to recover");
  return held;
}

void print_members(const std::vector<SiteMember>& members) {
  for (const SiteMember& member : members) {
    std::string state = member.silence.empty() ? "answers" : "does not answer";
    if (member.end) state = fmt::format("log up to index {}, epoch {}", member.end->index, member.end->epoch);
    const char* role = member.witness ? "witness" : member.voter || member.outgoing ? "voter" : "observer";
    print_note("replica {:<3} {:<8} {:<21} {}{}\n", member.number, role, env::to_string(member.client), state,
               member.local ? " (this one)" : "");
    if (member.log_start != 0) print_note("  this replica has discarded its log up to index {}\n", member.log_start);
    if (member.waiting) print_note("  it reports: {}\n", member.waiting.text);
  }
}

void print_losses(const backup::HeldState& held, bool lost_had_quorum) {
  const state::Service& service = *held.service;
  print_note("\nThe cell goes on from transaction {:#x} of {}, with {}.\n\nWhat may be lost:\n", held.at.zxid.value,
             os::format_utc(service.last_time_ms()), contents_text(service));
  print_note("  - Every write with a later transaction than {:#x}.\n", held.at.zxid.value);
  print_note(
      "{}",
      lost_had_quorum
          ? "    No full replica of this site was needed to acknowledge them. If the lost replicas still run as a\n"
            "    quorum, their further writes are lost too: stop them, or keep clients away from them.\n"
          : "    The lost replicas were not a quorum, so each acknowledged write had reached this site.\n");
  if (!held.whole) print_note("    This log is damaged at index {}, and ends there.\n", held.at.index.next().value);
  print_note("  - Every session, with its ephemeral nodes and locks; open sessions: {}.\n", service.session_count());
  if (held.at.index > held.committed) {
    print_note("Kept: the log after index {}, which this replica did not know to be committed.\n",
               held.committed.value);
  }
}

bool confirmed() {
  print_note("\nPermanently abandon the lost replicas, and continue with this replica alone? [y/N] ");
  return answered_yes();
}

Result<> make_successor(const SiteRecoverOptions& options, const server::Configuration& configuration,
                        const backup::HeldState& held, const std::vector<SiteMember>& members) {
  const CellId successor = os::successor_of(held.at.cell, static_cast<uint32_t>(os::Entropy().u64()));
  std::vector<env::Address> former;
  for (const SiteMember& member : members) {
    if (!member.local && member.peer.port != 0) former.push_back(member.peer);
  }
  print_note("\n");
  const auto made =
      make_cell({.directory = options.data,
                 .founders = {configuration.replica.id},
                 .engine = held.engine,
                 .identity = successor,
                 .add_files = [&](const std::string& into) { return server::write_former_replicas(into, former); }},
                *held.service, held.at, held.promised);
  if (!made) return made;
  print_note("The lost replicas shut down when this replica contacts them, and cannot restart with their old data.\n");
  if (const auto marked = server::mark_superseded(configuration.replica.data_directory, successor); !marked) {
    fmt::print(stderr,
               "conclave site recover: warning: never start a replica on {} again; the directory could not be marked "
               "as superseded: {}\n",
               configuration.replica.data_directory, marked.error().message);
  }
  return {};
}

Result<> recover_site(const SiteRecoverOptions& options) {
  const auto configuration = read_configuration(options);
  if (!configuration) return std::unexpected(configuration.error());
  const auto source = Source::open(configuration->replica.data_directory, configuration->replica.journal_directory);
  if (!source) return std::unexpected(source.error());
  const auto held = read_own_state(*source, *configuration);
  if (!held) return std::unexpected(held.error());
  const auto identity = backup::read_identity(source->journal());
  const auto survey = [&]() -> Result<std::vector<SiteMember>> {
    auto members = members_of(*configuration, *held, identity, options.tls != nullptr);
    if (!members) return members;
    if (auto asked = ask_members(options.tls, options.timeout, &*members); !asked)
      return std::unexpected(asked.error());
    return members;
  };
  auto members = survey();
  if (!members) return std::unexpected(members.error());
  print_members(*members);
  if (auto allowed = may_go_on(*members, options.lost); !allowed) return allowed;
  print_losses(*held, lost_could_decide(*members, options.lost));
  if (options.dry_run) {
    print_json_result(JsonObject()
                          .boolean("dry_run", true)
                          .text("transaction", fmt::format("{:#x}", held->at.zxid.value))
                          .boolean("lost_had_quorum", lost_could_decide(*members, options.lost))
                          .boolean("log_damaged", !held->whole));
    print_note("\nNothing was changed. To continue, {}run the command without --dry-run.\n",
               source->in_use() ? "stop this replica and " : "");
    return {};
  }
  if (source->in_use())
    return fail(ErrorKind::unavailable, "this replica is running: stop it first, and leave the other replicas running");
  if (!options.yes) {
    if (!confirmed()) return fail(ErrorKind::closed, "nothing was changed");
    members = survey();  // the question may have been open for hours
    if (!members) return std::unexpected(members.error());
    if (auto allowed = may_go_on(*members, options.lost); !allowed) return allowed;
  }
  return make_successor(options, *configuration, *held, *members);
}

}  // namespace

int run_site_recover(const SiteRecoverOptions& options) {
  return exit_status(recover_site(options));
}

}  // namespace conclave::cli
