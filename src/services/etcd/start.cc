#include "services/etcd/start.h"

#include <algorithm>
#include <cerrno>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "admin/backup/core/held_state.h"
#include "admin/etcd/convert/small_file.h"
#include "base/codec/text.h"
#include "base/log.h"
#include "cli/command/output.h"
#include "consensus/factory/factory.h"
#include "frontend/etcd/core/members.h"
#include "server/check/check_places.h"
#include "server/inheritance.h"
#include "server/memory/part.h"
#include "server/options.h"
#include "server/replica/zookeeper_data.h"
#include "services/etcd/core/first_state.h"
#include "services/etcd/meeting.h"
#include "services/etcd/member_part.h"

namespace conclave::takeover {
namespace {

namespace convert = cli::etcd_convert;
using server::ServerExit;

constexpr std::string_view kReplaceMember =
    "remove this member with `etcdctl member remove`, and add it again with an empty data directory";

// The commands look for a replica at ZooKeeper's port, but etcd must also start beside a ZooKeeper or another member.
// Members that start together keep out of each other's way with an abstract socket, which `*claim` holds.
int64_t claim_admin_port(env::Network& network, os::Fd* claim) {
  constexpr uint16_t kFirst = 2181, kLast = 2280;
  for (uint16_t port = kFirst; port < kLast; ++port) {
    sockaddr_un name{.sun_family = AF_UNIX, .sun_path = {}};
    fmt::format_to(name.sun_path + 1, "conclave-admin-port-{}", port);
    *claim = os::Fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const bool is_claimed =
        *claim && ::bind(claim->get(), reinterpret_cast<sockaddr*>(&name), sizeof(name)) != 0 && errno == EADDRINUSE;
    if (!is_claimed && network.listen({"127.0.0.1", port}, [](auto) {})) return port;
  }
  return kLast;
}

// A crash leaves the whole journal or none.
Result<> make_journal(const env::World& world, const server::Configuration& configuration, const Record& record) {
  constexpr const char* kUnfinished = "journal.new";
  backup::NewCell cell = new_cell(*record.plan);
  cell.engine = consensus::number_of(configuration.replica.options.engine);
  if (!record.has_first_state) cell.at.index = Index();
  const ReplicaId self(find(record.members, record.member)->replica);
  if (auto made = backup::make_journal(world.journal_files, kUnfinished, cell, self, world.clock); !made) return made;
  if (auto moved = world.journal_files.rename(kUnfinished, storage::kJournalDirectory); !moved) return moved;
  return world.journal_files.sync_directory("");
}

class Start {
 public:
  Start(convert::Options options, convert::MemberSettings settings, settings::FileReader read_once, int64_t admin_port)
      : options_(std::move(options)),
        settings_(std::move(settings)),
        read_once_(std::move(read_once)),
        admin_port_(admin_port) {}

  ServerExit run() {
    Result<> started = read_directory();
    if (!started)
      return static_cast<ServerExit>(cli::refuse(started.error(), std::to_underlying(ServerExit::cannot_start)));
    if (!configure(/*is_first=*/true)) return ServerExit::configuration;
    const server::Allocator for_loading(server::huge_bytes_for(configuration_.memory, /*is_witness=*/false));
    process::Process& process =
        process_.emplace("server", process::Options{.log_level = std::string(to_string(configuration_.log.level))});
    started = process.open_log();
    for (std::string line : warnings_) {
      constexpr std::string_view kLevel = "warning: ";  // The log has its own.
      if (const size_t at = line.find(kLevel); at != std::string::npos) line.erase(at, kLevel.size());
      log::warning("config", line);
    }
    server::warn_if_root_writes_for_another(settings_.data_dir);
    if (started) started = begin(process);
    if (started && !record_) return ServerExit::stopped;
    if (started && !configure(/*is_first=*/false)) return ServerExit::configuration;
    auto inheritance = started ? prepare(process.world()) : std::unexpected(started.error());
    if (inheritance) return server::run_server(configuration_, process, *std::move(inheritance));
    log::error("server", "cannot start", {{"reason", inheritance.error().message}});
    return ServerExit::cannot_start;
  }

 private:
  bool is_replica() const { return record_ && record_->is_cell; }

  Result<> read_directory() {
    auto record = directory_.read_record();
    if (!record) return std::unexpected(record.error());
    record_ = *std::move(record);
    if (!record_ && directory_.has_replica_data() && !directory_.was_rolled_back()) {
      return fail(ErrorKind::not_found,
                  fmt::format("{} has the data of a replica, but {} is missing: check --wal-dir. If etcd's files "
                              "were just restored, delete the former directory. Otherwise {}",
                              directory_.replica().string(), (directory_.wal() / Directory::kFenceFile).string(),
                              kReplaceMember));
    }
    // A founder would have forgotten its votes, and would begin again with outdated data.
    if (is_replica() && record_->plan && !directory_.has_replica_data()) {
      return fail(
          ErrorKind::not_found,
          fmt::format("the replica's data in {} is missing, and etcd's files are outdated: {}, or restore a snapshot",
                      directory_.replica().string(), kReplaceMember));
    }
    if (is_replica() && directory_.has_retired_database() && EtcdData::has_database(directory_)) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("{} was copied into the directory of a replica. To restore it, replace the whole folder "
                              "`member`. To keep the replica's data, delete that file",
                              directory_.database().string()));
    }
    if (is_replica()) {
      own_ = {.cluster = record_->cluster, .member = record_->member, .members = record_->members};
    } else if (auto read = read_etcd_data(); !read) {
      return read;
    }
    if (!settings_.forces_new_cluster || own_.members.size() == 1) return {};
    return fail(ErrorKind::unsupported, is_replica() ? "--force-new-cluster is not supported: run `conclave etcd "
                                                       "snapshot`, and restore its file with `etcdutl snapshot restore`"
                                                     : "--force-new-cluster is not supported: run etcd with it first");
  }

