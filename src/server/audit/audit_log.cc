#include "server/audit/audit_log.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <pthread.h>
#include <pwd.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "base/log.h"

namespace conclave::server {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds kComplainEvery{1};  // in the program's log
constexpr size_t kAtOnce = 1'000;                  // lines in one write

size_t bytes_of(const audit::Record& record) {
  size_t bytes = sizeof(AuditEntry) + record.node.size() + record.reason.size();
  for (const state::Identity& identity : record.who) bytes += sizeof(identity) + identity.id.size();
  if (record.acl) {
    for (const state::AclEntry& entry : *record.acl) bytes += sizeof(entry) + entry.id.size();
  }
  return bytes;
}

int64_t wall_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

std::string own_user() {
  char names[4096];
  passwd entry{};
  passwd* found = nullptr;
  if (::getpwuid_r(::geteuid(), &entry, names, sizeof(names), &found) == 0 && found != nullptr) return found->pw_name;
  return std::to_string(::geteuid());
}

}  // namespace

struct AuditLog::Shared {
  Shared(std::unique_ptr<Outlet> where, Options how) : options(std::move(how)), outlet(std::move(where)) {}

  const Options options;
  std::atomic<uint64_t> written = 0;
  std::atomic<uint64_t> dropped = 0;

  std::mutex mutex;
  std::condition_variable changed;
  std::deque<AuditEntry> queue;  // guarded by the mutex, as are:
  uint64_t gap = 0;              // records dropped behind the last one in the queue
  size_t bytes = 0;              // of what is not written, on its way or not
  bool reopen = false;
  bool stopping = false;
  bool ended = false;
  uint64_t complained_of = 0;  // of the dropped
  std::string fault;           // of the last write that failed since
  std::optional<steady_clock::time_point> complained;

  // Of the thread.
  std::unique_ptr<Outlet> outlet;
  uint64_t unsaid = 0;  // records that the outlet did not take, which it has not been told either

  // Those from `begin` on, before `end`.
  void write(const std::deque<AuditEntry>& entries, size_t begin, size_t end);
  // Says in the program's log what was dropped, now and then. REQUIRES: the mutex is held.
  void complain(bool now);
};

void AuditLog::Shared::write(const std::deque<AuditEntry>& entries, size_t begin, size_t end) {
  std::vector<std::string> lines;
  std::vector<uint64_t> gaps;  // 0: the line is a record
  const auto put = [&](const AuditEntry& entry) {
    lines.push_back(entry_text(entry, options.form, options.writer));
    gaps.push_back(entry.dropped);
  };
  if (unsaid > 0) put({.record = {}, .time_ms = wall_ms(), .dropped = std::exchange(unsaid, 0)});
  for (size_t i = begin; i < end; ++i) put(entries[i]);
  Outlet::Written done = outlet->write(lines);
  for (size_t i = 0; i < lines.size(); ++i) {
    const bool is_record = gaps[i] == 0;
    if (i < done.lines) {
      written += is_record ? 1 : 0;
    } else {
      dropped += is_record ? 1 : 0;
      unsaid += is_record ? 1 : gaps[i];
    }
  }
  if (done.fault.empty()) return;
  const std::lock_guard lock(mutex);
  fault = std::move(done.fault);
}

void AuditLog::Shared::complain(bool now) {
  const uint64_t lost = dropped;
  if (lost == complained_of) return;
  if (!now && complained && steady_clock::now() - *complained < kComplainEvery) return;
  log::warning("audit", "audit records were dropped",
               {{"count", lost - complained_of},
                {"since_start", lost},
                {"reason", fault.empty() ? "audit records arrive faster than they can be written" : fault}});
  complained = steady_clock::now();
  complained_of = lost;
  fault.clear();
}

AuditLog::AuditLog(std::unique_ptr<Outlet> outlet, Options options)
    : shared_(std::make_shared<Shared>(std::move(outlet), std::move(options))),
      thread_([shared = shared_] { run(*shared); }) {
  pthread_setname_np(thread_.native_handle(), "audit");
}

