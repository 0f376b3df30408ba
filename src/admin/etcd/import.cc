#include "admin/etcd/import.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "admin/backup/progress.h"
#include "admin/etcd/leases.h"
#include "admin/etcd/memory_estimate.h"
#include "admin/etcd/pages.h"
#include "admin/etcd/users.h"
#include "base/checksum.h"
#include "base/printing/printable.h"
#include "cli/command/output.h"
#include "cli/command/print_text.h"
#include "state/keys/version.h"

namespace conclave::cli::etcd_import {
namespace {

constexpr size_t kBatchBytes = 512 << 10;  // a larger value goes alone
constexpr size_t kFieldBytes = 64;         // of a key in a request, beside its name and value
constexpr size_t kShownKeyBytes = 200;

uint64_t digest_of(const keys::KeyValue& kv) {
  const std::string numbers = fmt::format("{} {} {} {}", kv.create_revision, kv.mod_revision, kv.version, kv.lease);
  return xxh3_64(kv.value, xxh3_64(kv.key, xxh3_64(numbers)));
}

std::string shown(BytesView key) {
  return printable(key.substr(0, kShownKeyBytes));
}

template <class... Arguments>
void say(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  print_note("{}\n", fmt::format(format, std::forward<Arguments>(arguments)...));
}

class Import {
 public:
  Import(Waiter& waiter, const Options& options)
      : options_(options),
        source_(waiter, options.source, options.patience),
        cell_(waiter, options.cell, options.patience),
        leases_(source_, options.dry_run ? nullptr : &cell_) {}

  Outcome<> run();
  bool has_written() const { return has_written_; }
  std::string_view consequence() const {
    return !has_written_ ? "Nothing was changed."
           : room_       ? "The cell refuses clients until you run the import again with --replace."
                         : "Do not point clients at the cell. Run the import again with --replace.";
  }

 private:
  Outcome<> connect();
  Outcome<> look_at_source();
  Outcome<> look_at_cell();
  Outcome<> check_sizes();
  Outcome<> check_size(const keys::KeyValue& kv);
  Outcome<> check_room();
  Outcome<> take_step(api::ImportStep step);
  Outcome<> close_cell();
  Outcome<> open_cell() { return take_step(api::ImportStep::end); }
  Outcome<> empty_cell();
  Outcome<> begin();
  Outcome<> copy_keys();
  Outcome<> copy_page(std::vector<keys::KeyValue>& kvs);
  Outcome<> write(std::vector<keys::KeyValue> kvs);
  Outcome<> finish();
  Outcome<> copy_users();
  Outcome<> check_copy();
  Outcome<> check_source();
  // Those of the copied keys. Nothing: other keys have changed.
  Outcome<std::optional<std::set<int64_t>>> leases_ended_in_source(int64_t* revision);
  Outcome<> renew_leases() { return leases_.renew_and_check(); }
  void report() const;

