#include "services/swarm/transfers.h"

#include <algorithm>
#include <fmt/format.h>
#include <libtorrent/add_torrent_params.hpp>
#include <libtorrent/alert_types.hpp>
#include <libtorrent/ip_filter.hpp>
#include <libtorrent/posix_disk_io.hpp>
#include <libtorrent/session.hpp>
#include <libtorrent/session_params.hpp>
#include <libtorrent/torrent_info.hpp>
#include <libtorrent/torrent_status.hpp>
#include <map>
#include <set>
#include <vector>

#include "base/alive.h"
#include "env/address.h"
#include "services/swarm/addresses.h"

namespace conclave::cli {
namespace {

using rollout::Manifest;
using rollout::Progress;
using Setting = lt::settings_pack;

constexpr Duration kTick = Duration::seconds(1);
// libtorrent gives up for good on a full disk, and on a server that has sent wrong bytes. Both may be mended.
constexpr Duration kFirstRestart = Duration::seconds(15);
constexpr Duration kRestartMax = Duration::seconds(300);

Setting settings_of(const PeerOptions& options) {
  Setting settings;
  settings.set_str(Setting::user_agent, "conclave-swarm");
  settings.set_int(Setting::alert_mask, lt::alert_category::error | lt::alert_category::status);
  for (const int off :
       {Setting::enable_dht, Setting::enable_lsd, Setting::enable_upnp, Setting::enable_natpmp,
        Setting::enable_incoming_utp, Setting::enable_outgoing_utp, Setting::listen_system_port_fallback}) {
    settings.set_bool(off, false);
  }
  settings.set_str(Setting::dht_bootstrap_nodes, "");
  settings.set_str(Setting::listen_interfaces, env::to_string(options.listen));
  settings.set_int(Setting::max_retry_port_bind, 0);
  settings.set_int(Setting::listen_queue_size, 1024);
  settings.set_int(Setting::out_enc_policy, Setting::pe_disabled);
  settings.set_int(Setting::upload_rate_limit, static_cast<int>(options.upload_limit));
  settings.set_int(Setting::download_rate_limit, static_cast<int>(options.download_limit));

  // The defaults are for strangers on the internet. These peers are near, and share machines.
  settings.set_bool(Setting::allow_multiple_connections_per_ip, true);
  settings.set_bool(Setting::announce_to_all_tiers, true);
  settings.set_bool(Setting::announce_to_all_trackers, true);
  settings.set_int(Setting::min_announce_interval, 1);
  settings.set_int(Setting::tracker_backoff, 10);
  settings.set_int(Setting::stop_tracker_timeout, 1);
  settings.set_int(Setting::min_reconnect_time, 2);
  settings.set_int(Setting::urlseed_wait_retry, 5);
  settings.set_int(Setting::initial_picker_threshold, 0);
  settings.set_int(Setting::unchoke_slots_limit, -1);
  // Few requests ahead: while one waits at a seed, another peer may ask the seed for the same piece.
  settings.set_int(Setting::whole_pieces_threshold, 0);
  settings.set_int(Setting::request_queue_time, 1);
  return settings;
}

// The default exempts private networks from the limits on rates.
lt::ip_filter one_class_for_all() {
  constexpr uint32_t kGlobal = 1U << static_cast<uint32_t>(lt::session::global_peer_class_id);
  lt::ip_filter filter;
  filter.add_rule(lt::make_address("0.0.0.0"), lt::make_address("255.255.255.255"), kGlobal);
  filter.add_rule(lt::make_address("::"), lt::make_address("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"), kGlobal);
  return filter;
}

lt::session_params parameters_of(const PeerOptions& options) {
  lt::session_params parameters(settings_of(options), {});
  // The default maps the files, which then count as memory of the process.
  parameters.disk_io_constructor = lt::posix_disk_io_constructor;
  return parameters;
}

// Empty: it tells of none.
std::string problem_of(const lt::alert* alert) {
  if (const auto* file = lt::alert_cast<lt::file_error_alert>(alert)) {
    return fmt::format("{}: {}", file->filename(), file->error.message());
  }
  if (const auto* web = lt::alert_cast<lt::url_seed_alert>(alert)) {
    return fmt::format("{}: {}", web->server_url(), web->error ? web->error.message() : web->error_message());
  }
  if (const auto* tracker = lt::alert_cast<lt::tracker_error_alert>(alert)) {
    if (tracker->error == lt::errors::announce_skipped) return "";  // from an interface that has no route to it
    const std::string_view reason = tracker->failure_reason();
    return fmt::format("{}: {}", tracker->tracker_url(), reason.empty() ? tracker->error.message() : reason);
  }
  return lt::alert_cast<lt::hash_failed_alert>(alert) != nullptr
             ? "downloaded data failed checksum verification; run `conclave-swarm put` again to repair the copies on "
               "the seed servers"
             : "";
}

// Returns whether the URL is new.
bool add_once(const std::string& url, std::vector<std::string>* urls) {
  if (std::ranges::count(*urls, url) > 0) return false;
  urls->push_back(url);
  return true;
}

class Session final : public rollout::Transfers {
 public:
  Session(env::Executor& executor, const PeerOptions& options, std::function<void()> changed)
      : executor_(executor),
        listen_(options.listen),
        site_(options.site),
        changed_(std::move(changed)),
        session_(parameters_of(options)) {
    session_.set_peer_class_filter(one_class_for_all());
  }
  ~Session() override {
    session_.set_alert_notify({});
    executor_.cancel(timer_);
  }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  Result<> begin(const env::Address& address) {
    if (!session_.is_listening()) {
      std::string why = "no local network interface has the requested listen address";
      for (const lt::alert* alert : take_alerts()) {
        if (const auto* failed = lt::alert_cast<lt::listen_failed_alert>(alert)) why = failed->error.message();
      }
      return fail(ErrorKind::io, fmt::format("cannot listen on {}: {}", env::to_string(address), why));
    }
    // Called on a thread of libtorrent.
    session_.set_alert_notify(
        [&executor = executor_, task = alive_.guard([this] { on_alerts(); })] { executor.post(task); });
    tick();
    return {};
  }

