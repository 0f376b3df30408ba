#include "admin/migrate/core/write_apache.h"

#include <fmt/format.h>
#include <string>
#include <utility>

#include "admin/migrate/core/output_file.h"
#include "wire/apache/data_files.h"
#include "wire/apache/snapshot.h"

namespace conclave::migrate {

using namespace wire::apache;

namespace {

Result<> write_file(env::Files& files, const std::string& name, BytesView text) {
  auto file = files.open(name, env::Files::Open::create_new);
  if (!file) return std::unexpected(file.error());
  return (*file)->write_and_sync(0, text);
}

Result<WrittenState> write_snapshot(env::Files& files, const std::string& name, const state::ForeignState& state,
                                    const std::function<void()>& on_node) {
  auto file = files.open(name, env::Files::Open::create_new);
  if (!file) return std::unexpected(file.error());
  OutputFile target(*std::move(file));
  SnapshotWriter writer(SnapshotForm::file, target.bytes());
  const WrittenState written = write_nodes(state, &writer, [&] {
    target.flush();
    on_node();
  });
  if (auto done = target.finish(); !done) return std::unexpected(done.error());
  return written;
}

}  // namespace

Result<WrittenState> write_apache_files(env::Files& files, int64_t server, state::Service& service,
                                        const std::function<void(uint64_t done, uint64_t total)>& progress) {
  // It is rounded, so that replicas which stopped in different epochs agree. A server with a higher one than its leader
  // would refuse to follow.
  const uint64_t accepted = (uint64_t{service.last_zxid().epoch().value} / kEpochsAhead + 2) * kEpochsAhead;
  if (accepted >= INT32_MAX) return fail(ErrorKind::limit, "the cell's epoch is too high for ZooKeeper to continue");
  state::ForeignState state;
  if (auto copied = state.copy_from(service); !copied) return std::unexpected(copied.error());
  const std::string folder(kVersionFolder);
  if (auto made = files.make_directory(folder); !made) return std::unexpected(made.error());
  const Zxid zxid(Epoch(service.last_zxid().epoch().value + kEpochsAhead), service.last_zxid().counter());
  const auto on_node = [&, done = uint64_t{0}, total = service.node_count()]() mutable {
    if (progress) progress(++done, total);
  };
  const auto written = write_snapshot(files, folder + "/" + snapshot_name(zxid), state, on_node);
  if (!written) return written;
  const std::string epoch = epoch_text(zxid.epoch()), highest = epoch_text(Epoch(static_cast<uint32_t>(accepted)));
  for (const auto& [name, text] : {std::pair(folder + "/" + std::string(kAcceptedEpochFile), highest),
                                   std::pair(folder + "/" + std::string(kCurrentEpochFile), epoch),
                                   std::pair(std::string("myid"), fmt::format("{}\n", server))}) {
    if (auto done = write_file(files, name, text); !done) return std::unexpected(done.error());
  }
  for (const auto& directory : {folder, std::string()}) {
    if (auto synced = files.sync_directory(directory); !synced) return std::unexpected(synced.error());
  }
  return written;
}

}  // namespace conclave::migrate
