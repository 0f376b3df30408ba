conclave_module(replica
  PLANTED digests/healing.cc digests/tally.cc
          leases/deadlines.cc leases/signs.cc log/driver.cc log/journal_feed.cc log/snapshot_keeper.cc log/snapshot_transfer.cc
          admission/admission.cc members/founding.cc members/roster.cc repair/plan.cc repair/repair.cc
          reconfiguration.cc replica_fitness.cc vitals/disk_watch.cc vitals/file_check.cc vitals/progress_watch.cc vitals/room_meter.cc
          replica.cc requests/confirmations.cc requests/forwarder.cc requests/proposer.cc requests/requests.cc requests/streams.cc
  DEPS state/keys state/service state/tree state/session state/lock state/txn storage consensus/factory consensus/api wire/peer wire/admin commit env base
  TEST_DEPS sim/world health)