  const Options& options_;
  Store source_;
  Store cell_;
  Leases leases_;
  Census of_source_;
  Census of_cell_;  // before the import
  UsersAndRoles users_;
  size_t passwords_ = 0;  // that were copied
  int64_t revision_ = 0;  // of the copy
  bool has_written_ = false;
  std::optional<api::ImportStepResponse> room_;  // It is empty if the cell's release cannot close it for an import.
  std::vector<uint64_t> digests_;                // of the copied keys, in their order
  uint64_t bytes_ = 0;
  MemoryEstimate estimate_;                   // of a dry run
  size_t fitting_bytes_ = kBatchBytes;        // the cell accepts a key and a value of this size
  std::map<int64_t, int64_t> keys_by_lease_;  // copied or not
};

Outcome<> Import::run() {
  using Step = Outcome<> (Import::*)();
  std::vector<Step> steps = {&Import::connect, &Import::look_at_source, &Import::look_at_cell};
  if (options_.dry_run) {
    steps.insert(steps.end(), {&Import::copy_keys, &Import::check_room});
  } else {
    steps.insert(steps.end(), {&Import::check_sizes, &Import::close_cell, &Import::empty_cell, &Import::begin,
                               &Import::copy_keys, &Import::finish, &Import::copy_users, &Import::check_copy,
                               &Import::check_source, &Import::renew_leases, &Import::open_cell});
  }
  for (const Step step : steps) {
    if (auto done = (this->*step)(); !done) return done;
  }
  report();
  return {};
}

// --- before anything is written

Outcome<> Import::connect() {
  for (Store* const store : {&source_, &cell_}) {
    if (auto known = store->identify(); !known) return known;
  }
  if (!cell_.is_cell()) {
    return end_with(Exit::refused,
                    fmt::format("the destination {} is etcd {}, not a Conclave cell{}", cell_.name(), cell_.version(),
                                source_.is_cell() ? ": --from and --to are swapped" : ""));
  }
  for (Store* const store : {&source_, &cell_}) {
    if (auto opened = store->open(); !opened) return opened;
  }
  if (source_.is_cell() && source_.is_same_cluster(cell_)) {
    return end_with(Exit::refused, "--from and --to name the same cell: the source and the destination must differ");
  }
  const auto can_close = cell_.offers(api::Method::import_step);
  if (!can_close) return std::unexpected(can_close.error());
  if (*can_close) {
    room_.emplace();
    cell_.act_as_importer();
  } else {
    print_error("warning: the cell's release serves clients during the import, with partial data: keep them away\n");
  }
  return {};
}

Outcome<> Import::look_at_source() {
  const auto census = count_keys(source_, range_of(options_.prefix));
  if (!census) return std::unexpected(census.error());
  of_source_ = *census;
  say("source: {} at revision {}, with {} keys{}",
      source_.is_file()   ? "a snapshot"
      : source_.is_cell() ? "a cell"
                          : "etcd " + source_.version(),
      of_source_.revision, of_source_.keys, options_.prefix.empty() ? "" : " that begin with " + options_.prefix);
  if (of_source_.keys == 0 && !options_.prefix.empty())
    return end_with(Exit::refused, "no key begins with the prefix given with --prefix");
  if (options_.without_users) return {};
  auto users = read_users(source_);
  if (!users && users.error().status.code == api::StatusCode::permission_denied) {
    return end_with(Exit::refused, users.error().message +
                                       ": reading users and roles needs the root role; give --no-users to skip them");
  }
  if (!users) return std::unexpected(users.error());
  users_ = *std::move(users);
  for (const std::string& line : users_.warnings) print_error("warning: {}\n", line);
  return {};
}

Outcome<> Import::look_at_cell() {
  // Only the role root may list users, or import. No key is deleted for a user without it.
  if (const auto names = cell_.ask<api::UsersResponse>(api::Method::user_list, api::Empty()); !names) {
    if (names.error().status.code != api::StatusCode::permission_denied) return std::unexpected(names.error());
    return end_with(Exit::refused, names.error().message + ": an import needs the root role");
  }
  if (!users_.password_hashes.empty() && refuses_password_hashes(cell_)) {
    users_.password_hashes.clear();
    print_error(
        "warning: no password is copied until the cell is upgraded and you run `conclave upgrade finalize`. "
        "Before you repeat the import, delete the users that it has created\n");
  }
  if (auto looked = take_step(api::ImportStep::look); !looked) return looked;
  const auto all = count_keys(cell_, range_of({}));
  if (!all) return std::unexpected(all.error());
  of_cell_ = *all;
  if (of_cell_.keys == 0) return {};
  if (!options_.replace) {
    return end_with(
        Exit::refused,
        fmt::format("the cell has {} keys, and an import needs an empty keyspace: --replace deletes them", all->keys));
  }
  if (of_source_.keys == 0) {
    return end_with(Exit::refused,
                    fmt::format("the source has no keys; refusing to delete the cell's {} keys", all->keys));
  }
  const auto inside = count_keys(cell_, range_of(options_.prefix));
  if (!inside) return std::unexpected(inside.error());
  if (options_.prefix.empty() || inside->keys == all->keys) return {};
  return end_with(Exit::refused, fmt::format("the cell has {} keys outside --prefix, and an import needs an empty "
                                             "keyspace: --replace does not delete keys outside --prefix",
                                             all->keys - inside->keys));
}

// No key is deleted for a file that cannot be imported. A running source is read only once, by copy_keys().
Outcome<> Import::check_sizes() {
  if (of_cell_.keys == 0 || !source_.is_file()) return {};
  return for_each_page(source_, range_of(options_.prefix), [this](const keys::RangeResponse& page) -> Outcome<> {
    for (const keys::KeyValue& kv : page.kvs) {
      if (auto fits = check_size(kv); !fits) return fits;
    }
    return {};
  });
}

// The limit is a setting of the cell. A put whose condition never holds tests it, and changes nothing.
Outcome<> Import::check_size(const keys::KeyValue& kv) {
  const size_t bytes = kv.key.size() + kv.value.size();
  if (bytes <= fitting_bytes_) return {};
  const keys::Compare never{.result = keys::CompareResult::less, .target = keys::CompareTarget::create, .key = "k"};
  const keys::PutRequest put{.key = "k", .value = Bytes(bytes - kFieldBytes, 'v')};
  const auto tried =
      cell_.ask<keys::TxnResponse>(api::Method::txn, keys::TxnRequest{.compare = {never}, .success = {{put}}});
  if (tried) return fitting_bytes_ = bytes, Outcome<>();
  const api::Status& status = tried.error().status;
  if (status != status_of(api::Trouble::too_large) && !status.text.contains("larger than max"))
    return std::unexpected(tried.error());
  return end_with(Exit::failed, fmt::format("key {} is too large: with its value it has {} bytes. Raise "
                                            "etcd.request_bytes_max on the replicas",
                                            shown(kv.key), bytes));
}

std::string_view advice_on_room(const std::optional<api::ImportStepResponse>& room) {
  if (room && room->is_limited_by_disk) {
    return "free or add disk space on the replicas, which need five times the size of their compressed data";
  }
  return "raise memory.bytes or memory.tree_bytes_max on the replicas";
}

Outcome<> Import::check_room() {
  if (!room_) return {};
  // The replicas train other dictionaries than the estimate, and have not compressed the latest batches yet.
  const uint64_t needed = estimate_.bytes() + (room_->counts_compressed ? estimate_.bytes() / 16 + 3 * kBatchBytes : 0);
  if (needed <= room_->bytes_max) return {};
  return end_with(Exit::failed, fmt::format("the keys need {} bytes, but the cell has room for {}: {}", needed,
                                            room_->bytes_max, advice_on_room(room_)));
}

// --- the copy

Outcome<> Import::take_step(api::ImportStep step) {
  if (!room_) return {};
  const auto taken = cell_.ask<api::ImportStepResponse>(api::Method::import_step, api::ImportStepRequest{step});
  if (!taken) return std::unexpected(taken.error());
  room_ = *taken;
  return {};
}

// The cell stays closed if the import fails, so that no client ever sees a part of the keys.
Outcome<> Import::close_cell() {
  has_written_ = true;
  return take_step(api::ImportStep::begin);
}

Outcome<> Import::empty_cell() {
  if (of_cell_.keys == 0) return {};
  has_written_ = true;
  const keys::RangeRequest range = range_of(options_.prefix);
  const auto deleted = cell_.ask<keys::DeleteResponse>(
      api::Method::delete_range, keys::DeleteRequest{.key = range.key, .range_end = range.range_end});
  if (!deleted) return std::unexpected(deleted.error());
  of_cell_.revision = deleted->header.revision;
  say("deleted the cell's {} keys", of_cell_.keys);
  return {};
}

// A request without keys sets the revision, and frees the history. The cell's present revision is possible only if an
// import has set it, which ended before its first key.
Outcome<> Import::begin() {
  has_written_ = true;
  revision_ = std::max(of_source_.revision, of_cell_.revision);
  Outcome<> begun = write({});
  if (begun || begun.error().status != api::status_of(keys::Code::import_not_first)) return begun;
  revision_ = std::max(of_source_.revision, of_cell_.revision + 1);
  return write({});
}

Outcome<> Import::copy_keys() {
  if (options_.prefix.empty()) {  // also those without keys
    const auto all = list_leases(source_);
    if (!all) return std::unexpected(all.error());
    if (auto copied = leases_.copy(*all); !copied) return copied;
  }
  keys::RangeRequest range = range_of(options_.prefix);
  range.revision = of_source_.revision;
  ProgressLines progress(options_.dry_run ? "read" : "copied", "keys");
  int64_t read = 0;
  Outcome<> copied = for_each_page(source_, range, [&](keys::RangeResponse& page) {
    progress(static_cast<uint64_t>(read), static_cast<uint64_t>(of_source_.keys));
    read += std::ssize(page.kvs);
    return copy_page(page.kvs);
  });
  if (!copied && copied.error().status == api::status_of(keys::Code::compacted)) {
    return end_with(Exit::source_changed,
                    fmt::format("the source has compacted revision {} while the import was reading that revision: stop "
                                "the source's clients before importing",
                                of_source_.revision));
  }
  if (!copied || read == of_source_.keys) return copied;
  return end_with(Exit::failed, fmt::format("the source reported {} keys, but sent {}", of_source_.keys, read));
}

Outcome<> Import::copy_page(std::vector<keys::KeyValue>& kvs) {
  std::set<int64_t> leases;
  for (const keys::KeyValue& kv : kvs) {
    if (kv.lease == 0) continue;
    leases.insert(kv.lease);
    ++keys_by_lease_[kv.lease];
  }
  if (auto copied = leases_.copy(leases); !copied) return copied;

  std::vector<keys::KeyValue> batch;
  size_t batch_bytes = 0;
  for (keys::KeyValue& kv : kvs) {
    if (kv.lease != 0 && !leases_.is_copied(kv.lease)) continue;
    const size_t bytes = kv.key.size() + kv.value.size();
    if (auto fits = check_size(kv); !fits) return fits;
    if (!batch.empty() && batch_bytes + bytes > kBatchBytes) {
      if (auto written = write(std::exchange(batch, {})); !written) return written;
      batch_bytes = 0;
    }
    batch_bytes += bytes + kFieldBytes;
    bytes_ += bytes;
    if (options_.dry_run && room_)
      estimate_.add(kv, room_->counts_compressed ? keys::Measure::packed : keys::Measure::plain);
    digests_.push_back(digest_of(kv));
    batch.push_back(std::move(kv));
  }
  return batch.empty() ? Outcome<>() : write(std::move(batch));
}

Outcome<> Import::write(std::vector<keys::KeyValue> kvs) {
  if (options_.dry_run) return {};
  auto written = cell_.ask<api::HeaderResponse>(api::Method::import_keys,
                                                keys::ImportRequest{.revision = revision_, .kvs = std::move(kvs)});
  if (written) return {};
  Failure& failure = written.error();
  if (failure.status == api::status_of(keys::Code::import_not_first)) {
    failure.message =
        "the cell's keys have changed during the import: a client is writing to the cell, or a lease has expired";
  } else if (failure.status == api::status_of(keys::Code::no_space)) {
    static_cast<void>(take_step(api::ImportStep::look));
    failure.message +=
        fmt::format(": {}, or raise the bytes limit of the tenant that their log names", advice_on_room(room_));
  }
  return std::unexpected(std::move(failure));
}

// Clients such as Patroni watch from the revision of their list, and the cell lacks the events of the imported one. So
// it goes on with a revision that has none. If that is refused as compacted, check_copy() finds out why.
Outcome<> Import::finish() {
  const auto finished = cell_.ask<api::HeaderResponse>(api::Method::compact, api::RevisionRequest{revision_ + 1});
  if (finished || finished.error().status == api::status_of(keys::Code::compacted)) return {};
  return std::unexpected(finished.error());
}

Outcome<> Import::copy_users() {
  const auto added = add_users(cell_, users_);
  if (!added) return std::unexpected(added.error());
  passwords_ = added->passwords;
  for (const std::string& line : added->warnings) print_error("warning: {}\n", line);
  return {};
}

// --- checks

Outcome<> Import::check_copy() {
  ProgressLines progress("checked", "keys");
  size_t checked = 0;
  const auto compare = [&](const keys::RangeResponse& page) -> Outcome<> {
    if (page.header.revision != revision_ + 1)
      return end_with(Exit::failed, "a client has written to the cell during the import");
    for (const keys::KeyValue& kv : page.kvs) {
      if (checked == digests_.size() || digests_[checked] != digest_of(kv)) {
        return end_with(Exit::failed,
                        fmt::format("verification failed: the cell differs from the source at key {}", shown(kv.key)));
      }
      ++checked;
    }
    progress(checked, digests_.size());
    return {};
  };
  if (auto compared = for_each_page(cell_, range_of({}), compare); !compared) return compared;
  if (checked == digests_.size()) return {};
  return end_with(Exit::failed, fmt::format("verification failed: the cell has {} of the {} imported keys", checked,
                                            digests_.size()));
}

// Leases end in a source whose clients are stopped, and take their keys along. The cell follows that; any other change
// is one that it lacks.
Outcome<> Import::check_source() {
  int64_t revision = 0;
  const auto ended = leases_ended_in_source(&revision);
  if (!ended) return std::unexpected(ended.error());
  if (!ended->has_value()) {
    return end_with(Exit::source_changed,
                    fmt::format("the source has changed during the import, from revision {} to {}: stop the source's "
                                "clients before importing. The cell has a complete copy of revision {}",
                                of_source_.revision, revision, of_source_.revision));
  }
  int64_t keys = 0;
  for (const int64_t lease : ended->value()) {
    keys += keys_by_lease_.at(lease);
    if (auto revoked = leases_.revoke(lease); !revoked) return revoked;
  }
  if (keys > 0)
    say("{} keys were deleted from the cell because their leases ended in the source during the import", keys);
  return {};
}

// Without a put since the revision of the copy, the source has a subset of its keys, and counting them is enough.
Outcome<std::optional<std::set<int64_t>>> Import::leases_ended_in_source(int64_t* revision) {
  constexpr int kTries = 5;  // a lease may end between the list and the count
  keys::RangeRequest newer = range_of(options_.prefix);
  newer.min_mod_revision = of_source_.revision + 1;
  newer.keys_only = true;
  newer.limit = 1;
  for (int tries = 0; tries < kTries; ++tries) {
    const auto living = keys_by_lease_.empty() ? std::set<int64_t>() : list_leases(source_);
    if (!living) return std::unexpected(living.error());
    const auto now = count_keys(source_, range_of(options_.prefix));
    if (!now) return std::unexpected(now.error());
    *revision = now->revision;
    if (now->revision == of_source_.revision) return std::set<int64_t>();
    std::set<int64_t> ended;
    int64_t expected = of_source_.keys;
    for (const auto& [lease, keys] : keys_by_lease_) {
      if (living->contains(lease)) continue;
      ended.insert(lease);
      expected -= keys;
    }
    if (now->keys != expected) continue;
    const auto puts = source_.ask<keys::RangeResponse>(api::Method::range, newer);
    if (!puts) return std::unexpected(puts.error());
    if (puts->kvs.empty()) return ended;
    break;
  }
  return std::nullopt;
}

void Import::report() const {
  const std::map<int64_t, int64_t> leases = leases_.copies();
  const std::string all = fmt::format("{} keys ({} bytes), {} leases, {} users and {} roles", digests_.size(), bytes_,
                                      leases.size(), users_.users.size(), users_.roles.size());
  print_json_result(JsonObject()
                        .boolean("dry_run", options_.dry_run)
                        .number("keys", digests_.size())
                        .number("bytes", bytes_)
                        .number("leases", leases.size())
                        .number("users", users_.users.size())
                        .number("roles", users_.roles.size())
                        .number("source_revision", of_source_.revision));
  if (options_.dry_run) {
    if (of_cell_.keys > 0) say("would delete the cell's {} keys", of_cell_.keys);
    return say("would import {}; nothing was changed", all);
  }
  say("imported {}, and checked them; watches go on from revision {}", all, revision_ + 1);
  if (revision_ != of_source_.revision) {
    say("the cell had already reached the source's revision, so resumed watches get the error `compacted`, and their "
        "clients have to list the keys again");
  }
  if (!leases.empty()) {
    const auto shortest = std::ranges::min_element(leases, {}, [](const auto& lease) { return lease.second; });
    say("all leases restart with their full TTL; the first expires in {} s unless its client renews it",
        shortest->second);
  }
  if (users_.users.empty()) return;
  if (source_.is_file()) {
    say("copied the passwords of {} of the {} users{}", passwords_, users_.users.size(),
        passwords_ == users_.users.size() ? "" : "; `etcdctl user passwd` sets the others");
  } else {
    say("only an import from a snapshot copies passwords: set them with `etcdctl user passwd`, starting with root");
  }
  say("the import does not enable authentication: unless `etcdctl auth enable` is run, any client may read and write "
      "all keys");
}

}  // namespace

Exit run(const Options& options) {
  auto world = os::World::create({});
  if (!world) {
    print_text(stderr, fmt::format("conclave etcd import: {}\n", world.error().message));
    return Exit::failed;
  }
  Waiter waiter(**world);
  Import import(waiter, options);
  const Outcome<> done = import.run();
  if (done) return Exit::done;
  print_text(stderr, fmt::format("conclave etcd import: {}\n{}\n", done.error().message, import.consequence()));
  return done.error().exit == Exit::refused && import.has_written() ? Exit::failed : done.error().exit;
}

}  // namespace conclave::cli::etcd_import
