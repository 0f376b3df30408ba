#include "replica/requests/housekeeping.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/probe.h"

namespace conclave::replica {

void Housekeeping::on_tick() {
  std::optional<state::KeysRequest> compaction = deadlines_.look_at_history(proposer_.active());
  if (!proposer_.active() || proposer_.is_epoch_ending()) return;
  const bool is_behind = proposer_.queue().has_own_requests();
  close_ending_sessions();
  expire_sessions();
  end_lock_delays();
  if (!is_behind) expire_key_leases();  // M9
  checkpoint_key_leases();
  if (compaction) proposer_.submit(Priority::master, *std::move(compaction));
  reap_nodes();
}

void Housekeeping::close_ending_sessions() {
  for (const SessionId session : deadlines_.take_ending()) {
    CONCLAVE_PROBE("replica.ending-goes-on");
    proposer_.submit(Priority::master, state::CloseSessionRequest{.expired = true}, session);
  }
}

void Housekeeping::publish_members() {
  if (auto write = config_.update_after(proposer_.last_proposed())) {
    proposer_.submit(Priority::immediate, *std::move(write));
  }
}

void Housekeeping::expire_sessions() {
  if (proposer_.is_catching_up()) return;  // Until it has caught up, clients cannot resume their sessions.
  for (const SessionId session : deadlines_.expired_sessions()) {
    CONCLAVE_PROBE("replica.session-expired");
    log::info("replica", "session expired", {{"session", to_string(session)}});
    proposer_.submit(Priority::master, state::CloseSessionRequest{.expired = true}, session);
  }
}

void Housekeeping::end_lock_delays() {
  for (state::LockClaim& lost : deadlines_.past_lock_delays()) {
    log::info("replica", "the lock-delay has ended: the lock of an expired session is being released",
              {{"path", lost.path}, {"session", to_string(lost.holder.session)}});
    proposer_.submit(Priority::master,
                     state::EndLockDelayRequest{std::move(lost.path), lost.holder.session, lost.holder.handle});
  }
}

void Housekeeping::expire_key_leases() {
  for (state::KeysRequest& end : deadlines_.ends_of_key_leases()) {
    CONCLAVE_PROBE("replica.key-lease-expired");
    proposer_.submit(Priority::master, std::move(end));
  }
}

void Housekeeping::checkpoint_key_leases() {
  if (!proposer_.has_capacity() || !ports_.may_checkpoint_leases()) return;
  if (auto checkpoints = deadlines_.lease_checkpoints()) proposer_.submit(Priority::master, *std::move(checkpoints));
}

void Housekeeping::reap_nodes() {
  const int64_t granted = std::max<int64_t>(ports_.time_left() / 3, 1);
  Budget budget(granted);
  for (std::string& path : deadlines_.nodes_to_reap(budget)) {
    proposer_.submit(Priority::master, state::ReapRequest{std::move(path)});
  }
  ports_.spend(granted - budget.left());
}

}  // namespace conclave::replica