  void fetch(const Manifest& manifest, const std::string& directory) override {
    const auto known = torrents_.find(manifest.id);
    if (known == torrents_.end()) return add(manifest, directory, {});
    // Sources are only added, because several versions may have the same content and different manifests.
    Torrent& torrent = known->second;
    for (const std::string& url : manifest.urls) {
      if (add_once(url, &torrent.parameters.url_seeds) && torrent.handle.is_valid()) torrent.handle.add_url_seed(url);
    }
    bool has_new_tracker = false;
    for (const std::string& url : manifest.trackers) has_new_tracker |= add_once(url, &torrent.trackers);
    if (has_new_tracker && trackers_.empty()) replace_trackers(torrent);
  }

  void offer(const Manifest& manifest, const std::string& directory) override {
    add(manifest, directory, lt::torrent_flags::seed_mode | lt::torrent_flags::upload_mode);
  }

  void remove(const std::string& id) override {
    if (const auto removed = torrents_.extract(id)) stop(removed.mapped());
  }

  void set_trackers(const std::vector<std::string>& urls) override {
    if (std::exchange(trackers_, urls) == urls) return;
    follow_routes();
    for (const auto& [id, torrent] : torrents_) replace_trackers(torrent);
  }

  const Progress& progress(const std::string& id) const override { return torrents_.at(id).progress; }

 private:
  struct Torrent {
    lt::add_torrent_params parameters;
    std::vector<std::string> trackers;  // of its manifest
    lt::torrent_handle handle;
    Progress progress;
    bool checking = true;
    Duration restart_at = kFirstRestart;  // of progress.stalled
  };

  std::vector<std::string> trackers_of(const Torrent& torrent) const {
    std::vector<std::string> urls = trackers_.empty() ? torrent.trackers : trackers_;
    for (std::string& url : urls) {
      if (!site_.empty() && url.starts_with("http")) url += (url.contains('?') ? "&site=" : "?site=") + site_;
    }
    return urls;
  }

  void replace_trackers(const Torrent& torrent) const {
    if (!torrent.handle.is_valid()) return;
    const std::vector<std::string> urls = trackers_of(torrent);
    torrent.handle.replace_trackers(std::vector<lt::announce_entry>(urls.begin(), urls.end()));
  }

  void add(const Manifest& manifest, const std::string& directory, lt::torrent_flags_t flags) {
    Torrent& torrent = torrents_[manifest.id];
    lt::add_torrent_params& parameters = torrent.parameters;
    parameters.ti = std::make_shared<lt::torrent_info>(lt::span<const char>(manifest.torrent), lt::from_span);
    parameters.save_path = directory;
    parameters.url_seeds = manifest.urls;
    parameters.flags = flags | lt::torrent_flags::update_subscribe | lt::torrent_flags::override_trackers |
                       lt::torrent_flags::override_web_seeds | lt::torrent_flags::duplicate_is_error;
    torrent.trackers = manifest.trackers;
    run(torrent);
  }

  void run(Torrent& torrent) {
    torrent.parameters.trackers = trackers_of(torrent);
    lt::error_code error;
    torrent.handle = session_.add_torrent(torrent.parameters, error);
    torrent.checking = !error;
    if (error) torrent.progress.problem = error.message();
  }

