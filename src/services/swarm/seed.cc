// `conclave-swarm seed`: holds every version of a directory of releases, and is a tracker for them.
#include <arpa/inet.h>
#include <fmt/format.h>
#include <map>

#include "admin/chubby/parents.h"
#include "admin/rollout/terminal.h"
#include "client/rollout/contents/manifests.h"
#include "client/rollout/core/target.h"
#include "client/rollout/nodes.h"
#include "client/rollout/seeds.h"
#include "os/open_files.h"
#include "process/process.h"
#include "services/swarm/commands.h"
#include "services/swarm/directory.h"
#include "services/swarm/tracker/protocol.h"
#include "wire/http/server.h"

namespace conclave::cli {
namespace {

// The 4 or 16 bytes of a literal address; none of anything else.
Bytes address_bytes(const std::string& text) {
  const bool is_v6 = text.contains(':');
  Bytes bytes(is_v6 ? sizeof(in6_addr) : sizeof(in_addr), '\0');
  return inet_pton(is_v6 ? AF_INET6 : AF_INET, text.c_str(), bytes.data()) == 1 ? bytes : Bytes();
}

class SeedCommand {
 public:
  SeedCommand(CellRun& run, SeedOptions options)
      : run_(run),
        options_(std::move(options)),
        terminal_(run),
        tracker_(run.world().env().entropy.u64()),
        listing_(terminal_, options_.directory, [this] { on_listing(); }),
        seeds_(terminal_, options_.directory, [this] { update(); }),
        manifests_(terminal_, options_.directory, read_manifest, [this] { update(); }) {}

  Result<> begin(process::Process& process) {
    os::make_room_for_clients("swarm", kRequestsMax, "the number of clients per seed server");
    auto parts = open_directory(run_, options_.into, options_.peer);
    if (!parts) return std::unexpected(std::move(parts.error()));
    auto holdings = rollout::Holdings::open(terminal_, *std::move(parts), [this] { update(); });
    if (!holdings) return std::unexpected(std::move(holdings.error()));
    holdings_ = *std::move(holdings);
    auto server = http::Server::listen(
        run_.executor(), run_.world().network(), {.host = options_.peer.listen.host, .port = options_.tracker_port},
        [this](const http::Request& request) { return answer(request); }, {.connections_max = kRequestsMax});
    if (!server) return std::unexpected(std::move(server.error()));
    server_ = *std::move(server);

    process.on_stop([this] { leave(); }, [this] { leave(); });
    terminal_.outlive_sessions([this] {
      listing_.look();
      seeds_.directory().look();
      manifests_.look();
      joins_ = false;
      session_is_new_ = true;
    });
    update();
    return {};
  }

 private:
  static constexpr size_t kRequestsMax = 4096;
  // A peer may have read a new manifest before this process has.
  static constexpr Duration kManifestDelay = Duration::seconds(2);

  void on_listing() {
    if (!listing_.is_missing()) listing_.report_error();
    if (listing_.error()) return;
    std::set<std::string> versions;
    for (const chubby::DirectoryEntry& entry : *listing_.value()) {
      if (!entry.stat.directory && rollout::check_version(entry.name)) versions.insert(entry.name);
    }
    manifests_.watch(versions);
    if (std::exchange(session_is_new_, false)) seen_.clear();
    update();
  }

  void update() {
    if (!server_ || leaving_ || run_.finished()) return;
    if (!joins_) join();
    holdings_->transfers().set_trackers(seeds_.trackers());
    std::set<std::string> unlisted = holdings_->ids();
    std::set<Bytes> swarms;
    std::erase_if(fetched_, [this](const auto& one) { return !manifests_.usable().contains(one.first); });
    for (const auto& [version, manifest] : manifests_.usable()) {
      // `put` writes the manifest even if the content is known. That is the request to verify and repair it.
      const chubby::Stat& stat = manifests_.stat(version);
      const bool was_put = rollout::revision_of(std::exchange(fetched_[version], stat)) != rollout::revision_of(stat);
      if (was_put && holdings_->holds(manifest->id)) holdings_->repair(manifest->id);
      holdings_->fetch(version, manifest);
      unlisted.erase(manifest->id);
      seen_.insert(manifest->id);
      swarms.insert(manifest->info_hashes.begin(), manifest->info_hashes.end());
    }
    tracker_.allow(swarms);
    // It may have the only copy, and a new session may be one with a cell that has lost its data. So it deletes only
    // what it has seen in the cell, and then seen go, in one session.
    if (session_is_new_ || listing_.error() || !manifests_.were_read()) return;
    for (const std::string& id : unlisted) {
      if (seen_.erase(id) > 0) {
        holdings_->remove(id);
      } else {
        holdings_->release(id);
      }
    }
  }

