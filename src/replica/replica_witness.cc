// What a replica does differently if it is a witness, or has one as a peer.
#include "replica/log/entry_applier.h"
#include "replica/replica.h"

namespace conclave::replica {

env::Progress Replica::on_committed_at_witness(const consensus::Entry& entry) {
  if (entry.kind == consensus::EntryKind::membership) {
    if (auto readable = check_membership(entry); !readable)
      return on_foreign_data(readable.error()), env::Progress::blocked;
    roster_.apply(entry);
  }
  witness_log_->on_applied(entry);
  turns_.end_soon();
  return env::Progress::done;
}

void Replica::start_log_anew(const storage::SnapshotFile& file) {
  roster_.restored();
  driver_.installed(file.meta.index, file.meta.ballot, roster_.current());
}

void Replica::on_snapshot_needed(const consensus::SnapshotNeeded& needed) {
  if (transfer_.uploads().covers(needed.to, needed.from)) return send_snapshot(needed.to, needed.from);
  if (!mode_.is_witness()) return feed_.on_snapshot_needed(needed.to);
  if (master_known_ || roster_.current().is_witness(needed.to) || !roster_.current().is_voter(needed.to)) return;
  gap_.noticed(needed.to, id(), needed.at_least, now());
  world_.peers.send(needed.to, encode(wire::peer::LogTooShort{needed.at_least}), env::PeerLane::urgent);
}

}  // namespace conclave::replica