  void stop(const Torrent& torrent) {
    if (!torrent.handle.is_valid()) return;
    session_.remove_torrent(torrent.handle);
    (void)session_.is_listening();  // waits for the thread that also writes the files
  }

  // With a wildcard address, libtorrent uses an interface without a default route only for its own subnet, whatever
  // other routes it has. It uses an address that is named explicitly for all destinations.
  void follow_routes() {
    if (!env::is_every_address(listen_.host)) return;
    std::set<std::string> urls(trackers_.begin(), trackers_.end());
    for (const auto& [id, torrent] : torrents_) {
      if (trackers_.empty()) urls.insert(torrent.trackers.begin(), torrent.trackers.end());
    }
    std::set<std::string> sources;
    for (const std::string& url : urls) {
      const auto source = source_address_for(url);
      if (source && source->contains(':') == listen_.host.contains(':')) sources.insert(*source);
    }
    if (std::exchange(sources_, sources) == sources) return;
    std::string interfaces = env::to_string(listen_);
    for (const std::string& source : sources)
      interfaces += "," + env::to_string({.host = source, .port = listen_.port});
    Setting settings;
    settings.set_str(Setting::listen_interfaces, interfaces);
    session_.apply_settings(std::move(settings));
    for (const auto& [id, torrent] : torrents_) {
      if (torrent.handle.is_valid()) torrent.handle.force_reannounce(0, -1, lt::torrent_handle::ignore_min_interval);
    }
  }

  void tick() {
    timer_ = executor_.schedule(kTick, [this] { tick(); });
    follow_routes();
    for (auto& [id, torrent] : torrents_) {
      if (torrent.progress.complete || torrent.checking) continue;
      torrent.progress.stalled = torrent.progress.stalled + kTick;
      if (torrent.progress.stalled < torrent.restart_at) continue;
      torrent.restart_at = torrent.restart_at + std::min(torrent.restart_at, kRestartMax);
      stop(torrent);
      run(torrent);
    }
    session_.post_torrent_updates(lt::torrent_handle::query_accurate_download_counters);
  }

  // They are valid until the next call.
  std::vector<lt::alert*> take_alerts() {
    std::vector<lt::alert*> alerts;
    session_.pop_alerts(&alerts);
    return alerts;
  }

  Torrent* find(const lt::torrent_handle& handle) {
    const auto found = std::ranges::find_if(torrents_, [&](const auto& one) { return one.second.handle == handle; });
    return found == torrents_.end() ? nullptr : &found->second;
  }

  void on_alerts() {
    bool updated = false;
    for (const lt::alert* alert : take_alerts()) {
      if (const auto* update = lt::alert_cast<lt::state_update_alert>(alert)) {
        for (const lt::torrent_status& status : update->status) on_status(status);
        updated = true;
      } else if (lt::alert_cast<lt::torrent_finished_alert>(alert) != nullptr) {
        session_.post_torrent_updates(lt::torrent_handle::query_accurate_download_counters);
      } else if (std::string problem = problem_of(alert); !problem.empty()) {
        Torrent* const torrent = find(static_cast<const lt::torrent_alert*>(alert)->handle);
        if (torrent != nullptr) torrent->progress.problem = std::move(problem);
      }
    }
    if (updated) changed_();
  }

  void on_status(const lt::torrent_status& status) {
    Torrent* const torrent = find(status.handle);
    if (torrent == nullptr) return;
    Progress& progress = torrent->progress;
    torrent->checking = !status.errc && (status.state == lt::torrent_status::checking_files ||
                                         status.state == lt::torrent_status::checking_resume_data);
    // Only a new maximum is progress: wrong pieces come and go.
    if (const auto done = static_cast<uint64_t>(status.total_done); done > progress.done) {
      progress.done = done;
      progress.stalled = Duration();
      torrent->restart_at = kFirstRestart;
    }
    progress.uploaded = static_cast<uint64_t>(status.total_payload_upload);
    progress.peers = status.num_peers;
    progress.complete = status.is_seeding && status.state == lt::torrent_status::seeding;
  }

  env::Executor& executor_;
  const env::Address listen_;
  const std::string site_;
  const std::function<void()> changed_;
  lt::session session_;
  std::vector<std::string> trackers_;
  std::set<std::string> sources_;            // local addresses from which the trackers are reached
  std::map<std::string, Torrent> torrents_;  // by Manifest::id
  env::TimerId timer_ = 0;
  Alive alive_;
};

}  // namespace

Result<std::unique_ptr<rollout::Transfers>> start_transfers(env::Executor& executor, const PeerOptions& options,
                                                            std::function<void()> changed) {
  auto session = std::make_unique<Session>(executor, options, std::move(changed));
  if (auto begun = session->begin(options.listen); !begun) return std::unexpected(std::move(begun.error()));
  return session;
}

}  // namespace conclave::cli