AuditLog::~AuditLog() {
  std::unique_lock lock(shared_->mutex);
  shared_->stopping = true;
  shared_->changed.notify_all();
  const bool ended = shared_->changed.wait_for(lock, shared_->options.flush_timeout, [this] { return shared_->ended; });
  const size_t left = shared_->queue.size();
  lock.unlock();
  if (ended) {
    thread_.join();
    return;
  }
  log::warning("audit", "cannot flush the remaining audit records: the output is blocked", {{"left", left}});
  thread_.detach();
}

void AuditLog::run(Shared& shared) {
  std::unique_lock lock(shared.mutex);
  while (true) {
    const auto called = [&shared] { return shared.stopping || shared.reopen || !shared.queue.empty(); };
    if (shared.dropped == shared.complained_of) {
      shared.changed.wait(lock, called);
    } else {
      shared.changed.wait_for(lock, kComplainEvery, called);
    }
    std::deque<AuditEntry> entries = std::exchange(shared.queue, {});
    if (shared.gap > 0)
      entries.push_back({.record = {}, .time_ms = wall_ms(), .dropped = std::exchange(shared.gap, 0)});
    const size_t bytes = shared.bytes;
    const bool reopen = std::exchange(shared.reopen, false), last = shared.stopping;
    lock.unlock();
    if (reopen) {
      if (const auto done = shared.outlet->reopen(); !done) log::error("audit", done.error().message);
    }
    for (size_t begin = 0; begin < entries.size(); begin += kAtOnce) {
      shared.write(entries, begin, std::min(begin + kAtOnce, entries.size()));
    }
    lock.lock();
    shared.complain(last);
    shared.bytes -= bytes;
    if (!shared.stopping || !shared.queue.empty()) continue;
    shared.ended = true;
    shared.changed.notify_all();
    return;
  }
}

bool AuditLog::wants(audit::Operation operation, std::string_view node) const {
  return shared_->options.filter.wants(operation, node);
}

bool AuditLog::wants_range(audit::Operation operation, std::string_view first, std::string_view end) const {
  return shared_->options.filter.wants_range(operation, first, end);
}

void AuditLog::add(audit::Record record) {
  const size_t bytes = bytes_of(record);
  bool first = false;
  {
    const std::lock_guard lock(shared_->mutex);
    // A record longer than the whole limit is accepted too, so that a long name cannot evade the log.
    if (shared_->bytes > 0 && shared_->bytes + bytes > shared_->options.queue_bytes_max) {
      ++shared_->dropped;
      ++shared_->gap;
      return shared_->complain(false);  // the thread may be held up by its outlet
    }
    first = shared_->queue.empty();
    if (shared_->gap > 0) {
      shared_->queue.push_back({.record = {}, .time_ms = wall_ms(), .dropped = std::exchange(shared_->gap, 0)});
    }
    shared_->bytes += bytes;
    shared_->queue.push_back({.record = std::move(record), .time_ms = wall_ms()});
  }
  if (first) shared_->changed.notify_all();
}

void AuditLog::add(audit::Operation operation, audit::Result result) {
  if (wants(operation, "")) add({.operation = operation, .result = result});
}

void AuditLog::reopen() {
  {
    const std::lock_guard lock(shared_->mutex);
    shared_->reopen = true;
  }
  shared_->changed.notify_all();
}

AuditFigures AuditLog::figures() const {
  return {.written = shared_->written, .dropped = shared_->dropped};
}

Result<std::unique_ptr<AuditLog>> open_audit_log(const AuditSettings& settings, int64_t replica) {
  if (!settings.enabled) return nullptr;
  auto outlet = settings.journal ? open_journal_outlet() : open_file_outlet(settings.file);
  if (!outlet) return std::unexpected(outlet.error());
  const AuditForm text = settings.journal ? AuditForm::fields : AuditForm::text;
  std::vector<audit::Operation> operations;
  for (const std::string& name : settings.operations) {
    for (size_t i = 0; i < audit::kOperations; ++i) {
      const auto operation = static_cast<audit::Operation>(i);
      if (name == "*" || audit::parse_operation(name) == operation) operations.push_back(operation);
    }
  }
  return std::make_unique<AuditLog>(*std::move(outlet),
                                    AuditLog::Options{.filter = audit::Filter(operations, settings.subtrees),
                                                      .form = settings.format == "json" ? AuditForm::json : text,
                                                      .writer = {.user = own_user(), .replica = replica},
                                                      .queue_bytes_max = settings.queue_bytes_max});
}

}  // namespace conclave::server
