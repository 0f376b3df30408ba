#include "admin/session/cell_run.h"

#include <algorithm>
#include <fmt/format.h>
#include <stdio.h>
#include <unistd.h>
#include <utility>

#include "admin/session/inherited_members.h"
#include "cli/command/output.h"
#include "cli/command/print_text.h"
#include "cli/options/passwords.h"
#include "client/zookeeper/four_letter.h"
#include "health/four_letter.h"
#include "process/process.h"

namespace conclave::cli {
namespace {

constexpr Duration kEndPatience = Duration::seconds(1);
constexpr Duration kSilenceMax = Duration::seconds(1);
constexpr Duration kAnswerLate = Duration::seconds(3);
constexpr Duration kOthersLeaseMax = Duration::seconds(75);  // a minute (lease_max of the server), and an election

int run_in_world(os::World& world, CellOptions options, const StartOnCell& start) {
  auto encryption = options.tls ? blocking::make_encryption(*options.tls) : nullptr;
  if (!encryption) return refuse("TLS: " + encryption.error().message, kCellMisused);
  CellRun run(world, std::move(options), *std::move(encryption));
  std::shared_ptr<void> command = start(run);
  world.run();
  command.reset();
  if (fflush(stdout) == 0 && ferror(stdout) == 0) return run.exit_code();
  return refuse("cannot write to standard output", run.exit_code() == kCellDone ? kCellRefused : run.exit_code());
}

}  // namespace

chubby::Options client_options(const CellOptions& options, std::shared_ptr<const chubby::Encryption> encryption) {
  chubby::Options out;
  out.replicas = options.servers;
  out.encryption = std::move(encryption);
  out.cell = options.cell;
  out.first_contact = out.grace;  // a command has a patience of its own
  out.user = options.user;
  out.password = options.password;
  if (!options.password_file.empty()) {
    out.current_password = [file = options.password_file, first = options.password] {
      return read_password_file(file).value_or(first);
    };
  }
  for (const std::string& user : options.users) out.credentials.push_back({.scheme = "digest", .secret = user});
  if (options.keep_session) out.idle_end = Duration();
  if (!options.caches) out.cache_entries_max = 0;
  out.ttl = options.ttl;
  return out;
}

CellRun::CellRun(os::World& world, CellOptions options, std::shared_ptr<const chubby::Encryption> encryption)
    : world_(world), options_(std::move(options)) {
  const env::World env = world.env();
  chubby::Options each = client_options(options_, std::move(encryption));
  each.members = members_ = std::make_shared<chubby::KnownMembers>(inherited_members(options_.servers_text));
  if (options_.cells.empty()) {
    client_ = std::make_unique<chubby::Client>(env.clock, world.loop(), world.network(), env.entropy, each);
  } else {
    cells_ =
        std::make_unique<chubby::Cells>(env.clock, world.loop(), world.network(), env.entropy, options_.cells, each);
  }
  begun_ = world_.env().clock.now();
  silence_ = world_.loop().schedule(kSilenceMax, [this] { look_why(); });
  patience_ = world_.loop().schedule(options_.patience, [this] { lose_patience(); });
}

chubby::LockService& CellRun::service() {
  if (cells_) return *cells_;
  return *client_;
}

std::string CellRun::members_for_child() const {
  return members_variable(*members_, options_.servers_text);
}

bool CellRun::terminal() const {
  return isatty(STDOUT_FILENO) != 0;
}

void CellRun::print(std::string_view text) {
  print_text(stdout, text);
}

std::string CellRun::hint(const chubby::CallError& error) const {
  if (error.code != chubby::CallCode::permission_denied || options_.users.empty()) return {};
  return " (--user USER:PASSWORD only sets a digest identity; to log in as a user of the cell, give --user USER)";
}

void CellRun::complain(std::string_view text) {
  if (finished_ || options_.quiet) return;  // what fails because of the end is no news
  refuse(text);
}

void CellRun::reached() {
  world_.loop().cancel(patience_);
  world_.loop().cancel(silence_);
}

// Who gave a time may wait for a cell that is not there yet, while what stands before it takes connections.
void CellRun::look_why() {
  const bool person = isatty(STDERR_FILENO) != 0;
  const chubby::SessionState state = client().session_state();
  if (state == chubby::SessionState::opening) {
    const bool asked = std::exchange(asked_for_strangers_, true);
    if (client().refusal() == chubby::Refusal::for_good ||
        (asked && client().refusal() == chubby::Refusal::closed && !options_.patience_is_for_all)) {
      complain(client().last_failure());
      return finish(options_.unreachable);
    }
    if (asked && !options_.waits_for_listener && client().finds_no_listener()) {
      complain("no answer from the cell: " + client().last_failure() + "; give --timeout to wait for it");
      return finish(options_.unreachable);
    }
    if (!asked) {
      if (person || client().finds_no_listener()) complain("no answer yet: " + client().last_failure());
      ask_for_strangers();
    }
  } else if (state == chubby::SessionState::safe && person && world_.env().clock.now() - begun_ > kAnswerLate) {
    return ask_who_is_waited_for([this](const std::string& why) {
      if (!why.empty()) complain("no answer yet: " + why);
    });
  }
  silence_ = world_.loop().schedule(kSilenceMax, [this] { look_why(); });
}

void CellRun::ask_for_strangers() {
  const auto waits = [this] { return !finished_ && client().session_state() == chubby::SessionState::opening; };
  const env::Address tried = client().replica();
  std::vector<env::Address> servers = options_.servers;
  for (const chubby::CellReplicas& cell : options_.cells) {
    if (std::ranges::find(cell.replicas, tried) != cell.replicas.end()) servers = cell.replicas;
  }
  for (const env::Address& server : servers) {
    client::ask_four_letter_word(
        world_.loop(), world_.network(), server, "ruok", kSilenceMax,
        [this, waits, servers](const Result<std::string>& answer) {
          // A full proxy answers too, with a frame of the lock service.
          const bool is_zookeeper = answer && health::answers_ruok(*answer);
          if (!is_zookeeper || ++strangers_ < servers.size()) return;
          if (!waits()) return;
          complain(
              fmt::format("{}: this is the port for ZooKeeper's clients: the lock service listens on a different port",
                          env::to_string(servers.front())));
          finish(options_.unreachable);
        });
  }
}

void CellRun::lose_patience() {
  const Duration waited = world_.env().clock.now() - begun_;
  if (client().session_state() != chubby::SessionState::safe) {
    const std::string& why = client().last_failure();
    complain(fmt::format("no answer from the cell within {} ms{}{}", waited.ms(), why.empty() ? "" : ": ", why));
    return finish(options_.unreachable);
  }
  // The cell is there. A change may have to wait for others, for a lease at most.
  if (!options_.patience_is_for_all && waited < kOthersLeaseMax) {
    patience_ = world_.loop().schedule(kSilenceMax, [this] { lose_patience(); });
    return;
  }
  const auto end = [this, waited](const std::string& why) {
    complain(fmt::format("the request timed out after {} ms, although the cell is reachable{}{}", waited.ms(),
                         why.empty() ? "" : ": ", why));
    finish(options_.unreachable);
  };
  patience_ = world_.loop().schedule(kSilenceMax, [end] { end(""); });  // it may not answer now
  ask_who_is_waited_for(end);
}

void CellRun::ask_who_is_waited_for(std::function<void(const std::string&)> tell) {
  client().list_sessions([tell = std::move(tell)](const chubby::Outcome<std::vector<chubby::SessionInfo>>& sessions) {
    std::string names;
    for (const chubby::SessionInfo& session : sessions.value_or(std::vector<chubby::SessionInfo>())) {
      if (session.acknowledged) continue;
      names += fmt::format("{}{} {}", names.empty() ? "" : ", ", to_string(session.id),
                           session.client.empty() ? "(lost)" : session.client);
    }
    if (names.empty()) return tell("");
    tell("the master is waiting for these clients to invalidate their caches, or for their leases to expire: session " +
         names);
  });
}

void CellRun::finish(int code) {
  if (std::exchange(finished_, true)) return;
  exit_code_ = code;
  world_.loop().cancel(patience_);
  world_.loop().cancel(silence_);
  const auto stop = [this] { world_.stop(); };
  if (cells_) return cells_->end(kEndPatience * 2, stop);
  client_->end(kEndPatience, stop);
}

int run_on_cell(CellOptions options, const StartOnCell& start) {
  const auto world = os::World::create({});
  return world ? run_in_world(**world, std::move(options), start) : refuse(world.error(), kCellUnreachable);
}

int serve_on_cell(process::Process& process, CellOptions options, const StartOnCell& start) {
  if (const auto started = process.start(); !started) return exit_status(started);
  options.waits_for_listener = true;
  return run_in_world(process.world(), std::move(options), [&](CellRun& run) {
    process.on_readiness([&run]() -> std::string {
      if (run.client().session_state() == chubby::SessionState::safe) return {};
      return "this process has no session with the cell: " + run.client().last_failure();
    });
    auto service = start(run);
    if (!run.finished()) process.announce();
    return service;
  });
}

}  // namespace conclave::cli
