// `conclave sequencer check` and `conclave evict`.
#include <cstdlib>
#include <fmt/format.h>
#include <string>
#include <utility>
#include <vector>

#include "admin/session/cell_arguments.h"
#include "base/codec/text.h"
#include "base/printing/json.h"
#include "cli/command/command_line.h"
#include "wire/chubby/sequencer.h"

namespace conclave::cli {
namespace {

constexpr Duration kEvictionPollInterval = Duration::millis(100);

void check_sequencers(CellRun& run, const std::vector<Sequencer>& sequencers, size_t next = 0) {
  const Sequencer& sequencer = sequencers[next];
  run.service().check_sequencer(sequencer.text(), [&, next](const chubby::Outcome<bool>& valid) {
    if (!valid) return run.fail(sequencer.path, valid.error());
    if (*valid && next + 1 < sequencers.size()) return check_sequencers(run, sequencers, next + 1);
    if (run.json()) {
      run.print(fmt::format("{{\"valid\":{}}}\n", *valid));
    } else if (!*valid) {
      run.complain(fmt::format("{}: the sequencer is not valid: the lock is not held with generation {}",
                               sequencer.path, sequencer.generation));
    }
    run.finish(*valid ? kCellDone : kCellRefused);
  });
}

void evict_holders(CellRun& run, const std::string& name, const chubby::Opened& file, bool is_first) {
  if (run.finished()) return;
  const uint64_t generation = file.stat.lock_generation;
  run.client().evict(
      file.handle, generation, [&run, &name, file, generation, is_first](const chubby::Outcome<void>& done) {
        if (!done && done.error().code != chubby::CallCode::lock_held) return run.fail(name, done.error());
        if (!done) {
          if (!run.options().patience_is_for_all) run.reached();
          run.executor().schedule(kEvictionPollInterval,
                                  [&run, &name, file] { evict_holders(run, name, file, false); });
        } else if (is_first) {
          run.complain(name + ": nobody was evicted, because the lock is not held");
          run.finish(kCellRefused);
        } else {
          run.print(run.json() ? fmt::format("{{\"evicted\":{},\"generation\":{}}}\n", json_string(name), generation)
                               : fmt::format("evicted the holder of {} (generation {})\n", name, generation));
          run.finish(kCellDone);
        }
      });
}

}  // namespace

void declare_sequencer(CommandLine* parent) {
  CommandLine* const command = parent->add_subcommand("check", "ask the cell whether a sequencer is still valid");
  auto* text = command->make<std::string>();
  command->add_option("sequencer", *text, "one sequencer per line; all must be valid (default: CONCLAVE_SEQUENCER)")
      ->value_name("SEQUENCER");
  command->footer =
      "Exit codes: 0 valid; 1 not valid; 2 bad arguments; 3 the cell did not answer or refused the session.";
  auto* cell = add_cell_arguments(command);
  cell->over_cells = true;
  command->example = "'conclave-lock/1 x 2a00000007 /jobs/nightly'";
  command->run = [=] {
    const char* const inherited = std::getenv("CONCLAVE_SEQUENCER");
    std::string_view rest = command->given("sequencer") || inherited == nullptr ? text->c_str() : inherited;
    std::vector<Sequencer> sequencers;
    while (!rest.empty()) {
      std::string_view line = take_until('\n', &rest);
      if (line.ends_with('\r')) line.remove_suffix(1);
      if (line.empty()) continue;
      auto sequencer = Sequencer::parse(line);
      if (!sequencer)
        return refuse(json_string(line) + " is not a sequencer: expected \"conclave-lock/1 MODE GENERATION PATH\"");
      sequencers.push_back(*std::move(sequencer));
    }
    if (sequencers.empty()) return refuse("the sequencer is missing: give it as an argument or in CONCLAVE_SEQUENCER");
    return run_with(*cell, [&](CellRun& run) { check_sequencers(run, sequencers); });
  };
}

void declare_evict(CommandLine* command) {
  auto* name = command->make<std::string>();
  command->add_option("name", *name, "path of the lock file")->required()->value_name("NODE");
  command->footer =
      "The holder is told to stop. If it does not release the lock, the lock is taken away after its lease and "
      "lock-delay. The command waits for that, and needs the permission to change the file's ACL. Exit codes: 0 the "
      "holder has lost the lock; 1 the lock was not held, or the request was refused; 2 bad arguments; 3 the cell did "
      "not answer or refused the session, or --timeout has passed.";
  auto* cell = add_cell_arguments(command);
  command->example = "/jobs/nightly";
  command->run = [=] {
    return run_with(*cell, [name](CellRun& run) {
      run.service().open(*name, {.mode = {.read = false, .change_acl = true}},
                         [&run, name](const chubby::Outcome<chubby::Opened>& opened) {
                           opened ? evict_holders(run, *name, *opened, /*is_first=*/true)
                                  : run.fail(*name, opened.error());
                         });
    });
  };
}

}  // namespace conclave::cli