  Result<> read_etcd_data() {
    auto data = EtcdData::open(directory_);
    if (!data) return std::unexpected(data.error());
    data_ = *std::move(data);
    if (!data_->is_empty()) {
      own_ = data_->report();
      if (find(own_.members, own_.member) != nullptr) return {};
      return fail(ErrorKind::not_found,
                  fmt::format("the member {:x} has been removed from its cluster, or has never caught up: {}",
                              own_.member, kReplaceMember));
    }
    server::ReplicaSettings as_replica;
    as_replica.data_directory = settings_.data_dir;
    if (server::has_cell_data(as_replica)) {
      return fail(ErrorKind::invalid_argument,
                  settings_.data_dir +
                      " has the data of `conclave server`. To restore a backup, convert it with `conclave etcd "
                      "snapshot`, and restore that with `etcdutl snapshot restore`");
    }
    own_ = {.members = initial_members(settings_.initial_cluster, settings_.token)};
    own_.cluster = initial_cluster_id(own_.members);
    const auto self = std::ranges::find(own_.members, settings_.name, &Member::name);
    if (self == own_.members.end() || own_.members.size() > UINT8_MAX) {
      return fail(ErrorKind::invalid_argument,
                  "the data directory is empty, so --initial-cluster must list the members, including "
                  "the one with this --name. Discovery is not supported");
    }
    own_.member = self->id;
    return {};
  }

  // Before the cell exists, the replica numbers are provisional.
  bool configure(bool is_first) {
    const Members& members = is_first ? own_.members : record_->members;
    const uint64_t self = is_first ? own_.member : record_->member;
    convert::Placement placement{.cluster_id = is_first ? own_.cluster : record_->cluster,
                                 .journal_directory = directory_.journal(),
                                 .admin_port = std::max<int64_t>(admin_port_, 1)};
    std::map<ReplicaId, uint64_t> ids;
    for (const Member& member : members) {
      const ReplicaId replica(member.replica != 0 ? member.replica : static_cast<uint8_t>(ids.size() + 1));
      placement.members.push_back({replica.value, member.peer(), !member.is_learner});
      if (member.id == self) placement.self = replica.value;
      ids[replica] = member.id;
    }
    options_.data_directory = directory_.replica();
    options_.placement = std::move(placement);
    convert::Converted converted = convert::convert(options_, read_once_);
    if (converted.toml.empty()) {
      for (const std::string& line : converted.lines) cli::print_error("{}\n", line);
      return false;
    }
    warnings_ = std::move(converted.lines);
    settings::Problems checked;  // The conversion has reported them.
    configuration_ = server::load_toml(
        "", [&](const std::string& path) { return path.empty() ? converted.toml : convert::read_small_file(path); },
        &checked);
    configuration_.etcd.member_ids = std::move(ids);
    configuration_.etcd.options.member_id = self;
    configuration_.etcd.options.name = settings_.name;
    if (!settings_.client_urls.empty()) configuration_.etcd.options.url = settings_.client_urls;
    // etcd's quota is for its disk, and may exceed the memory.
    server::MemorySettings& memory = configuration_.memory;
    if (memory.bytes != 0 && memory.tree_bytes_max > server::tree_share_of(memory.bytes)) {
      memory.tree_bytes_max = server::tree_share_of(memory.bytes);
      memory.tree_bytes_max_given = false;
    }
    return true;
  }

  // etcd's database often lacks the names and client URLs. Those in a stored plan must not change (T3).
  void introduce_self() {
    Member& self = *std::ranges::find(own_.members, own_.member, &Member::id);
    self.name = settings_.name;
    self.client_urls.clear();
    for (std::string_view urls = settings_.client_urls; !urls.empty();)
      self.client_urls.emplace_back(take_until(',', &urls));
    if (const Member* const planned = record_ ? find(record_->members, self.id) : nullptr) {
      self.name = planned->name;
      self.client_urls = planned->client_urls;
    }
  }

