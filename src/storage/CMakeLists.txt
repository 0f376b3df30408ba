conclave_module(storage
  PLANTED identity.cc journal/journal.cc journal/journal_disk.cc journal/journal_recovery.cc journal/journal_scan.cc segments/segment_pool.cc snapshots/snapshot_store.cc
  APART snapshots/snapshot_format.cc
  DEPS env consensus/api base LIBS ${ZSTD_LIBRARY} fmt::fmt conclave::xxhash)
