// The planted bugs and which of them is on. Linked into planted programs and its own test only.
//
// At most one bug is selected, for the whole process: by the environment variable CONCLAVE_PLANT at the start (the
// process then says at its end how often it fired), or by select(). Select before the code that contains it
// runs; sites may be reached on the threads of os/ too.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace conclave::plant {

// X(name, bug in docs/internals/requirements/bugs.md or "", source, what is wrong, what should catch it), by source
#define CONCLAVE_PLANTED_BUGS(X)                                                                                       \
  X(delays_not_learnt, "", "consensus/parts/patience.cc",                                                              \
    "silence is borne as long as configured, whatever delays were measured", "a reason for every master")              \
  X(former_tail_counted, "", "consensus/parts/log/log_state.cc",                                                       \
    "entries that replace others count as durable as those were", "durability")                                        \
  X(leader_lease_not_checked, "B24", "consensus/parts/log/log_lead.cc",                                                \
    "a leader grants a read although its lease is over", "linearizability")                                            \
  X(check_quorum_left_out, "B12", "consensus/paxos/mastership.cc", "a master that hears no quorum never steps down",   \
    "a quorum behind every master")                                                                                    \
  X(lease_not_checked, "B24", "consensus/paxos/mastership.cc", "a read barrier is granted although the lease is over", \
    "linearizability")                                                                                                 \
  X(older_acceptance_counted, "B20", "consensus/paxos/mastership.cc",                                                  \
    "an acceptance under an older ballot counts for the newer one", "log agreement")                                   \
  X(read_round_reused, "B23", "consensus/paxos/mastership.cc",                                                         \
    "a read is confirmed by the round that was sent before it was asked (leases off)", "linearizability")              \
  X(lead_goes_to_leaver, "", "consensus/paxos/mastership.cc",                                                          \
    "a transfer of the lead goes on to a replica that has left the cell meanwhile", "process")                         \
  X(serves_before_synchronised, "B25", "consensus/paxos/mastership.cc",                                                \
    "a new master serves before what was proposed earlier is committed", "linearizability")                            \
  X(damaged_replica_votes, "B37", "consensus/paxos/multi_paxos.cc",                                                    \
    "a replica with unreadable positions votes as if it had held nothing there", "log agreement")                      \
  X(lost_disk_promises, "B38", "consensus/paxos/multi_paxos.cc",                                                       \
    "a replica that has lost its disk promises as if it had never promised anything", "log agreement")                 \
  X(promise_not_persisted, "B01", "consensus/paxos/multi_paxos.cc", "a promise is sent and never written down",        \
    "log agreement")                                                                                                   \
  X(voter_stands_too, "", "consensus/paxos/multi_paxos.cc",                                                            \
    "who promises a candidate gives it no time and stands against it", "delays")                                       \
  X(witness_vouches_for_any_log, "", "consensus/paxos/multi_paxos.cc",                                                 \
    "a witness helps a candidate as if its own log were empty", "log agreement")                                       \
  X(accepted_before_durable, "B39", "consensus/paxos/follower.cc",                                                     \
    "an acceptance is acknowledged before it is on disk", "durability")                                                \
  X(former_durability_counted, "", "consensus/paxos/follower.cc",                                                      \
    "what was durable under the former master counts as accepted under the new one", "durability")                     \
  X(first_promise_wins, "", "consensus/paxos/parts/promise_set.cc",                                                    \
    "phase 1 takes the proposal told first, not the highest-numbered (PX-09)", "log agreement")                        \
  X(rounds_shared, "", "consensus/paxos/campaign.cc", "two masters may have the same epoch (E5)",                      \
    "one master an epoch")                                                                                             \
  X(appended_before_durable, "B39", "consensus/raft/follower.cc", "an entry is acknowledged before it is on disk",     \
    "durability")                                                                                                      \
  X(older_terms_counted, "", "consensus/raft/leadership.cc",                                                           \
    "copies of an entry of an older term commit it (figure 8)", "log agreement")                                       \
  X(vote_not_persisted, "B03", "consensus/raft/raft.cc", "a vote is given and never written down",                     \
    "one master an epoch")                                                                                             \
  X(votes_in_spite_of_loss, "B37", "consensus/raft/raft.cc",                                                           \
    "a server that lost entries votes as if it had never held them", "log agreement")                                  \
  X(stale_log_elected, "", "consensus/raft/raft.cc",                                                                   \
    "a candidate gets votes of servers whose logs are ahead of its own", "log agreement")                              \
  X(in_step_before_durable, "B39", "consensus/zab/follower.cc",                                                        \
    "a follower says that it has the history of an epoch before that is on disk", "durability")                        \
  X(in_step_without_history, "B41", "consensus/zab/follower.cc",                                                       \
    "a follower is in step with an epoch before it has the history that the epoch began with", "log agreement")        \
  X(copies_of_history_counted, "", "consensus/zab/leadership.cc",                                                      \
    "copies of its history commit it before their holders are in step with the epoch", "log agreement")                \
  X(history_not_passed_on, "B40", "consensus/zab/leadership.cc",                                                       \
    "a leader sends those who lag only what it proposed itself", "liveness")                                           \
  X(newer_history_left_behind, "B42", "consensus/zab/zab.cc",                                                          \
    "an epoch is accepted of a leader whose history is older than the own", "log agreement")                           \
  X(lost_identity_replaced, "", "storage/identity.cc",                                                                 \
    "a replica whose identity is missing goes on with its journal as another disk", "removed files")                   \
  X(finished_segment_kept, "", "storage/journal/journal.cc",                                                           \
    "a segment that ends where the snapshot does is not given back", "resources")                                      \
  X(directory_not_synced, "B30", "storage/segments/segment_pool.cc",                                                   \
    "a new segment's directory entry is not made durable", "durability")                                               \
  X(spare_named_twice, "", "storage/segments/segment_pool.cc",                                                         \
    "after a restart the next spare segment gets the name of one that is there", "no process ends by itself")          \
  X(removed_spare_missed, "", "storage/segments/segment_pool.cc",                                                      \
    "the journal fails because somebody removed a spare segment", "removed files")                                     \
  X(failed_sync_retried, "B36", "storage/journal/journal_disk.cc", "a failed sync is tried again and believed",        \
    "durability")                                                                                                      \
  X(journal_not_synced, "B26", "storage/journal/journal_disk.cc",                                                      \
    "a write is acknowledged before the journal is synced", "durability")                                              \
  X(damage_cuts_the_journal, "B37", "storage/journal/journal_scan.cc",                                                 \
    "damage in the middle of the journal is taken for a torn tail", "memory over restarts")                            \
  X(end_of_snapshot_unread, "", "storage/journal/journal_scan.cc",                                                     \
    "the entry at the end of the snapshot is not looked at if it ends a segment", "memory over restarts")              \
  X(damage_forgotten, "B37", "storage/journal/journal_recovery.cc",                                                    \
    "an unreadable entry is left out instead of known to exist", "memory over restarts")                               \
  X(restart_gathers_all, "", "storage/journal/journal_recovery.cc",                                                    \
    "a restart holds the whole journal in memory before it applies any of it", "resources")                            \
  X(removed_snapshot_offered, "", "storage/snapshots/snapshot_store.cc",                                               \
    "a snapshot that somebody removed is offered to peers for ever", "removed files")                                  \
  X(primary_order_ignored, "", "state/service/service.cc",                                                             \
    "a fact applies although its predecessor was lost with its master (S2)", "log order")                              \
  X(snapshot_not_frozen, "B45", "state/service/service_state.cc", "a snapshot holds changes made after it began",      \
    "digest")                                                                                                          \
  X(change_not_noted, "", "state/service/service_state.cc", "a snapshot takes over nodes that have changed", "digest") \
  X(ephemeral_left_behind, "B46", "state/service/applier.cc", "the last ephemeral of a closed session stays",          \
    "sessions")                                                                                                        \
  X(local_dependence, "B51", "state/service/applier.cc",                                                               \
    "what a replica applies depends on whether it takes a snapshot", "digest")                                         \
  X(evaluated_on_applied_state, "", "state/service/evaluate/overlay.cc",                                               \
    "a request is evaluated without the facts under way before it", "linearizability")                                 \
  X(proposed_growth_not_counted, "", "state/service/evaluate/growth.cc",                                               \
    "a limit of size is compared with the applied state alone", "limits")                                              \
  X(stale_version_accepted, "", "state/service/evaluate/planner.cc",                                                   \
    "the version before the current one passes as the current", "linearizability")                                     \
  X(moved_session_served, "", "state/service/evaluate/evaluator.cc",                                                   \
    "a request takes effect although its session has gone on at another replica (S4)", "session order")                \
  X(log_left_out_of_backup, "", "admin/backup/core/held_state.cc",                                                     \
    "a backup is the newest snapshot, without the log behind it", "disaster")                                          \
  X(one_transaction_too_many, "", "admin/backup/core/held_state.cc",                                                   \
    "a backup up to a moment has the first transaction behind it too", "disaster")                                     \
  X(undecided_left_out, "", "admin/backup/core/held_state.cc",                                                         \
    "what a last replica had accepted is left out unless it knew that it was decided", "disaster")                     \
  X(new_disk_overwrites_archive, "", "admin/backup/core/archive.cc",                                                   \
    "the journal of a replaced disk begins at the first segment, and overwrites that of the archive", "archive")       \
  X(unhealthy_spare_promoted, "", "replica/repair/plan.cc", "a spare gets a vote although it is down or behind",       \
    "repair")                                                                                                          \
  X(silent_voter_removed_without_spare, "", "replica/repair/plan.cc",                                                  \
    "a voter that does not answer is removed as if it had lost its disk", "repair")                                    \
  X(voter_replaced_early, "", "replica/repair/plan.cc", "a voter is replaced as soon as it stops answering", "repair") \
  X(all_spares_promoted_at_once, "", "replica/repair/repair.cc", "one repair gives a vote to every healthy spare",     \
    "repair")                                                                                                          \
  X(unfinished_sync_not_measured, "", "replica/vitals/progress_watch.cc",                                              \
    "a sync that never completes goes unnoticed", "diagnosis")                                                         \
  X(stalled_master_stays, "", "replica/replica_fitness.cc", "a master with a hung disk does not hand over",            \
    "progress")                                                                                                        \
  X(stalled_follower_serves, "", "replica/replica_fitness.cc", "a follower with a hung disk keeps its clients",        \
    "progress")                                                                                                        \
  X(ready_while_catching_up, "", "replica/replica_fitness.cc", "a replica is ready before it has caught up",           \
    "readiness")                                                                                                       \
  X(failed_probe_ignored, "", "replica/vitals/disk_watch.cc", "an idle replica on a read-only disk stays healthy",     \
    "readiness")                                                                                                       \
  X(deleted_files_unnoticed, "", "replica/vitals/file_check.cc", "a replica whose files were deleted stays healthy",   \
    "readiness")                                                                                                       \
  X(quota_not_measured, "", "replica/vitals/room_meter.cc",                                                            \
    "a replica relies on the free space, although it has a quota", "")                                                 \
  X(snapshot_error_unreported, "", "replica/log/snapshot_keeper.cc",                                                   \
    "a replica that cannot write snapshots stays healthy", "")                                                         \
  X(archive_gap_ignored, "", "admin/backup/core/archive.cc",                                                           \
    "after a catch-up by snapshot the archive continues with the log alone", "archive")                                \
  X(earlier_state_restored, "", "admin/backup/core/history.cc",                                                        \
    "a transaction that the log does not have is restored as an earlier state", "archive")                             \
  X(former_sessions_go_on, "", "admin/backup/core/new_cell.cc",                                                        \
    "sessions of before are open in the new incarnation of a cell", "disaster")                                        \
  X(epochs_not_ahead, "", "admin/backup/core/new_cell.cc",                                                             \
    "a new incarnation of a cell begins with an epoch that the former one may have had", "disaster")                   \
  X(sent_before_durable, "B39", "replica/log/driver.cc", "what waits for the disk is sent at once (D1)", "durability") \
  X(resubmitted_too_early, "", "replica/requests/forwarder.cc",                                                        \
    "requests go to the next master before it is sure that the former one's facts are lost (F2)", "linearizability")   \
  X(lost_refusal_asked_again, "", "replica/requests/forwarder.cc",                                                     \
    "a refusal lost with its master is evaluated again after a later request (F4)", "session order")                   \
  X(refusal_not_confirmed, "", "replica/requests/proposer.cc",                                                         \
    "a deposed master that does not know it refuses by an old state (M4)", "linearizability")                          \
  X(left_behind_and_done, "", "replica/requests/proposer.cc",                                                          \
    "what a client left behind with its connection is done when it has come back and read (M7)", "session order")      \
  X(former_stream_taken, "", "replica/requests/streams.cc",                                                            \
    "requests of a replica's former process are taken again when they arrive late (M1)", "linearizability")            \
  X(answers_kept_for_ever, "", "replica/requests/streams.cc",                                                          \
    "the master keeps every answer until its mastership ends", "resources")                                            \
  X(leases_shortened_by_new_master, "B48", "replica/leases/deadlines.cc",                                              \
    "a new master gives sessions no time to be heard of", "sessions")                                                  \
  X(sync_does_not_wait, "B23", "replica/requests/confirmations.cc",                                                    \
    "a sync completes before its replica has applied so far", "linearizability")                                       \
  X(touches_not_sent, "B47", "replica/leases/signs.cc", "reads and pings at a follower keep no session alive",         \
    "sessions")                                                                                                        \
  X(reply_before_event, "B49", "replica/replica.cc", "a watch event follows the reply that shows the change (ZK-07)",  \
    "watches")                                                                                                         \
  X(request_not_sent_again, "", "replica/requests/requests.cc",                                                        \
    "requests that a broken connection swallowed wait for their time-out", "delays")                                   \
  X(name_taken_for_identity, "", "replica/admission/admission.cc",                                                     \
    "a replica with the data of another cell of the same name is admitted", "identity")                                \
  X(founds_a_second_time, "B38", "replica/members/founding.cc",                                                        \
    "who has learnt the log of a cell founds it anew with others that lost their disks (N2)", "log agreement")         \
  X(members_of_snapshot_not_met, "", "replica/members/roster.cc",                                                      \
    "who learns of members by a snapshot goes on with those that it knew", "liveness")                                 \
  X(overtaken_snapshot_installed, "", "replica/log/snapshot_transfer.cc",                                              \
    "a snapshot is installed although the log has come as far", "process")                                             \
  X(scrub_sum_not_checked, "", "state/service/scrub/scrub.cc",                                                         \
    "a scrub does not compare what it has read with the digest", "digests")                                            \
  X(newborn_not_scrubbed, "", "state/service/applier.cc",                                                              \
    "a node that is born during a scrub is missing from its sum", "digests")                                           \
  X(damaged_snapshot_kept, "", "replica/log/snapshot_keeper.cc",                                                       \
    "a snapshot of damaged memory is kept, and sent to peers", "memory over restarts")                                 \
  X(outvoted_by_one, "", "replica/digests/tally.cc",                                                                   \
    "a replica takes itself for wrong when any other one differs (V1)", "digests")                                     \
  X(held_entry_dropped, "", "replica/digests/healing.cc",                                                              \
    "a transaction that was committed while the replica healed is not applied (H3)", "digest")                         \
  X(cut_off_replica_keeps_clients, "", "frontend/zookeeper/connection.cc",                                             \
    "a replica that is cut off answers clients whose sessions expire elsewhere", "expiry")                             \
  X(client_ahead_admitted, "", "frontend/zookeeper/connection/handshake.cc",                                           \
    "a client may go to a replica that is behind what it has seen (single system image)", "session order")             \
  X(reply_overtakes, "B50", "frontend/zookeeper/requests/pipeline.cc",                                                 \
    "a read is answered before the write ahead of it", "client protocol")                                              \
  X(watch_lost_when_busy, "B49", "frontend/zookeeper/requests/pipeline.cc",                                            \
    "a watch is not set if more requests wait behind it", "watches")                                                   \
  X(waiting_request_overtaken, "", "frontend/zookeeper/requests/throttle.cc",                                          \
    "a request that comes shortly before the turn of a waiting one takes that turn", "client protocol")                \
  X(fired_watch_still_counted, "", "frontend/zookeeper/watches/watch_manager.cc",                                      \
    "a watch that has fired still counts for its tenant", "tenants")                                                   \
  X(turns_given_twice, "", "security/tenants/pace.cc", "a turn is counted from now, whatever turns were given ahead",  \
    "tenants")                                                                                                         \
  X(missed_event_not_told, "B49", "frontend/zookeeper/requests/set_watches.cc",                                        \
    "a data watch misses a change that was made while the client was disconnected", "watches")                         \
  X(watches_not_set_again, "B49", "client/zookeeper/client.cc",                                                        \
    "the client does not tell the next replica of its watches", "watches")                                             \
  X(call_done_again, "", "state/service/evaluate/evaluator.cc", "a numbered call is done as often as it is sent (S6)", \
    "calls")                                                                                                           \
  X(wrong_time_kept, "", "state/service/evaluate/evaluator.cc",                                                        \
    "stamps stay with the clock that once was ahead, however far", "unit tests alone")                                 \
  X(ending_forgotten, "B46", "replica/leases/deadlines.cc",                                                            \
    "a new master lets a session live on that has lost some of its ephemerals (S3)", "sessions")                       \
  X(caches_not_waited_for, "", "frontend/chubby/gate/gate.cc",                                                         \
    "a change is made before caches have dropped what it changes (CH-57)", "files")                                    \
  X(fail_over_not_waited_for, "", "frontend/chubby/gate/gate.cc",                                                      \
    "a new master changes what clients of the former one may have cached (H3)", "files")                               \
  X(nobody_follows_who_gives_up, "", "frontend/chubby/locks/lock_queue.cc",                                            \
    "who waits for a lock behind one that gives up waits until it changes hands (Q3)", "locks")                        \
  X(members_not_learned, "", "client/chubby/session/locator.cc",                                                       \
    "a lock client with one address does not find the other members when that replica fails", "liveness")              \
  X(jeopardy_not_noticed, "", "client/chubby/session/session.cc",                                                      \
    "a client goes on as if its lease had not ended (CH-71)", "files")                                                 \
  X(overtaken_reply_cached, "", "client/chubby/session/session_messages.cc",                                           \
    "a reply that an invalidation has overtaken is cached", "files")                                                   \
  X(proxy_acknowledges_early, "", "services/proxy/core/proxy.cc",                                                      \
    "a proxy acknowledges an invalidation before its clients have (Y2)", "files")                                      \
  X(proxy_lease_outlives_its_own, "", "services/proxy/core/leases.cc",                                                 \
    "a proxy grants a lease that the master has not renewed (Y1)", "expiry")                                           \
  X(cache_kept_over_proxies, "", "services/proxy/core/leases.cc",                                                      \
    "a client that comes from another proxy gets a lease and keeps its cache (Y3)", "files")                           \
  X(old_answer_taken, "", "security/sasl/digest_md5.cc",                                                               \
    "an answer to the challenge of another login is taken, which somebody may have overheard", "unit tests alone")     \
  X(client_is_replica, "", "security/tls/replica_check.cc",                                                            \
    "a peer certificate is accepted although it names no replica's host", "unit tests alone")                          \
  X(guesses_without_end, "", "security/login/password_checks.cc", "passwords may be guessed as often as one likes",    \
    "unit tests alone")                                                                                                \
  X(subtree_by_letters, "", "security/audit/filter.cc", "the record of /app has what is done to /apple, too",          \
    "unit tests alone")                                                                                                \
  X(decision_not_logged, "", "commit/coordinator.cc",                                                                  \
    "a coordinator tells its decision and never writes it down (TP-07)", "transfers")                                  \
  X(waiting_aborts_at_restart, "", "commit/coordinator.cc",                                                            \
    "a coordinator that waited for votes aborts after a crash, whatever was chosen (TP-07)", "transfers")              \
  X(decided_work_not_done_again, "", "commit/participant.cc",                                                          \
    "a participant that had decided before a crash leaves its work half done (TP-05)", "liveness")                     \
  X(ready_aborts_at_restart, "", "commit/participant.cc",                                                              \
    "a participant that was READY aborts after a crash instead of asking (TP-05)", "transfers")                        \
  X(finished_keep_silent, "", "commit/participant.cc",                                                                 \
    "a participant that is finished does not tell what was decided (TP-08)", "liveness")                               \
  X(proposal_is_decision, "", "commit/paxos_commit.cc",                                                                \
    "a READY participant takes what it proposes for what was chosen (TP-06)", "transfers")                             \
  X(all_ready_abort, "", "commit/two_phase.cc",                                                                        \
    "participants that are all READY abort without the coordinator (TP-06)", "transfers")                              \
  X(rumour_never_ends, "", "gossip/rumours.cc", "a rumour that gave way to something newer is told for ever", "quiet") \
  X(left_comes_back, "", "gossip/table.cc",                                                                            \
    "who has left is alive again as soon as somebody says so who had not heard of it", "gone")                         \
  X(accused_by_one, "", "gossip/detector.cc", "a member that is cut off accuses all the others", "accused")            \
  X(dead_never_asked, "", "gossip/anti_entropy.cc",                                                                    \
    "the halves of a group do not look for each other when the network is one again", "agree")                         \
  X(suspicion_accepted, "", "gossip/gossip.cc", "a member that hears that it is suspected does not contradict",        \
    "living")                                                                                                          \
  X(unverified_content_used, "", "client/rollout/core/follower.cc",                                                    \
    "a content is used as soon as its files exist (R1)", "verified")                                                   \
  X(content_in_use_removed, "", "client/rollout/core/follower.cc",                                                     \
    "the cleanup does not protect the content that is currently linked (R2)", "whole")                                 \
  X(stage_drawn_anew, "", "client/rollout/core/target.cc",                                                             \
    "each stage draws its machines anew, so some go back and forth (T1)", "staged")                                    \
  X(dead_machine_forgotten, "", "client/rollout/core/fleet.cc",                                                        \
    "a machine that the registry no longer lists is not missed (R4)", "stops")                                         \
  X(fetched_taken_for_running, "", "client/rollout/core/fleet.cc",                                                     \
    "a machine that has fetched a version counts as using it (R5)", "reported")                                        \
  X(rollback_not_confirmed, "", "client/rollout/core/controller.cc",                                                   \
    "a rollback is reported as soon as it is written (R5)", "reported")                                                \
  X(canary_skipped, "", "client/rollout/core/controller.cc",                                                           \
    "the first stage of a small fleet may switch all machines", "staged")                                              \
  X(deleted_content_linked, "", "client/rollout/follow.cc",                                                            \
    "the link moves to a content that was deleted after it was verified (R1)", "verified")                             \
  X(causes_not_awaited, "", "group/log.cc", "a message is held and delivered before what it comes after", "causes")    \
  X(safe_before_all_hold, "", "group/member.cc", "a `safe` message is delivered as soon as it is held here", "safe")   \
  X(stop_not_heeded, "", "group/member.cc",                                                                            \
    "a member goes on while another one has stopped, and counts what that one still takes", "kept")                    \
  X(stop_not_told, "", "group/member.cc",                                                                              \
    "a member goes on acknowledging after its stop, to those whom it leaves out", "safe")                              \
  X(history_not_kept, "", "group/member.cc",                                                                           \
    "a message is forgotten when it is delivered here, though others may lack it", "live")                             \
  X(old_report_counted, "", "group/member.cc", "what a member said in the former view counts in this one", "together") \
  X(cut_of_proposer, "", "group/change.cc", "the next view counts only what its proposer holds", "kept")               \
  X(cut_not_awaited, "", "group/change.cc", "the next view is written before all hold what it counts", "together")     \
  X(newcomer_without_cut, "", "group/change.cc", "a newcomer takes part before it has the state", "states")            \
  X(complains_at_once, "", "group/feed/listener.cc", "a listener complains without a pause, whoever else does",        \
    "silence")                                                                                                         \
  X(deliveries_fed_twice, "", "client/group/feeding.cc", "after a view change a listener gets messages twice",         \
    "heard")                                                                                                           \
  X(earlier_state_sent, "", "client/group/state/transfer.cc", "a slow save() answers a later request for the state",   \
    "states")                                                                                                          \
  X(hung_member_kept, "", "group/watch.cc", "a hung member is expelled only if 2 MiB of one sender wait for it",       \
    "blocked")                                                                                                         \
  X(hung_donor_awaited, "", "client/group/joining.cc", "a newcomer waits for ever for the state of a hung member",     \
    "blocked")                                                                                                         \
  X(old_state_restarts_group, "", "client/group/restart.cc",                                                           \
    "an expelled member restarts the group with its old state", "states")                                              \
  X(mirror_follows_a_restore, "", "services/mirror/core/brake.cc",                                                     \
    "a source that went back to a backup is copied (M4)", "kept")                                                      \
  X(mirror_trusts_an_empty_read, "", "services/mirror/core/mirror.cc",                                                 \
    "a source without the subtree empties the copy (M4)", "kept")                                                      \
  X(mirror_forgets_what_it_missed, "", "services/mirror/core/mirror.cc",                                               \
    "what changed during an outage is not copied", "order")                                                            \
  X(mirror_without_fence, "", "services/mirror/core/target.cc", "the record is set at any version (M3)", "writer")     \
  X(turns_without_waiting, "", "client/chubby/cells/line.cc",                                                          \
    "a change goes to another cell before earlier calls are answered (X1)", "order")                                   \
  X(session_ends_in_one, "", "client/chubby/cells/cells_session.cc",                                                   \
    "when the session with one cell expires, those with the others go on (X2)", "session")                             \
  X(sent_before_synced, "", "flow/peers.cc", "a message leaves before its cause is in the journal (L1)", "result")     \
  X(numbered_anew, "", "flow/program.cc", "what is sent again after a restart has another number than before (L2)",    \
    "process")                                                                                                         \
  X(log_dropped_early, "", "flow/checkpoints.cc",                                                                      \
    "journal and former checkpoint go when the next one is begun, not when it is on the disk (L4)", "line")            \
  X(read_before_checkpoint, "", "flow/machine.cc",                                                                     \
    "a message of the next round is told before the checkpoint is taken (L3)", "result")                               \
  X(watch_resumes_at_last, "", "frontend/etcd/watches/watches.cc",                                                     \
    "a watch that fell behind goes on at the last revision it sent (K4)", "keys")                                      \
  X(batch_cut_in_revision, "", "frontend/etcd/watches/catch_up.cc",                                                    \
    "a message to a watch that catches up ends within a revision (K4)", "keys")                                        \
  X(deletion_at_mark_dropped, "", "state/keys/keyspace.cc",                                                            \
    "a compaction drops the deletions of its own revision (K4)", "keys")                                               \
  X(progress_overtakes_events, "", "frontend/etcd/watches/watches.cc",                                                 \
    "progress is reported before the events up to it are sent (K4)", "keys")                                           \
  X(nested_compare_sees_new, "", "state/keys/course.cc", "a nested compare sees what its transaction has put (K3)",    \
    "keys")                                                                                                            \
  X(revision_without_effect, "", "state/keys/planner/planner.cc",                                                      \
    "a transaction that changes nothing takes a revision (K1)", "keys")                                                \
  X(key_stays_with_lease, "", "state/keys/keyspace.cc", "a key that is put again stays with its former lease (K6)",    \
    "keys")                                                                                                            \
  X(ended_lease_kept_alive, "", "state/keys/planner/planner.cc",                                                       \
    "a keep-alive is granted while the end of its lease is proposed (K6)", "keys")                                     \
  X(snapshot_forgets_mark, "", "state/keys/snapshot/loader.cc", "a loaded keyspace has no compacted revision (K5)",    \
    "keys")                                                                                                            \
  X(restore_repeats_revisions, "", "state/keys/planner/planner.cc",                                                    \
    "a restored cell goes on with the revisions of its backup (K7)", "keys")                                           \
  X(range_without_barrier, "", "frontend/etcd/calls/kv_calls.cc",                                                      \
    "a linearizable range is answered from the local state at once (K2)", "keys")                                      \
  X(renewal_keeps_checkpoint, "", "state/keys/planner/planner.cc",                                                     \
    "a renewed lease keeps its checkpoint, so the next master ends it early (K6)", "keys")                             \
  X(watch_outlives_permission, "", "frontend/etcd/watches/watches.cc",                                                 \
    "a watch continues after its user has lost the permission to read (K8)", "keys")                                   \
  X(deletion_ignores_budget, "", "state/keys/keyspace.cc",                                                             \
    "a range of keys is deleted in one turn, however large it is", "turns")                                            \
  X(delta_against_newest, "", "state/keys/packing/values.cc",                                                          \
    "an old version is compressed against the newest one instead of its successor", "keys")                            \
  X(dictionary_not_saved, "", "state/keys/snapshot/cursor.cc",                                                         \
    "a snapshot has only the current dictionary, though values use earlier ones", "keys")                              \
  X(heartbeats_wait_behind_entries, "", "env/link/peer_lanes.cc",                                                      \
    "heartbeats and votes wait for a slow link behind log entries", "links")                                           \
  X(resolved_name_forgotten, "", "env/link/name_cache.cc",                                                             \
    "a look-up that outlasts the connect timeout is thrown away", "liveness")                                          \
  X(old_entries_not_read, "", "replica/log/journal_feed.cc",                                                           \
    "a peer that lacks entries which are only in the journal gets a snapshot", "links")                                \
  X(one_chunk_per_round_trip, "", "replica/log/snapshot_transfer.cc",                                                  \
    "a snapshot is pulled one chunk at a time, however far away its sender is", "links")                               \
  X(log_behind_snapshot_dropped, "", "replica/log/snapshot_keeper.cc",                                                 \
    "the journal behind a snapshot is released while a peer still downloads it", "links")                              \
  X(removal_ignores_quorum, "", "replica/reconfiguration.cc",                                                          \
    "a voter is removed although the remaining ones are no working quorum", "")                                        \
  X(master_blames_healthy_voter, "", "replica/repair/repair.cc",                                                       \
    "repair replaces a voter that only the master cannot reach (P6)", "repair")

#define CONCLAVE_PLANT_NAME(name, ...) name,
enum class Plant : uint8_t { CONCLAVE_PLANTED_BUGS(CONCLAVE_PLANT_NAME) };
#undef CONCLAVE_PLANT_NAME

struct PlantedBug {
  Plant plant;
  std::string_view name;
  std::string_view bug;  // of the catalogue of bugs; empty: ours alone
  std::string_view source;
  std::string_view what;
  std::string_view caught_by;  // the kind of check that should notice
};

std::span<const PlantedBug> all();

// Switches this bug on and every other off; nothing: all off. False: there is none of that name, and nothing changed.
bool select(std::optional<std::string_view> name);
const PlantedBug* selected();  // nullptr: none

// Whether `plant` is selected; counts those calls. For CONCLAVE_PLANT.
bool fires(Plant plant);
// How often the selected bug changed what the code did, since it was selected. A run in which it is 0 has shown
// nothing.
uint64_t fired();

}  // namespace conclave::plant