  // The file may still be there from a seed at this address that was killed; opening it keeps it.
  void join() {
    joins_ = true;
    const std::string name = env::to_string(server_->address());
    const std::string path = rollout::node_in(seeds_.directory().name(), name);
    const auto failed = [this](const std::string& what, const chubby::CallError& error) {
      if (error.code != chubby::CallCode::session_expired) run_.fail(what, error);  // or the next session joins
    };
    const auto on_event = [this](const chubby::Event& event) {
      if (event.kind == chubby::EventKind::handle_invalid) joins_ = false;
    };
    make_parents(run_.service(), path, [=, this](const std::expected<void, NameError>& made) {
      if (!made) return failed(made.error().name, made.error().error);
      run_.service().open(
          path,
          {.mode = {.write = true}, .creation = chubby::Creation::if_missing, .ephemeral = true, .on_event = on_event},
          [=, this](const chubby::Outcome<chubby::Opened>& opened) {
            if (!opened) return failed(path, opened.error());
            if (!opened->stat.ephemeral) return replace_copy(path, opened->handle);
            const chubby::HandleId former = std::exchange(file_, opened->handle);
            if (former != chubby::HandleId()) run_.service().close(former, nullptr);
            terminal_.tell("registered", "",
                           fmt::format("registered as {}; the tracker is http://{}/announce", path, name));
          });
    });
  }

  // An import or a mirror has made a permanent file with this seed's name, which would not count as a seed.
  void replace_copy(const std::string& path, chubby::HandleId copy) {
    run_.service().remove(copy, [this, path, copy](const chubby::Outcome<void>& removed) {
      run_.service().close(copy, nullptr);
      if (!removed && removed.error().code == chubby::CallCode::session_expired) return;  // the next session joins
      if (!removed && !rollout::is_gone(removed.error())) return run_.fail(path, removed.error());
      joins_ = false;
      update();
    });
  }

  // A new master would leave the file for a minute, and `put` and roll-outs would wait for this seed.
  void leave() {
    leaving_ = true;
    run_.service().remove(file_, [this](const chubby::Outcome<void>& /*removed*/) { run_.finish(kCellDone); });
    run_.executor().schedule(Duration::seconds(1), [this] { run_.finish(kCellDone); });
  }

  std::optional<http::Response> answer(const http::Request& request) {
    if (request.method != "GET") return http::Response{.status = 405, .allow = "GET"};
    const Instant now = run_.world().env().clock.now();
    if (request.path == "/announce") {
      const auto announce = tracker::read_announce(request.query, address_bytes(request.from));
      if (announce && !tracker_.knows(announce->info_hash) && !announce->stopped && request.waited < kManifestDelay) {
        return std::nullopt;
      }
      const auto peers = announce ? tracker_.announce(now, *announce) : std::unexpected(announce.error());
      return http::Response{.body = peers ? write_answer(*peers) : tracker::write_failure(peers.error().message)};
    }
    if (request.path == "/scrape" && request.query.contains("info_hash")) {
      const Bytes& info_hash = request.query.at("info_hash");
      return http::Response{.body = write_scrape(info_hash, tracker_.count(now, info_hash))};
    }
    if (request.path.starts_with(rollout::kVersionsPath)) {
      const auto found = manifests_.usable().find(request.path.substr(rollout::kVersionsPath.size()));
      if (found == manifests_.usable().end()) return http::Response{.status = 404, .body = "no such version\n"};
      const Manifest& manifest = *found->second;
      const bool holds = holdings_->holds(manifest.id);
      const auto fetched = fetched_.find(found->first);
      const tracker::Counts counts = tracker_.count(now, manifest.info_hashes.front());
      return http::Response{.type = "application/json",
                            .body = rollout::write_seed_status(
                                {.info_hash = manifest.id,
                                 .held = fetched != fetched_.end() && holdings_->is_ready(manifest.id),
                                 .complete = counts.complete,
                                 .fetching = counts.fetching,
                                 .generation = fetched == fetched_.end() ? 0 : fetched->second.content_generation,
                                 .verified_bytes = holds ? holdings_->transfers().progress(manifest.id).done : 0})};
    }
    return http::Response{.status = 404, .body = "GET /announce, /scrape?info_hash=HASH, /versions/VERSION\n"};
  }

  CellRun& run_;
  const SeedOptions options_;
  RolloutTerminal terminal_;
  tracker::Tracker tracker_;
  rollout::WatchedDirectory listing_;
  rollout::Seeds seeds_;
  rollout::Manifests manifests_;
  std::unique_ptr<rollout::Holdings> holdings_;
  std::unique_ptr<http::Server> server_;
  chubby::HandleId file_;  // in `seeds`
  bool joins_ = false;     // it has that file, or has asked for it
  bool leaving_ = false;
  std::map<std::string, chubby::Stat> fetched_;  // by version: the manifest's file when its content was last verified
  std::set<std::string> seen_;                   // ids of manifests, in this session
  bool session_is_new_ = false;                  // the directory has not been listed in it
};

}  // namespace

std::shared_ptr<void> start_seed(CellRun& run, process::Process& process, SeedOptions options) {
  auto command = std::make_shared<SeedCommand>(run, std::move(options));
  if (const auto begun = command->begin(process); !begun) give_up(run, begun.error().message);
  return command;
}

}  // namespace conclave::cli
