#include "admin/backup/download.h"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <memory>
#include <string_view>
#include <sys/resource.h>
#include <thread>
#include <utility>

#include "admin/backup/progress.h"
#include "admin/session/ask.h"
#include "admin/session/reach.h"
#include "admin/session/session_access.h"
#include "os/world.h"

namespace conclave::cli {
namespace {

using client::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr Duration kProbeTimeout = Duration::seconds(1);
constexpr Duration kConnectPatience = Duration::seconds(3);
constexpr Duration kDownloadCallTimeout = Duration::seconds(20);     // the cell may be electing a master
constexpr Duration kDownloadSessionTimeout = Duration::seconds(30);  // a busy server may be slow to answer
constexpr milliseconds kAskAgainMin{20};  // before the server is asked again for what it is taking
constexpr milliseconds kAskAgainMax{500};
constexpr int32_t kPartBytes = 512 << 10;
constexpr uint64_t kMiB = 1 << 20;
constexpr int kBackground = 10;  // as of nice: the servers may be on this machine

// Errors of a server name it; `unavailable` means that another one may be better.
std::unexpected<Error> download_error(const env::Address& server, std::string_view why,
                                      ErrorKind kind = ErrorKind::unavailable) {
  return fail(kind, fmt::format("{}: {}", env::to_string(server), why));
}

std::unexpected<Error> download_error(const env::Address& server, ErrorCode code) {
  switch (code) {
    case ErrorCode::no_auth:
      return download_error(
          server,
          "only the super user may save a backup, because a backup contains all data and the session "
          "passwords. Set clients.super_digest on the replicas and give --auth digest:super:PASSWORD; or "
          "save with --from DIR on the machine of a replica, which needs no login",
          ErrorKind::invalid_argument);
    case ErrorCode::unimplemented:
      return download_error(
          server,
          "this server does not support online backups: it runs ZooKeeper or an older release of Conclave. "
          "For an older Conclave, run this command with --from DIR on the server's machine");
    case ErrorCode::not_read_only:
      return download_error(
          server,
          "this replica is not connected to a master, so it may lack the latest writes. Use --from DIR to "
          "save its local data");
    case ErrorCode::throttled_op:
      return download_error(server, "too many backups are being downloaded from this replica; try again later");
    case ErrorCode::system_error:
      return download_error(server, "the replica could not take or read a snapshot; see its log for the reason");
    case ErrorCode::bad_arguments:
      return download_error(server, "the connection was lost before the backup was complete");
    case ErrorCode::operation_timeout:
      return download_error(server, fmt::format("no answer for {} s", kDownloadCallTimeout.ms() / 1000));
    default:
      return download_error(server, wire::zookeeper::to_string(code));
  }
}

// Says now and then that we wait.
class Waiting {
 public:
  void operator()() {
    const auto now = steady_clock::now();
    if (now < next_) return;
    next_ = now + kInterval;
    fmt::print(stderr, "waiting for the replica to take a snapshot: {} s\n",
               std::chrono::duration_cast<std::chrono::seconds>(now - began_).count());
  }

 private:
  static constexpr std::chrono::seconds kInterval{5};
  const steady_clock::time_point began_ = steady_clock::now();
  steady_clock::time_point next_ = began_ + kInterval;
};

Result<> fetch(const env::Address& server, SessionAccess& access, env::File& file) {
  // What was acknowledged before is applied there then.
  if (const auto synced = access.sync("/"); !synced) return download_error(server, synced.error());
  if (const auto begun = access.begin_backup(); !begun) return download_error(server, begun.error());
  ProgressLines progress("saving", "MiB");
  Waiting waiting;
  milliseconds pause = kAskAgainMin;
  for (uint64_t offset = 0;;) {
    const auto part = access.read_backup(static_cast<int64_t>(offset), kPartBytes);
    if (!part) return download_error(server, part.error());
    if (!part->size) {
      waiting();
      std::this_thread::sleep_for(pause);
      pause = std::min(2 * pause, kAskAgainMax);
      continue;
    }
    if (part->bytes.empty()) return download_error(server, "the downloaded backup is truncated");
    if (auto written = file.write_at(offset, part->bytes); !written) return written;
    offset += part->bytes.size();
    const auto size = static_cast<uint64_t>(*part->size);
    progress(offset / kMiB, size / kMiB);
    if (offset >= size) return file.sync();
  }
}

Result<backup::VerifiedState> download_from(const env::Address& server, const RunningCell& cell, os::Files& files,
                                            const std::string& name) {
  client::Options options;
  options.is_operator = true;
  options.servers = {server};
  options.session_timeout = kDownloadSessionTimeout;
  auto access = SessionAccess::open(std::move(options), cell.tls, {}, kDownloadCallTimeout);
  if (!access) return std::unexpected(access.error());
  if (auto reached = reach(**access, {server}, cell.tls, kConnectPatience, nullptr); !reached) {
    std::string why = (*access)->last_failure();  // what reach() says at length, for many servers
    if (why.empty() || !reached.error().message.ends_with(why)) why = reached.error().message;
    return fail(ErrorKind::unavailable, std::move(why));
  }
  for (const std::string& identity : cell.auth) {
    const size_t colon = identity.find(':');
    if (!(*access)->add_auth(identity.substr(0, colon), identity.substr(colon + 1))) {
      return download_error(server, "the server refused the credentials given with --auth");
    }
  }
  auto file = files.open(name, env::Files::Open::create_or_truncate);
  if (!file) return std::unexpected(file.error());
  if (auto fetched = fetch(server, **access, **file); !fetched) return std::unexpected(fetched.error());
  access->reset();
  auto totals = backup::verify_state(files, name);
  if (!totals) return download_error(server, "the downloaded backup is damaged: " + totals.error().message);
  return totals;
}

}  // namespace

std::vector<env::Address> followers_first(const CellReport& cell) {
  std::vector<env::Address> order, last;
  for (const ReplicaReport& replica : cell.replicas) {
    (replica.leads() || replica.status.has_failed() ? last : order).push_back(replica.address);
  }
  order.insert(order.end(), last.begin(), last.end());
  return order;
}

Result<Download> download_backup(const RunningCell& cell, os::Files& files, const std::string& name) {
  std::vector<env::Address> servers = cell.servers;
  if (servers.size() > 1) {
    auto reports = ask_replicas(servers, cell.tls, kProbeTimeout, cell.auth);
    if (!reports) return std::unexpected(reports.error());
    std::erase_if(reports->replicas, [](const ReplicaReport& replica) { return replica.is_relayed; });
    if (reports->spans_cells()) {
      return fail(ErrorKind::invalid_argument,
                  "the servers belong to different cells, so nothing was saved. conclave status --wide shows the cell "
                  "identity of each server; list the servers of one cell only");
    }
    servers = followers_first(*reports);
  }
  setpriority(PRIO_PROCESS, 0, kBackground);
  std::string refusals;
  for (const env::Address& server : servers) {
    auto totals = download_from(server, cell, files, name);
    if (totals) return Download{.server = server, .file = *std::move(totals)};
    if (totals.error().kind != ErrorKind::unavailable) return std::unexpected(totals.error());
    refusals += (refusals.empty() ? "" : "; ") + totals.error().message;
  }
  return fail(ErrorKind::unavailable, std::move(refusals));
}

}  // namespace conclave::cli