  // Leaves no record if a signal has ended the wait.
  Result<> begin(process::Process& process) {
    os::WorldOptions options = server::world_options(configuration_);
    options.peers.reset();
    if (auto started = process.start(std::move(options)); !started) return started;
    if (auto locked = process.world().env().files.lock(); !locked) return locked;
    if (admin_port_ == 0) admin_port_ = claim_admin_port(process.world().network(), &admin_port_claim_);
    if (is_replica()) return {};
    // A port that cannot be opened must be found while etcd can still return.
    std::vector<env::Address> addresses = configuration_.etcd.options.listen;
    addresses.push_back({"127.0.0.1", static_cast<uint16_t>(admin_port_)});
    for (const api::Url& url : metrics_listeners(configuration_.etcd)) addresses.push_back(url.address);
    std::vector<std::unique_ptr<env::Listener>> tried;
    for (const env::Address& address : addresses) {
      auto listener = process.world().network().listen(address, [](auto) {});
      if (!listener) return std::unexpected(listener.error());
      tried.push_back(*std::move(listener));
    }
    tried.clear();
    introduce_self();
    auto record = meet(process, configuration_, directory_, *data_,
                       {own_, record_, directory_.read_former_record(), settings_.is_joining});
    if (!record) return std::unexpected(record.error());
    record_ = *std::move(record);
    if (!record_ || record_->is_rolled_back) return {};
    has_met_ = true;
    if (auto removed = directory_.remove_replica_data(); !removed) return removed;
    // A member that `conclave member` has added has only a replica number.
    if (!record_->plan && record_->member <= UINT8_MAX) {
      const auto self = std::ranges::find(record_->members, record_->member, &Member::id);
      record_->member = self->id = process.world().env().entropy.u64() | (UINT8_MAX + 1);
      std::ranges::sort(record_->members, {}, &Member::id);
    }
    return {};
  }

  // A founder builds its first state again at every start, until a snapshot has it.
  Result<replica::FirstState> first_state(const env::World& world) {
    if (!record_->has_first_state || record_->is_rolled_back) return replica::FirstState();
    const auto snapshots = backup::complete_snapshots(world.files);
    if (snapshots && !snapshots->empty()) return replica::FirstState();
    if (!data_) {
      auto data = EtcdData::open(directory_);
      if (!data) return std::unexpected(data.error());
      data_ = *std::move(data);
    }
    const Plan& plan = *record_->plan;
    const auto state = data_->state_at(plan.index, record_->entries, state_bytes_max(configuration_));
    if (!state && state.error().kind == ErrorKind::limit) {
      return fail(ErrorKind::limit,
                  state.error().message + ": raise --quota-backend-bytes and the memory of the process");
    }
    if (!state || (*state)->keyspace().digest() != plan.digest) {
      return fail(ErrorKind::corrupt,
                  fmt::format("the replica has no snapshot yet, and etcd's files have changed since the cell began: {}",
                              kReplaceMember));
    }
    const auto announce = [](const Member& member) {
      return frontend::etcd::member_announcement(member.id, member.name,
                                                 fmt::format("{}", fmt::join(member.client_urls, ",")));
    };
    complete_first_state(plan, announce, **state);
    const storage::SnapshotMeta at = new_cell(plan).at;
    return replica::FirstState{.service = data_->take_state(), .index = at.index, .ballot = at.ballot};
  }

  // The fence says `cell` after the journal exists, and before the replica takes part in anything.
  Result<server::Inheritance> prepare(os::World& world) {
    auto first = first_state(world.env());
    if (!first) return std::unexpected(first.error());
    data_.reset();
    if (has_met_) {
      if (auto made = record_->plan ? make_journal(world.env(), configuration_, *record_) : Result<>(); !made)
        return std::unexpected(made.error());
      record_->is_cell = true;
      if (auto written = directory_.write_record(*record_); !written) return std::unexpected(written.error());
      log::info("etcd", record_->plan ? "the members have formed a cell" : "joining the cell",
                {{"cluster", fmt::format("{:x}", record_->cluster)}, {"member", fmt::format("{:x}", record_->member)}});
    }
    const auto make_part = [this, &world](server::ReplicaPart& replica) {
      return std::make_unique<MemberPart>(world, replica, directory_, *record_,
                                          find(record_->members, record_->member)->peer().tls, settings_.quota_bytes);
    };
    return server::Inheritance{.state = *std::move(first), .clients = {}, .more = make_part};
  }

  convert::Options options_;
  const convert::MemberSettings settings_;
  const settings::FileReader read_once_;
  int64_t admin_port_;
  const Directory directory_{settings_.data_dir, settings_.wal_dir};
  std::optional<Record> record_;
  std::optional<EtcdData> data_;
  Report own_;
  bool has_met_ = false;
  server::Configuration configuration_;
  std::vector<std::string> warnings_;
  std::optional<process::Process> process_;
  os::Fd admin_port_claim_;
};

}  // namespace

ServerExit run_member(convert::Options options, int64_t admin_port) {
  // The settings are converted more than once, and their file may be a pipe.
  const settings::FileReader read_once =
      [known = std::make_shared<std::map<std::string, Result<std::string>>>()](const std::string& path) {
        if (!known->contains(path)) known->emplace(path, convert::read_small_file(path));
        return known->at(path);
      };
  auto settings = convert::read_member_settings(options.sources, read_once);
  if (!settings) return static_cast<ServerExit>(cli::refuse(settings.error()));
  return Start(std::move(options), *std::move(settings), read_once, admin_port).run();
}

}  // namespace conclave::takeover
