#include "frontend/etcd/calls/snapshot.h"

#include <memory>
#include <utility>

#include "frontend/etcd/calls/database_file.h"
#include "wire/bolt/sha256.h"

namespace conclave::frontend::etcd {

void send_snapshot(Cell& cell, LongAnswers& long_answers, const CallPtr& call) {
  const bool is_admitted = cell.admits(*call, /*as_root=*/true);
  for (const auto operation : {audit::Operation::backup, audit::Operation::get_keys})
    cell.record(*call, operation, {}, api::status_of(is_admitted ? keys::Code::ok : keys::Code::permission_denied));
  if (!is_admitted) return;
  // With other hashes than bcrypt's, nobody could log in to an etcd that is restored from the file.
  const auto file = std::make_shared<DatabaseFile>(
      cell.keyspace(), DatabaseFile::Extras{.index = cell.context().replica.status().applied.value,
                                            .keeps_authentication = cell.settings().bcrypt_cost != 0});
  const auto send_next = [file, call, hash = std::make_shared<bolt::Sha256>()](Budget& budget) {
    Bytes blob = file->next(budget);
    hash->add(blob);
    if (!blob.empty()) call->send(api::SnapshotResponse{file->bytes_left(), std::move(blob)});
    if (file->bytes_left() == 0) call->send(api::SnapshotResponse{0, hash->finish()});
    return file->bytes_left() == 0;
  };
  long_answers.send(call, {.name = "etcd snapshot",
                           .pin = file->pin(),
                           .bytes = file->bytes(),
                           .scratch_bytes = file->scratch_bytes(),
                           .grown_bytes = [file] { return file->bytes(); },
                           .prepare = [file](Budget& budget) { return file->prepare(budget); },
                           .send_next = send_next});
}

}  // namespace conclave::frontend::etcd
